/**
 * Turns a group's measured lag into a trend, an estimate and warnings, so that the CLI, the console and the metrics agree.
 */

/** A group's lag as its coordinator measures it. NaN means unknown. */
export interface LagMeasurement {
  readonly lagRecords: number;
  readonly lagMs: number;
  readonly offsetsBeyondEnd: number;
  readonly pendingReplayRecords: number;
  /** The change of the lag, in records per second. */
  readonly growthRate: number;
  readonly consumeRate: number;
  readonly trendWindowMs: number;
}

/** `unconfirmed`: the committed offsets are up to date, but the group may not have finished a replay. */
export type LagTrend = 'caught-up' | 'unconfirmed' | 'shrinking' | 'steady' | 'growing';

/**
 * `stuck`: the group has members, but makes no progress in a partition with unread records. `slow`: the same, but the partition's
 * consumer is working on a backlog in other partitions. `stopped`: the same without members. `retention`: unread records will
 * soon be deleted. `deleted`: that has happened. `skipped`: the group has also skipped records that the topic still has.
 * `pending-replay`: a new owner would start below the committed offset, because the replay after a live reset is not confirmed.
 * `beyond-end`: a committed offset is above the end of its partition.
 */
export type LagWarning = 'stuck' | 'slow' | 'stopped' | 'retention' | 'deleted' | 'skipped' | 'pending-replay' | 'beyond-end';

/** The default of Kafka's `max.poll.interval.ms`, within which a healthy consumer makes progress. */
export const defaultStuckAfterMs = 300_000;
const retentionWarningRatio = 0.8;
/**
 * The default auto-commit interval. A healthy group's lag varies by as many records as it consumes in this time, so smaller
 * changes are not a trend.
 */
const commitIntervalMs = 5_000;
/** A timestamp up to this far in the future is put down to clock skew. */
const maxClockSkewMs = 60_000;

/** Returns null if the record has no timestamp, or one in the future. */
export function ageOfRecord(timestampMs: number, nowMs: number): number | null {
  return timestampMs < 0 || timestampMs > nowMs + maxClockSkewMs ? null : Math.max(0, Math.round(nowMs - timestampMs));
}

/** Returns null if the trend is unknown. */
export function trendOf(measurement: LagMeasurement): LagTrend | null {
  const { lagRecords, lagMs, offsetsBeyondEnd, growthRate, consumeRate, trendWindowMs } = measurement;
  // A committed offset beyond the log end says nothing about what the group has read, so the trend is unknown.
  if (offsetsBeyondEnd > 0) return null;
  const upToDate = measurement.pendingReplayRecords > 0 ? 'unconfirmed' : 'caught-up';
  if (lagRecords === 0 || lagMs === 0) return upToDate;
  if (Number.isNaN(lagRecords) || Number.isNaN(growthRate)) return null;
  if (lagMs <= commitIntervalMs && consumeRate > 0) return upToDate;
  if (Math.abs(growthRate) * trendWindowMs <= consumeRate * commitIntervalMs) return 'steady';
  if (growthRate > 0) return 'growing';
  // Without consumption, the lag shrinks only because records are deleted.
  return consumeRate > 0 ? 'shrinking' : 'steady';
}

/** Returns Infinity if the lag is not shrinking, and NaN if the trend is unknown or unconfirmed. */
export function catchUpMsOf(measurement: LagMeasurement): number {
  const trend = trendOf(measurement);
  if (trend === null || trend === 'unconfirmed') return Number.NaN;
  if (trend === 'caught-up') return 0;
  return trend === 'shrinking' ? Math.round((measurement.lagRecords / -measurement.growthRate) * 1_000) : Infinity;
}

export function warningsOf(
  {
    stalledMs,
    blockedMs,
    retentionUsed,
    deletedRecords,
    skippedRecords,
    pendingReplayRecords,
    offsetsBeyondEnd,
  }: Readonly<
    Record<
      | 'stalledMs'
      | 'blockedMs'
      | 'retentionUsed'
      | 'deletedRecords'
      | 'skippedRecords'
      | 'pendingReplayRecords'
      | 'offsetsBeyondEnd',
      number
    >
  >,
  hasMembers: boolean,
  stuckAfterMs: number,
): LagWarning[] {
  const warnings: LagWarning[] = [];
  if (stalledMs > 0 && stalledMs >= stuckAfterMs) {
    const isWaiting = blockedMs >= 0 && blockedMs < stuckAfterMs;
    warnings.push(hasMembers ? (isWaiting ? 'slow' : 'stuck') : 'stopped');
  }
  if (retentionUsed >= retentionWarningRatio) warnings.push('retention');
  if (deletedRecords > 0) warnings.push('deleted');
  if (skippedRecords > 0) warnings.push('skipped');
  if (pendingReplayRecords > 0) warnings.push('pending-replay');
  if (offsetsBeyondEnd > 0) warnings.push('beyond-end');
  return warnings;
}
