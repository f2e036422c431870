/**
 * Decides whether a batch of the source is the one that was copied. Only compaction changes a batch.
 */
import {
  batchBaseOffset,
  batchBaseSequence,
  batchCrc,
  batchLastOffset,
  batchMaxTimestamp,
  batchProducerEpoch,
  batchProducerId,
  batchRecordsCount,
  eachBatch,
} from '@jackdaw/protocol';

/**
 * Whether the source's batch is the one that was copied. Each array starts with its batch. In a compacted topic the source's
 * batch may have lost records, or may have been removed so that `source` holds the following batch.
 */
export function isSameBatch(source: Uint8Array, local: Uint8Array, { isCompacted }: { readonly isCompacted: boolean }): boolean {
  if (batchCrc(source, 0) === batchCrc(local, 0)) return true;
  if (!isCompacted) return false;
  const records = batchRecordsCount(source, 0);
  if (records === 0 || batchBaseOffset(source, 0) > batchLastOffset(local, 0)) return true;
  const kept = [batchBaseOffset, batchLastOffset, batchProducerId, batchProducerEpoch, batchBaseSequence];
  const isNewer = records === batchRecordsCount(local, 0) && batchMaxTimestamp(source, 0) > batchMaxTimestamp(local, 0);
  return !isNewer && kept.every((fieldOf) => fieldOf(source, 0) === fieldOf(local, 0));
}

/** Returns the position of the first batch whose last offset is at least `offset`, or −1. */
export function firstThatReaches(bytes: Uint8Array, offset: number): number {
  for (const position of eachBatch(bytes)) if (batchLastOffset(bytes, position) >= offset) return position;
  return -1;
}
