/**
 * Handles quotes and trailing comments in properties values and environment variables. Neither format supports them, so Kafka
 * treats them as part of the value: `log.dirs="/data" # disk 1` names a directory with that whole text, which is never
 * intended.
 */

import type { ConfigKey, ConfigType } from '@jackdaw/metadata';
import type { SettingSource } from './diagnostics.ts';

export type PlainValue = { readonly value: string; readonly error?: undefined } | { readonly error: string };

/**
 * The keys for which quotes are an error instead of being stripped. Stripping them would silently switch to another directory,
 * which would look like data loss.
 */
const directoryKeys: ReadonlySet<string> = new Set(['log.dir', 'log.dirs', 'metadata.log.dir']);

/** Matches a quoted string that contains no other quotes. */
const quoted = /^\s*(["'])([^"']*)\1\s*$/;
const commentStart = /\s#/;

const textTypes: ReadonlySet<ConfigType> = new Set<ConfigType>(['string', 'class', 'list']);

/** Strips quotes from around a value or its list items. Returns an error if the value has a trailing comment. */
export function plainValue(key: ConfigKey, value: string, source: SettingSource): PlainValue {
  // Leave passwords alone: any character is valid, and a change would be invisible. The cluster id must match the one on disk.
  if (key.sensitive || key.name === 'cluster.id' || (key.status === 'accepted' && textTypes.has(key.type))) return { value };
  const bare = withoutQuotes(key, value);
  if (bare !== value && directoryKeys.has(key.name)) {
    return { error: `the quotes would be part of the directory name; write ${key.name}=${bare}` };
  }
  // Flags are not checked for a trailing comment, because the shell has already removed any.
  if (bare !== value || source === 'flag' || !commentStart.test(value)) return { value: bare };
  const meant = withoutQuotes(key, value.slice(0, value.search(commentStart)).trimEnd());
  return { error: `a trailing comment becomes part of the value; move it to its own line, and write ${key.name}=${meant}` };
}

function withoutQuotes(key: ConfigKey, value: string): string {
  const whole = quoted.exec(value);
  if (whole !== null) return whole[2] ?? '';
  if (key.type !== 'list') return value;
  const items = value.split(',').map((item) => quoted.exec(item));
  return items.every((item) => item !== null) ? items.map((item) => item[2]).join(',') : value;
}
