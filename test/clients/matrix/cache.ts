/**
 * Caches installed clients between runs in `$XDG_CACHE_HOME/jackdaw/clients`, with one directory per artifact.
 *
 * An artifact is built under a temporary name and renamed when complete. An interrupted run therefore leaves no partial entry,
 * and concurrent runs do not conflict.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'jackdaw', 'clients');

/** The source directory of the non-TypeScript drivers, which are not copied to dist. */
export const driverSources = fileURLToPath(new URL('../../../../test/clients/matrix/drivers/', import.meta.url));

/** Returns the named cache directory, calling `make` to populate it if it does not exist. */
export async function cached(name: string, make: (directory: string) => Promise<unknown>): Promise<string> {
  const directory = join(cache, name);
  if (existsSync(directory)) return directory;
  mkdirSync(dirname(directory), { recursive: true });
  const partial = mkdtempSync(`${directory}.`);
  try {
    await make(partial);
    if (!existsSync(directory)) renameSync(partial, directory);
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
  return directory;
}

/** Returns a hash of the files' contents, for use in the cache key of what is built from them. */
export function fingerprint(...files: readonly string[]): string {
  const hash = createHash('sha256');
  for (const file of files) hash.update(readFileSync(join(driverSources, file)));
  return hash.digest('hex').slice(0, 10);
}
