/**
 * Hides the batches that Kafka would not have written from kafka-go's reader: empty batches, and Jackdaw's own control batches.
 *
 * The reader panics on two empty batches in a row, goes back to offset 1 if a response has only an empty batch, and returns every
 * control record to the application. Without these batches, it sees offset gaps, as it does in a log that Kafka has compacted.
 */
import {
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

/** Returns `read` without the hidden batches. If nothing else is in it, reads on, because the client cannot advance by itself. */
export async function withoutHiddenBatches(
  read: PartitionRead,
  readFrom: (fetchOffset: number) => PartitionRead | Promise<PartitionRead>,
  buffers: Pick<ReadBuffers, 'giveBack'>,
  switches: WorkaroundSwitches,
): Promise<PartitionRead> {
  for (let current = read; ;) {
    const batches = batchesOf(current.records);
    const last = batches.at(-1);
    const visible = batches.filter((batch) => !isHidden(batch));
    if (last === undefined || visible.length === batches.length || !switches.tryAct('kafka-go-batches')) return current;
    const nextOffset = batchLastOffset(last, 0) + 1;
    const copy = Buffer.concat(visible);
    for (const chunk of current.records) buffers.giveBack(chunk);
    if (copy.length > 0) return { ...current, records: [copy], sizeBytes: copy.length };
    current = await readFrom(nextOffset);
  }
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
