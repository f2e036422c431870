/**
 * Selects and orders the aborted transactions that a `read_committed` fetch lists beside its batches.
 *
 * Thousands of transactions can span one small batch. A client needs only those of the producers that it receives. That also
 * keeps the list in proportion to the data, whose size the fetch limits count.
 *
 * Kafka lists them in marker order, and most clients sort them. KafkaJS takes one entry from the head of the list for each
 * record, so it delivers aborted records unless the list follows the order in which the transactions appear in the data.
 */
import { NumberMap } from '@jackdaw/base';
import { batchLastOffset, batchProducerId, batchRecordsCount, eachBatch } from '@jackdaw/protocol';
import type { AbortedTransaction } from '../segment/transaction-index-file.ts';

/** The fields of an aborted transaction that are available wherever its records are stored. */
export type AbortedOffsets = Pick<AbortedTransaction, 'producerId' | 'firstOffset' | 'lastOffset'>;

/**
 * Returns the aborted transactions of the producers in `chunks`, in the order in which they appear in the data. `overlapping`
 * must be in marker order.
 */
export function abortedListFor<Entry extends AbortedOffsets>(
  chunks: readonly Uint8Array[],
  overlapping: readonly Entry[],
): Entry[] {
  /** Each producer's transactions that are not listed yet, the earliest last. */
  const unlisted = new NumberMap<Entry[]>();
  for (const chunk of chunks) for (const position of eachBatch(chunk)) unlisted.set(batchProducerId(chunk, position), []);
  for (const entry of overlapping.toReversed()) unlisted.get(entry.producerId)?.push(entry);
  const list: Entry[] = [];
  for (const chunk of chunks) {
    for (const position of eachBatch(chunk)) {
      if (batchRecordsCount(chunk, position) === 0) continue;
      const entries = unlisted.get(batchProducerId(chunk, position)) ?? [];
      const lastOffset = batchLastOffset(chunk, position);
      while ((entries.at(-1)?.firstOffset ?? Infinity) <= lastOffset) list.push(entries.pop() as Entry);
    }
  }
  // Append the transactions that are still unlisted. They have only batches that compaction has emptied.
  for (const entries of unlisted.values()) for (const entry of entries.toReversed()) list.push(entry);
  return list;
}
