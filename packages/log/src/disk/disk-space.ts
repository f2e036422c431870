/**
 * Computes a file system's size and free space from `statfs`.
 *
 * Blocks are counted in units of `f_frsize`, which only recent Node versions report. All versions report `f_bsize`, the optimal
 * transfer size. The two are equal on local disks, but `f_bsize` is 1 MiB on network file systems and Docker Desktop's shared
 * directories, where it would make the disk appear 256 times larger.
 */
import type { DiskSpace } from './fs.ts';

export interface FileSystemStats {
  readonly bsize: number;
  readonly frsize?: number;
  readonly blocks: number;
  readonly bavail: number;
}

/** A larger `bsize` must be a transfer size rather than a block size. */
const maxBlockBytes = 65_536;
/** The block size to assume when `bsize` is a transfer size. */
const usualBlockBytes = 4_096;

export function diskSpaceOf({ bsize, frsize, blocks, bavail }: FileSystemStats): DiskSpace {
  const blockBytes = frsize ?? (bsize > maxBlockBytes ? usualBlockBytes : bsize);
  return { freeBytes: bavail * blockBytes, totalBytes: blocks * blockBytes };
}
