/**
 * Marks a log that was created empty at startup, although the broker may have had its records before (A30).
 *
 * If a partition has no directory or no segment, either a crash interrupted its creation or its files were lost. Only other
 * replicas can show which, and the marker preserves that uncertainty across restarts until they have. It is an empty file, which
 * is created before the log's other files and becomes durable with them.
 */
import { join } from 'node:path';
import type { Fs } from '../disk/fs.ts';
import { recreatedFile } from './file-names.ts';
import type { PartitionDirectory } from './partition-directory.ts';

/** Throws StorageError. */
export function markRecreated(fs: Fs, directory: string): void {
  fs.close(fs.open(join(directory, recreatedFile), 'write'));
}

/** Throws StorageError. */
export function isMarkedRecreated(fs: Fs, directory: string): boolean {
  return fs.stat(join(directory, recreatedFile)) !== null;
}

/**
 * Removes the marker. The directory is not synced, because a marker that reappears after a crash only makes an election wait for
 * more replicas. Throws StorageError.
 */
export function unmarkRecreated({ fs, path }: PartitionDirectory): void {
  fs.unlink(join(path, recreatedFile));
}
