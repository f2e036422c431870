/**
 * Chooses where the log of a schedule partition may start. The control batches in front of a client's batch hold the due times
 * of its records, so a batch without them would never be delivered.
 */
import { Slices, type Offset } from '@jackdaw/base';
import { batchBaseOffset, batchProducerId, ErrorCode, isControlBatch, isError, maxRecordsAndHeaders } from '@jackdaw/protocol';
import { notesBefore, readNote, type SchedulePartition } from '@jackdaw/schedule';
import type { DeletionLimit } from '../host/broker-feature.ts';
import type { ScheduleLeaderOptions } from './scheduling-broker.ts';

/**
 * The most control batches that can describe one client batch. In a longer run, the first ones are orphans: their records were
 * never appended.
 */
const maxControlBatches = notesBefore(maxRecordsAndHeaders);

/** Returns the highest log start offset up to `offset` from which a new leader finds the same pending records. */
export async function alignLogStart(
  options: ScheduleLeaderOptions,
  state: SchedulePartition,
  offset: Offset,
): Promise<DeletionLimit> {
  for (let candidate = offset; ;) {
    const limit = await alignWithBatch(options, candidate);
    if (limit.kind === 'rejected') return limit;
    candidate = state.overtaken.roundDown(limit.offset, options.replica.bounds.logStartOffset);
    if (candidate === limit.offset) return limit;
  }
}

/**
 * Rounds `offset` down so that it does not separate a batch from its control batches. The batch may be above the high watermark
 * while they are below it.
 */
async function alignWithBatch(options: ScheduleLeaderOptions, offset: Offset): Promise<DeletionLimit> {
  const slices = new Slices('schedules', options.broker);
  const batch = await readBatch(options, offset);
  if (isError(batch)) return { kind: 'rejected', errorCode: batch };
  const baseOffset = batch === null ? offset : Math.min(offset, batchBaseOffset(batch, 0));
  let start = baseOffset;
  while (baseOffset - start < maxControlBatches) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const previous = await readBatch(options, start - 1);
    if (isError(previous)) return { kind: 'rejected', errorCode: previous };
    if (previous === null || !mayDescribeRecords(previous, start - 1)) break;
    start--;
  }
  // A batch from before scheduling was enabled has no control batches, and may be deleted in part.
  return { kind: 'allowed', offset: start === baseOffset ? offset : start };
}

/**
 * Whether `offset` holds a `written` control record, which describes the scheduled records that follow it, or may have held one
 * before the log was damaged. `batch` is the result of reading that offset.
 */
function mayDescribeRecords(batch: Uint8Array, offset: Offset): boolean {
  if (batchBaseOffset(batch, 0) > offset) return true;
  if (!isControlBatch(batch, 0) || batchProducerId(batch, 0) >= 0) return false;
  return (readNote(batch)?.kind ?? 'written') === 'written';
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
