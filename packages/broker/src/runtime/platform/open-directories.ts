/**
 * Finds the data directories that other users of the machine can enter. The broker creates its own directories closed, but leaves
 * the permissions of existing ones alone.
 */
import { opendir, stat } from 'node:fs/promises';
import { join } from 'node:path';

const othersMayEnter = 0o001;
/** Limits the work for a directory with thousands of partitions. */
const maxCheckedEntries = 100;

/** A directory that does not exist or cannot be read is left out, because other checks report that. */
export async function findOpenDirectories(paths: readonly string[]): Promise<string[]> {
  const open: string[] = [];
  for (const path of new Set(paths)) if (await isOpen(path).catch(() => false)) open.push(path);
  return open;
}

async function isOpen(path: string): Promise<boolean> {
  const { mode, uid } = await stat(path);
  if ((mode & othersMayEnter) === 0) return false;
  if (uid === process.getuid?.()) return true;
  // The root of a Kubernetes volume is open, and belongs to root. The broker's user can close only the directories in it.
  let checked = 0;
  for await (const entry of await opendir(path)) {
    if (entry.isDirectory() && ((await stat(join(path, entry.name))).mode & othersMayEnter) !== 0) return true;
    if (++checked === maxCheckedEntries) break;
  }
  return false;
}
