/**
 * Determines how `produce` parses lines, from its own flags and kafka-console-producer's --reader-property settings.
 */
import { UsageError } from '../failure.ts';
import { schemaProperties } from '../schema/schema-encoder.ts';
import { parsePairs } from './quantities.ts';
import { unescapeText, type LineFormat } from './record-reader.ts';
import { unknownNames } from './suggest.ts';

interface ReaderArgs {
  readonly 'reader-property': string[] | undefined;
  readonly 'key-separator': string | undefined;
  readonly format: string | undefined;
  readonly 'null-marker': string | undefined;
}

const readerProperties = [
  'parse.key',
  'key.separator',
  'parse.headers',
  'headers.delimiter',
  'headers.separator',
  'headers.key.separator',
  'ignore.error',
  'null.marker',
  ...schemaProperties,
];

export interface ReaderOptions extends LineFormat {
  readonly warnings: readonly string[];
  readonly properties: ReadonlyMap<string, string>;
}

export function readerOptions(args: ReaderArgs): ReaderOptions {
  const properties = parsePairs(args['reader-property'] ?? [], '--reader-property');
  const warnings = unknownNames(properties.keys(), readerProperties, '--reader-property');
  const isOn = (name: string): boolean => properties.get(name)?.trim().toLowerCase() === 'true';
  const textOf = (name: string, fallback: string): string => unescapeText(properties.get(name) ?? fallback);
  const separator = args['key-separator'] ?? (isOn('parse.key') ? textOf('key.separator', '\t') : undefined);
  const headers = {
    delimiter: textOf('headers.delimiter', '\t'),
    separator: textOf('headers.separator', ','),
    keySeparator: textOf('headers.key.separator', ':'),
  };
  if (new Set(Object.values(headers)).size < 3) throw new UsageError('--reader-property: the separators of headers must differ');
  return {
    keySeparator: separator === undefined ? undefined : unescapeText(separator),
    format: args.format,
    nullMarker: args['null-marker'] ?? properties.get('null.marker'),
    headers: isOn('parse.headers') ? headers : undefined,
    ignoresErrors: isOn('ignore.error'),
    warnings,
    properties,
  };
}
