/**
 * Lists the offsets that an unfinished salvage has skipped, in `lost.salvage`.
 *
 * A salvage resumes at the log end, and by then its earlier gaps look like compacted records. Each gap is therefore synced to
 * this file before it is appended to the log, so that the final report is complete however often the broker restarts.
 *
 * An entry is a line such as `10-14 7@3;`: the lost offsets, then the producer and first offset of each transaction that may have
 * ended in them. The semicolon shows that the line is not torn.
 */
import { utf8Decode, utf8Encode, type Offset } from '@jackdaw/base';
import { join } from 'node:path';
import { readSmallFile, writeFully } from '../disk/fs.ts';
import { salvageLossesFile } from './file-names.ts';
import type { PartitionDirectory } from './partition-directory.ts';

export interface OpenTransaction {
  readonly producerId: number;
  readonly currentTxnStartOffset: Offset;
}

export interface Loss {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
  /** The transactions whose markers may have been among the lost offsets. */
  readonly undecided: readonly OpenTransaction[];
}

/** Rejects with StorageError. */
export async function saveLoss({ fs, path }: PartitionDirectory, { firstOffset, lastOffset, undecided }: Loss): Promise<void> {
  const transactions = undecided.map(({ producerId, currentTxnStartOffset }) => ` ${producerId}@${currentTxnStartOffset}`);
  const file = fs.open(join(path, salvageLossesFile), 'write');
  try {
    // The line break comes first, to separate this entry from a torn one.
    writeFully(fs, file, [utf8Encode(`\n${firstOffset}-${lastOffset}${transactions.join('')};`)], fs.size(file));
    await fs.dataSync(file);
  } finally {
    fs.close(file);
  }
  await fs.syncDirectory(path);
}

/** Returns the saved losses that start below `endOffset`, in offset order and without repeats. Throws StorageError. */
export function readLosses({ fs, path }: PartitionDirectory, endOffset: Offset): Loss[] {
  const text = utf8Decode(readSmallFile(fs, join(path, salvageLossesFile)) ?? new Uint8Array(0));
  const losses = new Map<Offset, Loss>();
  for (const [, first, last, transactions = ''] of text.matchAll(/\n(\d+)-(\d+)((?: \d+@\d+)*);/g)) {
    const undecided = [...transactions.matchAll(/ (\d+)@(\d+)/g)].map(([, id, offset]) => ({
      producerId: Number(id),
      currentTxnStartOffset: Number(offset),
    }));
    losses.set(Number(first), { firstOffset: Number(first), lastOffset: Number(last), undecided });
  }
  return [...losses.values()].filter(({ firstOffset }) => firstOffset < endOffset).sort((a, b) => a.firstOffset - b.firstOffset);
}
