/**
 * Reads what a `read_committed` consumer would get from a partition of a restore point. Transactions that are open at the point
 * count as aborted, and so do those that are open at a skipped extent, which may have had their markers.
 *
 * A transaction's outcome comes after its records, and it may be larger than memory. So from the first transactional batch on,
 * the extents are read twice: once for the markers, and once for the records.
 */
import type { Offset } from '@jackdaw/base';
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
import type { BackupFolder } from '../points/backup-folder.ts';
import type { Extent, PartitionBackup } from '../points/catalog.ts';
import type { DamagedExtent } from './missing-records.ts';
import { readExtents } from './read-extents.ts';

/**
 * Yields non-empty batches. The first may have records before the start offset. Rejects with BackupError or StoreError. With
 * `onDamaged`, it skips the extents that cannot be read, and reports each with the first offsets of the open transactions.
 */
export async function* committedBatches(
  folder: BackupFolder,
  { extents }: PartitionBackup,
  onProgress: (sizeBytes: number) => void,
  onDamaged?: (damaged: DamagedExtent, abortedTransactions: Offset[]) => void,
): AsyncGenerator<Buffer> {
  const options = { skipsDamaged: onDamaged !== undefined };
  let abortedStarts: ReadonlySet<Offset> | null = null;
  /** The first offset of each producer's open transaction. */
  const open = new Map<number, Offset>();
  let index = 0;
  for await (const read of readExtents(folder, extents, options)) {
    if (read.batches === null) {
      onDamaged?.(read, [...open.values()]);
      open.clear();
    }
    for (const batch of batchesIn(read.batches)) {
      const producerId = batchProducerId(batch, 0);
      if (isControlBatch(batch, 0)) {
        if (isMarker(batch)) open.delete(producerId);
        continue;
      }
      if (isTransactionalBatch(batch, 0)) {
        abortedStarts ??= await findAbortedStarts(folder, extents.slice(index), options);
        const start = open.get(producerId) ?? batchBaseOffset(batch, 0);
        open.set(producerId, start);
        if (abortedStarts.has(start)) continue;
      }
      if (batchRecordsCount(batch, 0) > 0) yield batch;
    }
    index++;
    onProgress(read.extent.sizeBytes);
  }
}

/** Returns the first offset of each transaction that has no commit marker. */
async function findAbortedStarts(
  folder: BackupFolder,
  extents: readonly Extent[],
  options: { readonly skipsDamaged: boolean },
): Promise<Set<Offset>> {
  const starts = new Set<Offset>();
  const open = new Map<number, Offset>();
  for await (const { batches } of readExtents(folder, extents, options)) {
    if (batches === null) open.clear();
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

/**
 * Whether the batch is a transaction marker. An empty one counts too: compaction empties a marker only after it has removed all
 * records of its transaction.
 */
function isMarker(batch: Buffer): boolean {
  return isControlBatch(batch, 0) && isTransactionalBatch(batch, 0);
}

export function* batchesIn(batches: Buffer | null): Generator<Buffer> {
  if (batches === null) return;
  for (const position of eachBatch(batches)) yield batches.subarray(position, endOfBatch(batches, position));
}
