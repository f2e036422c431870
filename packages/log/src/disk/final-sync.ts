/**
 * Syncs a file that stays in use, such as a segment, so that a failure is never taken for a transient error (B9).
 *
 * A thinly provisioned volume reports a failed write-back as ENOSPC. Unlike a failed write, that cannot be retried: the kernel
 * has marked the pages clean, and the next sync would succeed without storing them.
 */
import { StorageError, type FileHandle, type Fs } from './fs.ts';

/** Rejects with an `io` StorageError. */
export async function syncOrFail(fs: Fs, file: FileHandle, path: string): Promise<void> {
  try {
    await fs.dataSync(file);
  } catch (error) {
    throw asDiskFailure(error, path);
  }
}

/** Throws an `io` StorageError. */
export function syncOrFailNow(fs: Fs, file: FileHandle, path: string): void {
  try {
    fs.dataSyncNow(file);
  } catch (error) {
    throw asDiskFailure(error, path);
  }
}

function asDiskFailure(error: unknown, path: string): unknown {
  return error instanceof StorageError && error.kind !== 'io' ? new StorageError('io', path, error.message, error) : error;
}
