/**
 * Keeps the bytes that recovery cuts off a damaged log, and the journal's batches that no longer continue it.
 *
 * Recovery runs before the broker has its metadata, so it cannot know whether another replica has those records. They wait in the
 * partition's directory until the broker either appends them again (`partition/log-salvage.ts`) or discards them.
 */
import type { BytePosition, Offset } from '@jackdaw/base';
import { join } from 'node:path';
import { readFully, readSmallFile, writeFully, type FileHandle, type Fs } from '../disk/fs.ts';
import { replaceFile } from './checkpoint-file.ts';
import { journalSalvageFile, offsetOfFileName, salvageSuffix, segmentFileName } from './file-names.ts';

/** A segment, or the end of one. */
export interface SalvageOrigin {
  /** The offset at which the first batch should start. */
  readonly baseOffset: Offset;
  /** Where the first byte was in the segment. */
  readonly originalPosition: BytePosition;
}

const copyBytes = 1 << 20;
const syncedSuffix = `.synced${salvageSuffix}`;

export function salvagePath(directory: string, { baseOffset, originalPosition }: SalvageOrigin): string {
  return join(directory, segmentFileName(baseOffset, `.${originalPosition}${salvageSuffix}`));
}

/** In offset order. */
export function listSalvagedSegments(fs: Fs, directory: string): SalvageOrigin[] {
  return fs
    .list(directory)
    .flatMap((name) => {
      const match = /^(\d{20})\.(0|[1-9]\d*)\.salvage$/.exec(name);
      return match === null ? [] : [{ baseOffset: Number(match[1]), originalPosition: Number(match[2]) }];
    })
    .filter(({ baseOffset }) => Number.isSafeInteger(baseOffset))
    .sort((a, b) => a.baseOffset - b.baseOffset || b.originalPosition - a.originalPosition);
}

/** Copies the end of a segment durably. Rejects with StorageError, and then leaves no file. */
export async function saveSegmentEnd(
  fs: Fs,
  directory: string,
  end: SalvageOrigin & { readonly file: FileHandle },
): Promise<void> {
  const path = salvagePath(directory, end);
  const buffer = new Uint8Array(Math.min(copyBytes, fs.size(end.file)));
  const target = fs.open(path, 'write');
  try {
    for (let copied = 0, count = -1; count !== 0; copied += count) {
      count = await readFully(fs, end.file, buffer, end.originalPosition + copied);
      if (count > 0) writeFully(fs, target, [buffer.subarray(0, count)], copied);
    }
    await fs.dataSync(target);
  } catch (error) {
    fs.close(target);
    fs.unlink(path);
    throw error;
  }
  fs.close(target);
  await fs.syncDirectory(directory);
}

/**
 * Notes in the name of an empty file that everything below `offset` was synced. The recovery point no longer shows that if the
 * broker restarts before the salvage. Throws StorageError.
 */
export function saveSyncedOffset(fs: Fs, directory: string, offset: Offset): void {
  fs.close(fs.open(join(directory, segmentFileName(offset, syncedSuffix)), 'write'));
  fs.syncDirectoryNow(directory);
}

/** 0 if none was saved. */
export function readSyncedOffset(fs: Fs, directory: string): Offset {
  return fs.list(directory).reduce((highest, name) => Math.max(highest, offsetOfFileName(name, syncedSuffix) ?? 0), 0);
}

/** Adds batches from the journal durably. Rejects with StorageError. */
export async function saveJournalBatches(fs: Fs, directory: string, batches: readonly Uint8Array[]): Promise<void> {
  const path = join(directory, journalSalvageFile);
  await replaceFile(fs, path, Buffer.concat([readSmallFile(fs, path) ?? new Uint8Array(0), ...batches]));
}

/** Rejects with StorageError. */
export async function removeSalvage(fs: Fs, directory: string): Promise<void> {
  for (const name of fs.list(directory)) if (name.endsWith(salvageSuffix)) await fs.remove(join(directory, name));
  await fs.syncDirectory(directory);
}
