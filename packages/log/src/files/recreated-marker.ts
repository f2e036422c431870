/**
 * Marks a log that was started empty at startup, although the broker may have had its records before (A30).
 *
 * A partition that a crash left without a directory or a segment cannot be told from one whose files were lost. Only other
 * replicas can show the difference, and the marker keeps the doubt across restarts until they have. It is an empty file, which is
 * created before the log's other files and becomes durable with them.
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

/** Needs no sync, because a marker that reappears only makes an election wait for more replicas. Throws StorageError. */
export function unmarkRecreated({ fs, path }: PartitionDirectory): void {
  fs.unlink(join(path, recreatedFile));
}
