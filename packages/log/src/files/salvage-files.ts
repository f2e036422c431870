/**
 * Stores the bytes that recovery truncates from a corrupt log, and the journaled batches that can no longer be appended to it.
 *
 * Recovery runs before the broker has its metadata, so it cannot know whether another replica has those records. They stay in
 * the partition's directory until the broker either appends them again (`partition/log-salvage.ts`) or discards them.
 */
import type { BytePosition, Offset } from '@jackdaw/base';
import { join } from 'node:path';
import { readFully, readSmallFile, writeFully, type FileHandle, type Fs } from '../disk/fs.ts';
import { replaceFile } from './checkpoint-file.ts';
import { journalSalvageFile, offsetOfFileName, salvageLossesFile, salvageSuffix, segmentFileName } from './file-names.ts';

/** Identifies where salvaged bytes came from: a whole segment or its tail. */
export interface SalvageOrigin {
  /** The offset at which the first batch should start. */
  readonly baseOffset: Offset;
  /** The position of the first salvaged byte in the original segment. */
  readonly originalPosition: BytePosition;
}

const copyBytes = 1 << 20;
const syncedSuffix = `.synced${salvageSuffix}`;

export function salvagePath(directory: string, { baseOffset, originalPosition }: SalvageOrigin): string {
  return join(directory, segmentFileName(baseOffset, `.${originalPosition}${salvageSuffix}`));
}

/** Lists the salvage files in offset order. */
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

/** Durably copies a segment's tail to a salvage file. On failure, removes the file and rejects with StorageError. */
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
 * Records, in the name of an empty file, that everything below `offset` had been synced before the log was damaged. If the broker
 * restarts before the salvage, the recovery point will no longer show this. Throws StorageError.
 */
export function saveSyncedOffset(fs: Fs, directory: string, offset: Offset): void {
  fs.close(fs.open(join(directory, segmentFileName(offset, syncedSuffix)), 'write'));
  fs.syncDirectoryNow(directory);
}

/** Returns the offset stored by `saveSyncedOffset`, or 0 if there is none. */
export function readSyncedOffset(fs: Fs, directory: string): Offset {
  return fs.list(directory).reduce((highest, name) => Math.max(highest, offsetOfFileName(name, syncedSuffix) ?? 0), 0);
}

/** Durably appends journaled batches to the partition's journal salvage file. Rejects with StorageError. */
export async function saveJournalBatches(fs: Fs, directory: string, batches: readonly Uint8Array[]): Promise<void> {
  const path = join(directory, journalSalvageFile);
  await replaceFile(fs, path, Buffer.concat([readSmallFile(fs, path) ?? new Uint8Array(0), ...batches]));
}

/** Rejects with StorageError. */
export async function removeSalvage(fs: Fs, directory: string): Promise<void> {
  const names = fs.list(directory).filter((name) => name.endsWith(salvageSuffix));
  for (const name of names) if (name !== salvageLossesFile) await fs.remove(join(directory, name));
  await fs.syncDirectory(directory);
  // Remove the list of losses last. If a crash leaves any other salvage file, the salvage runs again, and it needs this list to
  // report the losses.
  if (!names.includes(salvageLossesFile)) return;
  await fs.remove(join(directory, salvageLossesFile));
  await fs.syncDirectory(directory);
}
