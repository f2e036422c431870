/**
 * Reads the changes of `kafka-configs --alter`.
 */
import { readTextFile } from '@jackdaw/client/security';
import { UsageError } from '../../failure.ts';
import { parseProperties } from '../../input/properties.ts';
import type { ScriptArgs } from '../script-args.ts';

export interface Changes {
  readonly added: ReadonlyMap<string, string>;
  readonly deleted: readonly string[];
}

export function readChanges(args: ScriptArgs): Changes {
  const file = args.value('add-config-file');
  const list = args.value('add-config');
  const added =
    file === undefined
      ? new Map((list === undefined ? [] : splitOutsideBrackets(list, ',')).filter((pair) => pair !== '').map(parsePair))
      : parseProperties(readTextFile(file), `--add-config-file ${file}`);
  const invalid = [...added.keys()].find((key) => !/^[$\w.-]*$/.test(key));
  if (invalid !== undefined) throw new UsageError(`"${invalid}" is not a config key`, 'use only letters, digits and . _ - $');
  const deleted = args
    .values('delete-config')
    .flatMap((keys) => keys.split(','))
    .map((key) => key.trim())
    .filter((key) => key !== '');
  if (added.size === 0 && deleted.length === 0)
    throw new UsageError('nothing to change', 'name a config in --add-config, --add-config-file or --delete-config');
  return { added, deleted };
}

/** The error does not quote the entry, because it may hold a password. */
function parsePair(pair: string, index: number): [string, string] {
  const [key = '', value, ...rest] = splitOutsideBrackets(pair, '=');
  if (value !== undefined && rest.length === 0) return [key.trim(), value.replaceAll(/[[\]]/g, '').trim()];
  throw new UsageError(
    `--add-config: entry ${index + 1} is not of the form key=value`,
    'put a value that contains "," or "=" in brackets, as in cleanup.policy=[compact,delete]',
  );
}

function splitOutsideBrackets(text: string, separator: string): string[] {
  const parts: string[] = [];
  let start = 0;
  let isInBrackets = false;
  for (let i = 0; i < text.length; i++) {
    if (text[i] === '[' || text[i] === ']') isInBrackets = text[i] === '[';
    if (text[i] !== separator || isInBrackets) continue;
    parts.push(text.slice(start, i));
    start = i + 1;
  }
  return [...parts, text.slice(start)];
}
