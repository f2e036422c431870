/**
 * Chooses where the log of a schedule partition may start. The control batches in front of a client's batch hold the due times
 * of its records, so a batch without them would never be delivered.
 */
import { Slices, type Offset } from '@jackdaw/base';
import { batchBaseOffset, ErrorCode, isControlBatch, isError, maxRecordsAndHeaders } from '@jackdaw/protocol';
import { notesBefore, readNote } from '@jackdaw/schedule';
import type { DeletionLimit } from '../features/broker-feature.ts';
import type { ScheduleLeaderOptions } from './scheduling-broker.ts';

/** A longer run of control batches begins with those of batches that were never appended, such as duplicates. */
const maxControlBatches = notesBefore(maxRecordsAndHeaders);

/**
 * Rounds `offset` down so that it does not separate a batch from its control batches. The batch may be above the high watermark
 * while they are below it.
 */
export async function alignLogStart(options: ScheduleLeaderOptions, offset: Offset): Promise<DeletionLimit> {
  const slices = new Slices('schedules', options.broker);
  const batch = await readBatch(options, offset);
  if (isError(batch)) return { kind: 'rejected', errorCode: batch };
  const baseOffset = batch === null ? offset : Math.min(offset, batchBaseOffset(batch, 0));
  let start = baseOffset;
  while (baseOffset - start < maxControlBatches) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const previous = await readBatch(options, start - 1);
    if (isError(previous)) return { kind: 'rejected', errorCode: previous };
    if (previous === null || !isControlBatch(previous, 0) || readNote(previous)?.kind !== 'written') break;
    start--;
  }
  // A batch from before scheduling was enabled has no control batches, and may be deleted in part.
  return { kind: 'allowed', offset: start === baseOffset ? offset : start };
}

/** Returns the batch that contains `offset`, or null if the offset is outside the log. */
async function readBatch({ replica, leader }: ScheduleLeaderOptions, offset: Offset): Promise<Uint8Array | null | ErrorCode> {
  const { logStartOffset, logEndOffset } = replica.bounds;
  if (offset < logStartOffset || offset >= logEndOffset) return null;
  const read = await replica.reader.read(leader, {
    fetchOffset: offset,
    maxOffset: logEndOffset,
    maxBytes: 1,
    minOneBatch: true,
  });
  if (isError(read)) return read;
  if (read.kind === 'corrupt') return ErrorCode.KAFKA_STORAGE_ERROR;
  return read.kind === 'data' ? (read.chunks[0] ?? null) : null;
}
