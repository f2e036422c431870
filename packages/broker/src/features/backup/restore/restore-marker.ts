/**
 * The empty file that marks a directory as being restored. It is durable before anything else is written, and removed last, so a
 * node never starts on a part of a restore (H11).
 */
import { join } from 'node:path';
import { StorageError, type Fs } from '@jackdaw/log';
import type { BrokerConfig } from '../../../runtime/config/broker-config.ts';
import { BackupError } from '../points/backup-error.ts';

export const restoreMarkerFile = '.jackdaw-restoring';

export function dataDirectoriesOf({ logDirs, metadataLogDir }: BrokerConfig): string[] {
  return [...new Set([...logDirs, metadataLogDir])];
}

/** Throws BackupError. */
export function expectNoUnfinishedRestore(fs: Fs, config: BrokerConfig): void {
  const marked = dataDirectoriesOf(config).find((directory) => isMarked(fs, directory));
  if (marked === undefined) return;
  const problem = `${marked} holds a restore that has not finished`;
  throw new BackupError('RESTORE_INCOMPLETE', problem, 'run `jackdaw restore` again, or empty the data directories');
}

export function isMarked(fs: Fs, directory: string): boolean {
  try {
    return fs.stat(join(directory, restoreMarkerFile)) !== null;
  } catch (error) {
    // Treat an unreadable directory as unmarked. The disk failure is reported later, when the directory is opened.
    if (!(error instanceof StorageError)) throw error;
    return false;
  }
}

/** Throws StorageError. */
export function mark(fs: Fs, directory: string): void {
  fs.close(fs.open(join(directory, restoreMarkerFile), 'write'));
  fs.syncDirectoryNow(directory);
}

/** Throws StorageError. */
export function unmark(fs: Fs, directory: string): void {
  fs.syncDirectoryNow(directory);
  fs.unlink(join(directory, restoreMarkerFile));
  fs.syncDirectoryNow(directory);
}
