/**
 * A follower of one partition during one leader epoch. It decides where to fetch from and how to handle each response.
 *
 * The follower sends its log end offset and last epoch. The leader either accepts that position or returns where that epoch
 * ends in its own log. The follower then truncates and tries again until the logs match (A1, A2, A3). It truncates before
 * applying the response's high watermark (A5), and appends nothing until the logs match.
 */
import { assert, sometimes } from '@jackdaw/base';
import type { LeaderEpoch, NodeId, Offset } from '@jackdaw/base';
import { FollowerProgress } from './follower-progress.ts';
import type { PartitionState } from './partition-state.ts';
import type { EpochEndOffset, ReplicaLog } from './replica-log.ts';

export interface FetchPosition {
  readonly currentLeaderEpoch: LeaderEpoch;
  readonly fetchOffset: Offset;
  readonly lastFetchedEpoch: LeaderEpoch;
  readonly durableOffset: Offset;
  /** The log start offset that is durable on this replica. DeleteRecords completes only when the followers have reported it. */
  readonly logStartOffset: Offset;
}

/** The bounds of the leader's log, which every response includes. */
export interface LeaderLogBounds {
  readonly logStartOffset: Offset;
  readonly logEndOffset: Offset;
  readonly highWatermark: Offset;
}

export interface Truncation {
  readonly offset: Offset;
  /**
   * True if committed records are removed, which happens only after an unclean election or data loss (A6). Restarting at a
   * higher leader log start offset does not count, and neither does copying the log afresh.
   */
  readonly isBelowHighWatermark: boolean;
  /** True if the whole log is discarded and restarts at `offset`. */
  readonly isFull: boolean;
  /** Set if the follower has missed a tombstone or a marker that has expired, and copies the log afresh (B21). */
  readonly isRecopy?: true;
}

export class PartitionFollower {
  readonly leader: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly #log: ReplicaLog;
  /** A local copy of the leader's lag calculation for this replica. */
  readonly #progress: FollowerProgress;
  #highWatermark: Offset;

  constructor(options: { state: PartitionState; log: ReplicaLog; highWatermark: Offset }) {
    this.#progress = new FollowerProgress(-1, Number.NEGATIVE_INFINITY);
    this.leader = options.state.leader;
    this.leaderEpoch = options.state.leaderEpoch;
    this.#log = options.log;
    this.#highWatermark = Math.max(Math.min(options.highWatermark, options.log.logEndOffset), options.log.logStartOffset);
  }

  get highWatermark(): Offset {
    return this.#highWatermark;
  }

  position(): FetchPosition {
    return {
      currentLeaderEpoch: this.leaderEpoch,
      fetchOffset: this.#log.logEndOffset,
      lastFetchedEpoch: this.#log.latestEpoch() ?? -1,
      durableOffset: this.#log.durableOffset,
      logStartOffset: this.#log.durableStartOffset,
    };
  }

  /** Computes the truncation offset from the leader's end offset for the follower's last epoch (KIP-279). */
  planTruncation(leaderEnd: EpochEndOffset): Truncation {
    const end = this.#log.logEndOffset;
    let offset: Offset;
    if (leaderEnd.leaderEpoch < 0) offset = Math.min(leaderEnd.endOffset, end);
    else {
      const local = this.#log.endOffsetForEpoch(leaderEnd.leaderEpoch);
      // If the follower does not have the leader's epoch either, it truncates to the end of its largest earlier epoch, and the
      // next round continues from there (A3).
      if (local.leaderEpoch < 0) offset = Math.min(leaderEnd.endOffset, end);
      else if (local.leaderEpoch !== leaderEnd.leaderEpoch) offset = Math.min(local.endOffset, end);
      else offset = Math.min(local.endOffset, leaderEnd.endOffset, end);
    }
    const hasEpoch = this.#log.endOffsetForEpoch(leaderEnd.leaderEpoch).leaderEpoch === leaderEnd.leaderEpoch;
    if (!hasEpoch) sometimes('replication: truncation has to go on below an epoch that the follower lacks');
    return this.#truncation(Math.max(offset, this.#log.logStartOffset), false);
  }

  /** Computes the truncation after the leader has returned OFFSET_OUT_OF_RANGE. */
  planOutOfRange(leader: LeaderLogBounds): Truncation | null {
    const end = this.#log.logEndOffset;
    if (leader.logEndOffset < this.#log.logStartOffset) return this.#truncation(leader.logStartOffset, true);
    if (leader.logStartOffset > end) sometimes('replication: leader starts behind the follower');
    if (leader.logEndOffset < end) return this.#truncation(leader.logEndOffset, false);
    if (leader.logStartOffset > end) return this.#truncation(leader.logStartOffset, true);
    if (leader.logStartOffset === end && this.#log.logStartOffset === end) {
      // Both logs are empty at the same offset, so they can differ only in an epoch without records. Keep the producer state,
      // or a delayed retry of a deleted batch would be written twice (C1).
      sometimes('replication: emptied logs meet');
      return this.#truncation(end, false);
    }
    // The offset is within the leader's log, but the logs have no epoch in common. Restart from the leader's log start offset.
    return this.#truncation(leader.logStartOffset, true);
  }

  /** Computes the truncation after the leader has asked this replica to copy the log afresh. */
  planRecopy(leader: LeaderLogBounds): Truncation {
    return { offset: leader.logStartOffset, isFull: true, isBelowHighWatermark: false, isRecopy: true };
  }

  /**
   * Applies a truncation. `producers` is the leader's producer state as of its log start offset. After a full truncation it is
   * the only source of that state, without which this replica, once leader, would accept a retry of a deleted batch as new
   * (C1).
   */
  truncate(plan: Truncation, producers: Uint8Array | null = null): void {
    const isEmpty = this.#log.logStartOffset === this.#log.logEndOffset;
    assert(
      !plan.isFull || plan.isRecopy === true || !isEmpty || plan.offset !== this.#log.logEndOffset,
      'a log that is empty already keeps its producers (C1)',
    );
    probeTruncation(plan, this.#log);
    if (plan.isFull) this.#log.truncateFullyAndStartAt(plan.offset, producers);
    // Truncate even if no record is removed. This replica may have led an epoch without appending anything, and unless that
    // epoch is dropped, the leader reports the same divergence forever.
    else this.#log.truncateTo(plan.offset);
    this.#highWatermark = plan.isFull
      ? plan.offset
      : Math.max(Math.min(this.#highWatermark, this.#log.logEndOffset), this.#log.logStartOffset);
  }

  /** Adopts the leader's high watermark after a response's batches have been appended (A5). */
  onAppended(leaderHighWatermark: Offset): void {
    const reached = Math.min(leaderHighWatermark, this.#log.logEndOffset);
    if (reached > this.#highWatermark) this.#highWatermark = reached;
    assert(this.#highWatermark <= this.#log.logEndOffset, 'the high watermark never passes the log end (A5)');
  }

  /**
   * On a follower, estimates whether the leader considers this replica caught up (A16). If so, the leader's high watermark waits
   * for this replica even while it is outside the ISR. Call this for every response, because the result depends on the leader's
   * earlier log end offsets.
   */
  isAwaited(leaderEndOffset: Offset, { nowMs, lagTimeMaxMs }: { nowMs: number; lagTimeMaxMs: number }): boolean {
    this.#progress.onReport({ ...this.position(), brokerEpoch: -1 }, leaderEndOffset, nowMs);
    return this.#progress.isCaughtUp(leaderEndOffset, nowMs, lagTimeMaxMs);
  }

  #truncation(offset: Offset, isFull: boolean): Truncation {
    return { offset, isFull, isBelowHighWatermark: offset < this.#highWatermark };
  }
}

/** Reports the kind of truncation to the simulator's coverage check (A1, A3, A6). */
function probeTruncation(plan: Truncation, log: ReplicaLog): void {
  if (plan.isBelowHighWatermark) sometimes('replication: truncation below the high watermark');
  if (plan.isFull) sometimes('replication: truncation of the whole log');
  else if (plan.offset >= log.logEndOffset) sometimes('replication: truncation of nothing but an epoch');
  else if (plan.offset <= log.logStartOffset) sometimes('replication: truncation of every record');
  else sometimes('replication: truncation of the end of the log');
}
