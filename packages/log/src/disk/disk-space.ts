/**
 * Computes a file system's size and free space from `statfs`.
 *
 * Blocks are counted in units of `f_frsize`. `f_bsize` is the optimal transfer size, which is 256 times larger in Docker Desktop's
 * shared directories, for example.
 */
import type { DiskSpace } from './fs.ts';

export interface FileSystemStats {
  readonly frsize: number;
  readonly blocks: number;
  readonly bavail: number;
}

export function diskSpaceOf({ frsize, blocks, bavail }: FileSystemStats): DiskSpace {
  return { freeBytes: bavail * frsize, totalBytes: blocks * frsize };
}
