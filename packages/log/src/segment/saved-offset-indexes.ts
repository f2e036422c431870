/**
 * Saves the offset indexes of the segments that recovery truncates, so that salvage can tell the log's batches from copies
 * inside a record (`next-batch.ts`). They are removed with the other salvage files.
 */
import type { Offset } from '@jackdaw/base';
import { join } from 'node:path';
import { isTransientError, readSmallFile, type Fs } from '../disk/fs.ts';
import { replaceFileNow } from '../files/checkpoint-file.ts';
import { offsetIndexSuffix, offsetOfFileName, salvageSuffix, segmentFileName } from '../files/file-names.ts';
import { OffsetIndex } from './offset-index.ts';

const savedSuffix = offsetIndexSuffix + salvageSuffix;

/**
 * Saves a copy of the segment's offset index for the salvage. An existing copy is kept, because it predates an earlier recovery's
 * truncation and is more complete. Throws StorageError.
 */
export function saveOffsetIndex(fs: Fs, directory: string, baseOffset: Offset): void {
  const path = join(directory, segmentFileName(baseOffset, savedSuffix));
  const index = readSmallFile(fs, join(directory, segmentFileName(baseOffset, offsetIndexSuffix)));
  if (index === null || index.length === 0 || fs.stat(path) !== null) return;
  try {
    replaceFileNow(fs, path, index);
  } catch (error) {
    // A full disk must not keep the log from opening.
    if (!isTransientError(error)) throw error;
  }
}

/** Returns the last saved index that starts at or below `offset`. Its entries are not validated. */
export function readSavedOffsetIndex(fs: Fs, directory: string, offset: Offset): OffsetIndex | null {
  const bases = fs.list(directory).flatMap((name) => offsetOfFileName(name, savedSuffix) ?? []);
  const base = bases.reduce((best, other) => (other <= offset ? Math.max(best, other) : best), -1);
  const bytes = base < 0 ? null : readSmallFile(fs, join(directory, segmentFileName(base, savedSuffix)));
  return bytes === null ? null : new OffsetIndex(base, bytes);
}
