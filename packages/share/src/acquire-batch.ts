/** Locks the available records of one log batch for a member. */
import type { Offset } from '@jackdaw/base';
import type { LogBatch } from './log-batches.ts';
import { isDeliveredAlone, maxRecordsPerDelivery } from './poison.ts';
import { attemptsOf, moveTo, recordState, type RecordRuns, type Run } from './record-runs.ts';
import type { ShareSettings } from './share-settings.ts';

export interface AcquireRequest {
  readonly memberId: string;
  /** The offset at which the log read started. `batches` is its result. */
  readonly fromOffset: Offset;
  readonly batches: readonly Omit<LogBatch, 'bytes'>[];
  readonly maxRecords: number;
  /** The preferred size of the acquired ranges, which end at batch boundaries. */
  readonly batchSize: number;
  /** If true, `maxRecords` is a strict limit. Otherwise, whole batches are acquired unless they are very large (KIP-1206). */
  readonly isRecordLimit: boolean;
  /** A hard limit on the acquired records, derived from the broker's memory. One record is exempt if `mustProgress`. */
  readonly room?: number;
  /** True if the response already has records of another partition. A record on its last delivery is then not acquired. */
  readonly hasOtherRecords?: boolean;
  /** True if the member runs a record alone when the leader suspects it of crashes. */
  readonly isolatesCrashes?: boolean;
  readonly nowMs: number;
}

/** An inclusive range of records that a member has acquired. */
export interface AcquiredRecords {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
  readonly deliveryCount: number;
  /** How many of the deliveries do not count as attempts. Absent if all do. */
  readonly postponements?: number;
  /** How the previous attempt ended, such as by a reported error or a crash. The values are `previousAttempts` in `protocol`. */
  readonly previousAttempt?: number;
}

/**
 * How many new offsets of one producer batch are put in flight at a time. The record lock limit is soft, since members get whole
 * batches, and every record in flight can need its own state, so without this cap a producer would decide how large that state
 * gets. The value is librdkafka's default `batch.num.messages`: batches of ordinary producers are never split.
 */
export const maxBatchRecordsInFlight = 10_000;

/** Adds the ranges to `acquired`. `isLast` is true if the response must not get more records. */
export function acquireFromBatch(
  runs: RecordRuns,
  batch: Omit<LogBatch, 'bytes'>,
  { memberId, nowMs, isRecordLimit, batchSize, hasOtherRecords = false, isolatesCrashes = false }: AcquireRequest,
  { limit, acquired, settings }: { limit: number; acquired: AcquiredRecords[]; settings: ShareSettings },
): { count: number; isLast: boolean } {
  const batchRecords = Math.min(batch.lastOffset - batch.firstOffset + 1, maxBatchRecordsInFlight);
  let count = 0;
  for (const run of runs.cut(batch.firstOffset, batch.lastOffset)) {
    if (run.state !== recordState.available) continue;
    const most = maxRecordsPerDelivery(attemptsOf(run), { deliveryCountLimit: settings.deliveryCountLimit, batchRecords });
    if (most < Infinity && acquired.length > 0) return { count, isLast: true };
    if (hasOtherRecords && isDeliveredAlone(attemptsOf(run) + 1, settings.deliveryCountLimit)) return { count, isLast: true };
    const maxCount = Math.min(most, limit - count);
    // This shortens `run` in place. The remainder becomes a new run and stays available.
    runs.cut(run.firstOffset, Math.min(run.lastOffset, run.firstOffset + maxCount - 1));
    moveTo(run, recordState.acquired, memberId, nowMs + settings.recordLockDurationMs);
    run.deliveryCount++;
    // Only a renewal can clear this flag, and without that a record that crashes its members would never be given up.
    run.mayBeBystander = isolatesCrashes && settings.isRenewEnabled;
    count += run.lastOffset - run.firstOffset + 1;
    addAcquired(acquired, run, isRecordLimit ? Infinity : batchSize);
    if (most < Infinity || count >= limit) return { count, isLast: true };
  }
  return { count, isLast: false };
}

/**
 * Adds a run to the acquired ranges. It extends the last range if that is adjacent, has the same delivery count, and is still
 * smaller than the `batchSize` that the member requested.
 */
function addAcquired(acquired: AcquiredRecords[], run: Run, batchSize: number): void {
  const { firstOffset, lastOffset, deliveryCount, postponements } = run;
  const last = acquired.at(-1);
  const isNext =
    last?.deliveryCount === deliveryCount && (last.postponements ?? 0) === postponements && last.lastOffset + 1 === firstOffset;
  if (last !== undefined && isNext && last.lastOffset - last.firstOffset + 1 < batchSize) {
    acquired[acquired.length - 1] = { ...last, lastOffset };
  } else if (postponements > 0) acquired.push({ firstOffset, lastOffset, deliveryCount, postponements });
  else acquired.push({ firstOffset, lastOffset, deliveryCount });
}
