/**
 * Hides the batches that Kafka would not have written from kafka-go's reader: empty batches, and Jackdaw's own control batches.
 *
 * The reader panics on two empty batches in a row, goes back to offset 1 if a response has only an empty batch, and returns every
 * control record to the application. Without these batches, it sees offset gaps, as it does in a log that Kafka has compacted.
 *
 * The reader also cannot get past a compressed batch whose last records were compacted away, unless the response continues with
 * another record.
 */
import {
  batchBaseOffset,
  batchCodec,
  batchLastOffset,
  batchRecordsCount,
  batchSizeInBytes,
  endOfBatch,
  isControlBatch,
  isTransactionalBatch,
} from '@jackdaw/protocol';
import type { ReadBuffers } from '@jackdaw/log';
import type { PartitionRead } from '../fetch/read-partition.ts';
import type { WorkaroundSwitches } from './switches.ts';

/** Returns `read` without the hidden batches. If no new record is left, reads on, because the client cannot advance by itself. */
export async function withoutHiddenBatches(
  read: PartitionRead,
  fetchOffset: number,
  readFrom: (fetchOffset: number) => PartitionRead | Promise<PartitionRead>,
  buffers: Pick<ReadBuffers, 'giveBack'>,
  switches: WorkaroundSwitches,
): Promise<PartitionRead> {
  const canAdvanceWith = (batch: Uint8Array): boolean => !isHidden(batch) && !mayBeConsumed(batch, fetchOffset);
  let batches = batchesOf(read.records);
  const isUsable = !batches.some(isHidden) && batches.some(canAdvanceWith);
  if (batches.length === 0 || isUsable || !switches.tryAct('kafka-go-batches')) return read;
  let visible = Buffer.alloc(0);
  for (let current = read; ;) {
    const last = batches.at(-1);
    if (last === undefined && (visible.length === 0 || current.unreadBatchBytes !== undefined)) return current;
    const nextOffset = last === undefined || batches.some(canAdvanceWith) ? null : batchLastOffset(last, 0) + 1;
    visible = Buffer.concat([visible, ...batches.filter((batch) => !isHidden(batch))]);
    for (const chunk of current.records) buffers.giveBack(chunk);
    if (nextOffset === null) return { ...(last === undefined ? read : current), records: [visible], sizeBytes: visible.length };
    current = await readFrom(nextOffset);
    batches = batchesOf(current.records);
  }
}

/** Whether the fetch starts inside a compressed batch that has lost records, so that it may start after the last one left. */
function mayBeConsumed(batch: Uint8Array, fetchOffset: number): boolean {
  const baseOffset = batchBaseOffset(batch, 0);
  const hasGaps = batchRecordsCount(batch, 0) <= batchLastOffset(batch, 0) - baseOffset;
  return fetchOffset > baseOffset && hasGaps && batchCodec(batch, 0) !== 0;
}

/** Returns the whole batches. A read whose first batch is too large has only the start of that batch. */
function batchesOf(chunks: readonly Uint8Array[]): Uint8Array[] {
  const batches: Uint8Array[] = [];
  for (const chunk of chunks) {
    for (let start = 0; endOfBatch(chunk, start) >= 0; start += batchSizeInBytes(chunk, start)) {
      batches.push(chunk.subarray(start, endOfBatch(chunk, start)));
    }
  }
  return batches;
}

/** Transaction markers stay, because the client gets them from Kafka too. */
function isHidden(batch: Uint8Array): boolean {
  return batchRecordsCount(batch, 0) === 0 || (isControlBatch(batch, 0) && !isTransactionalBatch(batch, 0));
}
