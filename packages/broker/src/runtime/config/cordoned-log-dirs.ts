/**
 * `cordoned.log.dirs` (KIP-1066): log directories that accept no new replicas. The config can be static or dynamic. Existing
 * replicas are served as before. The controller assigns no replicas to a broker whose directories are all cordoned.
 */
import { resolve } from 'node:path';
import type { ValidationError } from '@jackdaw/base';
import type { ConfigView } from '@jackdaw/metadata';

export const cordonedKey = 'cordoned.log.dirs';
const all = '*';

/** Returns the cordoned directories as absolute paths. Entries that are not log directories of this broker are ignored. */
export function cordonedPaths(view: ConfigView, logDirs: readonly string[]): readonly string[] {
  const named = view.list(cordonedKey);
  if (named.includes(all)) return logDirs;
  const paths = new Set(named.map((path) => resolve(path)));
  return logDirs.filter((path) => paths.has(path));
}

/** Validates the entries against the broker's log directories. Returns the problem, or null. */
export function validateCordon(entries: readonly string[], logDirs: readonly string[]): ValidationError | null {
  if (entries.includes(all)) return entries.length === 1 ? null : `${all} cordons all log directories and must be the only entry`;
  const unknown = entries.filter((path) => !logDirs.includes(resolve(path)));
  return unknown.length === 0 ? null : `these entries are not in log.dirs: ${unknown.join(', ')}`;
}
