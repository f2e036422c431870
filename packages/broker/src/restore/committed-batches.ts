/**
 * Reads what a `read_committed` consumer would get from a partition of a restore point. Transactions that are open at the point
 * count as aborted.
 *
 * A transaction's outcome comes after its records, and it may be larger than memory. So from the first transactional batch on,
 * the extents are read twice: once for the markers, and once for the records.
 */
import { NumberMap, type Offset } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchProducerId,
  batchRecordsCount,
  eachBatch,
  endOfBatch,
  isControlBatch,
  isTransactionalBatch,
  readEndTxnMarker,
} from '@jackdaw/protocol';
import type { BackupFolder } from '../restore-points/backup-folder.ts';
import type { Extent, PartitionBackup } from '../restore-points/catalog.ts';
import { readExtents } from './read-extents.ts';

/** Yields non-empty batches. The first may have records before the start offset. Rejects with BackupError or StoreError. */
export async function* committedBatches(
  folder: BackupFolder,
  { extents }: PartitionBackup,
  onProgress: (sizeBytes: number) => void,
): AsyncGenerator<Buffer> {
  let abortedStarts: ReadonlySet<Offset> | null = null;
  /** For each producer with an open transaction, whether that will be aborted. */
  const isAborted = new NumberMap<boolean>();
  let index = 0;
  for await (const batches of readExtents(folder, extents)) {
    for (const batch of batchesIn(batches)) {
      const producerId = batchProducerId(batch, 0);
      if (isControlBatch(batch, 0)) {
        if (isMarker(batch)) isAborted.delete(producerId);
        continue;
      }
      if (isTransactionalBatch(batch, 0)) {
        abortedStarts ??= await findAbortedStarts(folder, extents.slice(index));
        if (isAborted.get(producerId) === undefined) isAborted.set(producerId, abortedStarts.has(batchBaseOffset(batch, 0)));
        if (isAborted.get(producerId) === true) continue;
      }
      if (batchRecordsCount(batch, 0) > 0) yield batch;
    }
    index++;
    onProgress(batches.length);
  }
}

/** Returns the first offset of each transaction that has no commit marker. */
async function findAbortedStarts(folder: BackupFolder, extents: readonly Extent[]): Promise<Set<Offset>> {
  const starts = new Set<Offset>();
  const open = new NumberMap<Offset>();
  for await (const batches of readExtents(folder, extents)) {
    for (const batch of batchesIn(batches)) {
      const producerId = batchProducerId(batch, 0);
      const start = open.get(producerId);
      if (start !== undefined && isMarker(batch)) {
        if (readEndTxnMarker(batch)?.isCommit === true) starts.delete(start);
        open.delete(producerId);
      } else if (start === undefined && isTransactionalBatch(batch, 0) && !isControlBatch(batch, 0)) {
        open.set(producerId, batchBaseOffset(batch, 0));
        starts.add(batchBaseOffset(batch, 0));
      }
    }
  }
  return starts;
}

/** Compaction empties a marker only after it has removed all records of its transaction. */
function isMarker(batch: Buffer): boolean {
  return isControlBatch(batch, 0) && isTransactionalBatch(batch, 0);
}

function* batchesIn(batches: Buffer): Generator<Buffer> {
  for (const position of eachBatch(batches)) yield batches.subarray(position, endOfBatch(batches, position));
}
