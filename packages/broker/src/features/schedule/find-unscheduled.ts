/** Searches a partition for records that were written while its topic was not a schedule or retry topic. */
import { Slices } from '@jackdaw/base';
import { batchProducerId, batchRecordsCount, eachBatch, ErrorCode, isControlBatch, isError } from '@jackdaw/protocol';
import type { Leadership } from '../host/leader-tasks.ts';
import type { SchedulingBroker } from './scheduling-broker.ts';

const maxReadBytes = 1 << 20;

/** Returns the number of records in the first batch that follows no control record of the scheduler, or 0. */
export async function findUnscheduled(
  { replica, leader }: Leadership,
  broker: SchedulingBroker,
  deadlineMs: number,
): Promise<{ errorCode: ErrorCode; pendingRecords: number }> {
  const failed = (errorCode: ErrorCode): { errorCode: ErrorCode; pendingRecords: number } => ({ errorCode, pendingRecords: 0 });
  const { logStartOffset, logEndOffset: maxOffset } = replica.bounds;
  const slices = new Slices('schedules', broker);
  let hasSchedule = false;
  for (let fetchOffset = logStartOffset; fetchOffset < maxOffset;) {
    if (slices.isOver) await new Promise<void>(slices.next);
    if (broker.clock.monotonicMs() >= deadlineMs) return failed(ErrorCode.REQUEST_TIMED_OUT);
    const read = await replica.reader.read(leader, { fetchOffset, maxOffset, maxBytes: maxReadBytes, minOneBatch: true });
    if (isError(read)) return failed(read);
    if (read.kind !== 'data')
      return failed(read.kind === 'corrupt' ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.OFFSET_OUT_OF_RANGE);
    for (const chunk of read.chunks) {
      for (const position of eachBatch(chunk)) {
        const isControl = isControlBatch(chunk, position);
        const count = batchRecordsCount(chunk, position);
        if (!isControl && !hasSchedule && count > 0) return { errorCode: ErrorCode.NONE, pendingRecords: count };
        hasSchedule = isControl && batchProducerId(chunk, position) < 0;
      }
    }
    if (read.nextOffset <= fetchOffset) break;
    fetchOffset = read.nextOffset;
  }
  return { errorCode: ErrorCode.NONE, pendingRecords: 0 };
}
