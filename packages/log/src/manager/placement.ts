/**
 * Chooses the log directory for a new log.
 *
 * Like Kafka, it picks the directory with the fewest partitions, since load tends to follow partition count and future sizes
 * are unknown. Unlike Kafka, it weights each disk by its size relative to the smallest. With a 1 TB and a 4 TB disk, Kafka's
 * rule fills the small one while the other is three quarters empty. Free space is not used, because a newly added disk would
 * then receive every new partition and all of their load.
 */

import { minOf } from '@jackdaw/base';
import { StorageError, type Fs } from '../disk/fs.ts';
import type { LogDirectory } from '../directories/log-directory.ts';

/** Returns the least loaded directory, or the first on a tie. Returns undefined if the list is empty. */
export function chooseDirectory(directories: readonly LogDirectory[], fs: Fs): LogDirectory | undefined {
  if (directories.length < 2) return directories[0];
  const sizes = directories.map((directory) => sizeOf(directory, fs));
  const smallest = minOf(sizes);
  let chosen: LogDirectory | undefined;
  let lowestLoad = Number.POSITIVE_INFINITY;
  for (const [index, directory] of directories.entries()) {
    const size = sizes[index] ?? smallest;
    const disks = Number.isFinite(size) ? Math.max(1, Math.floor(size / smallest)) : 1;
    const load = (directory.logs.size + directory.copies.size + directory.pendingCreations) / disks;
    if (load >= lowestLoad) continue;
    chosen = directory;
    lowestLoad = load;
  }
  return chosen;
}

/** Returns the size of the directory's file system, or Infinity if it is unknown, which gives the disk a weight of 1. */
function sizeOf({ path }: LogDirectory, fs: Fs): number {
  try {
    return Math.max(1, fs.space(path).totalBytes);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return Number.POSITIVE_INFINITY;
  }
}
