/**
 * A group's lag in one partition, and the totals over several partitions. Unknown values are NaN, as on the wire and in metrics,
 * so that a sum or a maximum that includes one is unknown too.
 */
import { ageOfRecord } from '@jackdaw/client';
import { ErrorCode, unreadTimestamps } from '@jackdaw/protocol';
import type { MeasuredOffset } from './measure-offsets.ts';

/** A group's position in one partition. */
export interface Position {
  readonly topic: string;
  readonly partition: number;
  /** The committed offset, or a share partition's start offset. −1 stands for the log start offset, and NaN is unknown. */
  readonly offset: number;
  /** The records after `offset` that a share group has finished. */
  readonly finished: number;
  /** The group has skipped the records from the log start offset up to this offset. */
  readonly skippedBelow?: number | undefined;
  /** How far below `offset` a new owner would start, because the replay after a live reset is not confirmed. */
  readonly replayLength?: number;
}

export interface Lag {
  readonly lagRecords: number;
  readonly lagMs: number;
  readonly stalledMs: number;
  /** The part of `stalledMs` since the partition's consumer last worked on a backlog in another partition. */
  readonly blockedMs: number;
  readonly retentionUsed: number;
  readonly expiresInMs: number;
  readonly deletedRecords: number;
  readonly skippedRecords: number;
  readonly pendingReplayRecords: number;
  readonly offsetsBeyondEnd: number;
}

export class PartitionLag implements Position {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly finished: number;
  readonly skippedBelow: number;
  readonly replayLength: number;
  /** The records that the group has finished since the last history sample. */
  consumed = 0;
  /** The monotonic time at which the timestamp was last read, or 0 if it never was. */
  readAtMs = 0;
  /** Whether the timestamp is missing or out of date, and can be found only on disk. */
  needsDiskRead = false;
  /**
   * Whether a mirror copies this offset from its source cluster. A mirror copies offsets later than deletions, so an offset below
   * the log start offset then does not mean that the group has missed records.
   */
  isCopied = false;
  hasRunningJob = false;
  /**
   * Whether the partition leader has reported the fields below. They are copied from its report, which saves an object per
   * partition.
   */
  #isReported = false;
  #startOffset = 0;
  #endOffset = 0;
  #retentionUsed = 0;
  #expiresInMs = -1;
  #timestampMs: number = unreadTimestamps.missing;
  /** The offset from which `#timestampMs` was searched. If no record was found, the offset at which the search ended. */
  #searchedOffset = -1;
  /** The monotonic time since which there have been unread records and no progress. */
  #stalledSinceMs: number | null = null;
  /** The monotonic time at which the stall was last explained by the consumer's work in another partition. */
  #waitedAtMs: number | null = null;
  /** The timestamp of the first record that the group has finished since the previous measurement, or negative. */
  #finishedTimestampMs: number = unreadTimestamps.missing;

  /** `previous` is the last measurement of the same group and partition. */
  constructor(
    { topic, partition, offset, finished, skippedBelow = 0, replayLength = 0 }: Position,
    previous: PartitionLag | undefined,
  ) {
    this.topic = topic;
    this.partition = partition;
    this.offset = offset;
    this.finished = finished;
    this.skippedBelow = skippedBelow;
    this.replayLength = replayLength;
    if (previous === undefined) return;
    const progress = offset + finished - previous.offset - previous.finished;
    this.consumed = previous.consumed + (progress > 0 && previous.offset >= 0 ? progress : 0);
    if (progress === 0) this.#stalledSinceMs = previous.#stalledSinceMs;
    if (progress > 0) this.#finishedTimestampMs = previous.#timestampMs;
    this.#waitedAtMs = previous.#waitedAtMs;
    // If the group's offset was reset to an earlier record, do not reuse the previous timestamp, which would understate the lag.
    if (offset < previous.offset) return;
    this.#timestampMs = previous.#timestampMs;
    this.#searchedOffset = previous.#searchedOffset;
    this.readAtMs = previous.readAtMs;
  }

  /** Applies the leader's report. `nowMs` is monotonic. */
  take(measured: MeasuredOffset, nowMs: number): void {
    if (measured.errorCode !== ErrorCode.NONE) return;
    this.#isReported = true;
    this.hasRunningJob = measured.hasRunningJob;
    this.#startOffset = measured.startOffset;
    this.#endOffset = measured.endOffset;
    this.#retentionUsed = measured.retentionUsed;
    this.#expiresInMs = measured.expiresInMs;
    const searchedOffset = (timestampMs: number): number =>
      timestampMs === unreadTimestamps.noRecord ? measured.endOffset : Math.max(this.offset, measured.startOffset);
    if (measured.timestampMs === unreadTimestamps.notInMemory) {
      const isCurrent = this.#searchedOffset === searchedOffset(this.#timestampMs);
      this.needsDiskRead = !isCurrent || nowMs - this.readAtMs > maxTimestampAgeMs;
      // An outdated timestamp is kept until the next disk read, because it gives an upper bound of the lag. An outdated "no
      // record" would hide the lag, so it becomes "missing".
      if (!isCurrent && this.#timestampMs === unreadTimestamps.noRecord) {
        this.#timestampMs = unreadTimestamps.missing;
        this.#searchedOffset = -1;
      }
    } else {
      this.#timestampMs = measured.timestampMs;
      this.#searchedOffset = searchedOffset(measured.timestampMs);
      this.readAtMs = Math.ceil(nowMs);
      this.needsDiskRead = false;
    }
    this.#stalledSinceMs = this.#hasUnread ? (this.#stalledSinceMs ?? Math.floor(nowMs)) : null;
  }

  /** True also if the partition's leader did not respond. */
  get mayHaveUnread(): boolean {
    return !this.#isReported || this.#hasUnread;
  }

  endStall(): void {
    this.#stalledSinceMs = null;
  }

  /** The age of the oldest record that the group has finished since the previous measurement, or 0 if there is none. */
  finishedAgeMs({ wallMs }: MeasurementContext): number {
    return ageOfRecord(this.#finishedTimestampMs, wallMs) ?? 0;
  }

  stalledMs({ monotonicMs }: MeasurementContext): number {
    return Math.max(0, Math.round(monotonicMs - (this.#stalledSinceMs ?? monotonicMs)));
  }

  /** Records that the partition is only waiting for its consumer, which is busy with another one. */
  markWaiting({ monotonicMs }: MeasurementContext): void {
    this.#waitedAtMs = Math.floor(monotonicMs);
  }

  /** Returns the lag as of the measurement. A share group skips deleted records, so they do not count as its lag. */
  lag(context: MeasurementContext): Lag {
    const { isShare, wallMs, monotonicMs } = context;
    if (!this.#isReported) return unknownLag;
    const [startOffset, endOffset] = [this.#startOffset, this.#endOffset];
    const position = this.offset + this.finished;
    const lagRecords = Math.max(0, endOffset - (isShare || this.offset < 0 ? Math.max(startOffset, position) : position));
    // A group whose offset is below the log start offset has missed at least one record. That also holds for a share group with
    // finished records after that offset, because the record at its start offset is always unfinished.
    const hasMissedRecords = !this.isCopied && this.offset >= 0 && this.offset < startOffset;
    const deletedRecords = hasMissedRecords ? Math.max(1, startOffset - position) : 0;
    const offsetsBeyondEnd = isShare ? 0 : Math.max(0, this.offset - endOffset);
    const skippedRecords = Math.max(0, Math.min(this.skippedBelow, endOffset) - startOffset);
    const replayStart = Math.max(this.offset - this.replayLength, startOffset);
    const pendingReplayRecords = Math.max(0, Math.min(this.offset, endOffset) - replayStart);
    if (!this.#hasUnread) return { ...noLag, lagRecords, deletedRecords, skippedRecords, pendingReplayRecords, offsetsBeyondEnd };
    const stalledMs = this.stalledMs(context);
    return {
      lagRecords,
      lagMs: ageOfRecord(this.#timestampMs, wallMs) ?? Number.NaN,
      stalledMs,
      blockedMs: Math.min(stalledMs, Math.floor(monotonicMs - (this.#waitedAtMs ?? -Infinity))),
      retentionUsed: this.#retentionUsed,
      expiresInMs: this.#expiresInMs < 0 ? Number.NaN : this.#expiresInMs,
      deletedRecords,
      skippedRecords,
      pendingReplayRecords,
      offsetsBeyondEnd,
    };
  }

  get #hasUnread(): boolean {
    return this.#timestampMs !== unreadTimestamps.noRecord && this.offset + this.finished < this.#endOffset;
  }
}

export interface MeasurementContext {
  readonly isShare: boolean;
  readonly wallMs: number;
  readonly monotonicMs: number;
}

/** A timestamp is read again after this long, because compaction may have removed its record. */
const maxTimestampAgeMs = 600_000;

export const noLag: Lag = {
  lagRecords: 0,
  lagMs: 0,
  stalledMs: 0,
  blockedMs: 0,
  retentionUsed: 0,
  expiresInMs: Number.NaN,
  deletedRecords: 0,
  skippedRecords: 0,
  pendingReplayRecords: 0,
  offsetsBeyondEnd: 0,
};

export const unknownLag: Lag = {
  lagRecords: Number.NaN,
  lagMs: Number.NaN,
  stalledMs: Number.NaN,
  blockedMs: Number.NaN,
  retentionUsed: Number.NaN,
  expiresInMs: Number.NaN,
  deletedRecords: Number.NaN,
  skippedRecords: Number.NaN,
  pendingReplayRecords: Number.NaN,
  offsetsBeyondEnd: Number.NaN,
};

/** Combines the lag of two sets of partitions. An unknown partition does not hide the reasons for a warning in another one. */
export function addLag(a: Lag, b: Lag): Lag {
  const nearer = b.retentionUsed > a.retentionUsed || Number.isNaN(a.retentionUsed) ? b : a;
  return {
    lagRecords: a.lagRecords + b.lagRecords,
    lagMs: Math.max(a.lagMs, b.lagMs),
    stalledMs: knownOr(Math.max(a.stalledMs, b.stalledMs), a.stalledMs, b.stalledMs),
    blockedMs: knownOr(Math.max(a.blockedMs, b.blockedMs), a.blockedMs, b.blockedMs),
    retentionUsed: knownOr(Math.max(a.retentionUsed, b.retentionUsed), a.retentionUsed, b.retentionUsed),
    expiresInMs: nearer.expiresInMs,
    deletedRecords: knownOr(a.deletedRecords + b.deletedRecords, a.deletedRecords, b.deletedRecords),
    skippedRecords: knownOr(a.skippedRecords + b.skippedRecords, a.skippedRecords, b.skippedRecords),
    pendingReplayRecords: knownOr(
      a.pendingReplayRecords + b.pendingReplayRecords,
      a.pendingReplayRecords,
      b.pendingReplayRecords,
    ),
    offsetsBeyondEnd: knownOr(a.offsetsBeyondEnd + b.offsetsBeyondEnd, a.offsetsBeyondEnd, b.offsetsBeyondEnd),
  };
}

/**
 * Returns `combined`, a sum or maximum of `a` and `b`. If one of them is unknown (NaN), returns the other as a lower bound, or
 * NaN if that is zero.
 */
function knownOr(combined: number, a: number, b: number): number {
  if (!Number.isNaN(combined)) return combined;
  return a > 0 ? a : b > 0 ? b : Number.NaN;
}
