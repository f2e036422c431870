/**
 * Writes files that contain keys and passwords. They are created readable only by their owner, and are never overwritten by
 * accident.
 */
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { removeFile } from '@jackdaw/log/system-files';
import { CommandError } from '../failure.ts';

interface WriteOptions {
  /** Replaces existing files. Each is replaced atomically, because a broker may be reading it. */
  readonly replaces?: boolean;
  /** The hint for the error when a file already exists. */
  readonly hint?: string;
}

const elsewhere = 'it may be in use; choose another directory, or move the file';

/** Writes the files, creating the directory if needed. Unless replacing, writes nothing if any of them already exists. */
export function writeSecretFiles(
  directory: string,
  files: ReadonlyMap<string, string>,
  { replaces = false, hint = elsewhere }: WriteOptions = {},
): void {
  const existing = replaces ? undefined : [...files.keys()].find((name) => existsSync(join(directory, name)));
  if (existing !== undefined) throw new CommandError('EXISTS', `${join(directory, existing)} already exists`, { hint });
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  for (const [name, content] of files) {
    const path = join(directory, name);
    const written = replaces ? `${path}.new` : path;
    // Remove any temporary file left by an interrupted renewal.
    if (replaces) removeFile(written);
    writeFileSync(written, content, { mode: 0o600, flag: 'wx' });
    if (replaces) renameSync(written, path);
  }
}

/** Formats a Java properties file. Newlines are escaped, so that PEM values stay on one line. */
export function propertiesText(comment: readonly string[], entries: readonly (readonly [string, string])[]): string {
  const escaped = (value: string): string => value.replaceAll('\\', '\\\\').replaceAll(/\r?\n/g, '\\n');
  const lines = [...comment.map((line) => `# ${line}`), ...entries.map(([name, value]) => `${name}=${escaped(value)}`)];
  return `${lines.join('\n')}\n`;
}
