/**
 * Reads and writes `leader-epoch-checkpoint` in Kafka's format. If the file is lost, recovery rebuilds it from the batches.
 */
import type { Offset } from '@jackdaw/base';
import { join } from 'node:path';
import type { Fs } from '../disk/fs.ts';
import { encodeCheckpoint, readCheckpoint, replaceContent } from '../files/checkpoint-file.ts';
import { leaderEpochFile } from '../files/file-names.ts';
import type { PartitionDirectory } from '../files/partition-directory.ts';
import type { EpochEntry, LeaderEpochCache } from './leader-epoch-cache.ts';

/** The entries in the file, or null when it is absent or unreadable. */
export function readLeaderEpochs(fs: Fs, directory: string): EpochEntry[] | null {
  const lines = readCheckpoint(fs, join(directory, leaderEpochFile), 2);
  return lines?.map(([epoch, startOffset]) => ({ epoch: Number(epoch), startOffset: Number(startOffset) })) ?? null;
}

function encodeLeaderEpochs(entries: readonly EpochEntry[]): Uint8Array {
  return encodeCheckpoint(entries.map((entry) => `${entry.epoch} ${entry.startOffset}`));
}

/**
 * Writes the checkpoint if it is out of date. Writes are serialized because they share a temporary file, and so that a caller
 * does not return while an earlier write is still in progress. Rejects with StorageError.
 */
export async function writeLeaderEpochs(epochs: LeaderEpochCache, directory: PartitionDirectory): Promise<void> {
  while (epochs.writing !== null) await epochs.writing;
  if (!epochs.isDirty) return;
  const write = replaceLeaderEpochs(epochs, directory);
  const over = (): void => {
    epochs.writing = null;
  };
  epochs.writing = write.then(over, over);
  await write;
}

/** Like `writeLeaderEpochs`, but skips the write if the file lacks only epochs that have no records. */
export async function writeEpochsOfRecords(
  epochs: LeaderEpochCache,
  directory: PartitionDirectory,
  endOffset: Offset,
): Promise<void> {
  while (epochs.writing !== null) await epochs.writing;
  if (epochs.needsWrite(endOffset)) await writeLeaderEpochs(epochs, directory);
}

async function replaceLeaderEpochs(epochs: LeaderEpochCache, directory: PartitionDirectory): Promise<void> {
  const changes = epochs.beginWrite();
  try {
    await replaceContent(directory.fs, join(directory.path, leaderEpochFile), encodeLeaderEpochs(epochs.entries));
    await directory.makeListingDurable();
    epochs.onWritten(changes);
  } catch (error) {
    epochs.onWriteFailed();
    throw error;
  }
}
