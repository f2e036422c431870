/**
 * The leader's view of one follower during one leader epoch.
 *
 * Each epoch gets new objects, so a follower has fetched in this epoch (A14) exactly if it has reported a position.
 *
 * Lag is measured in time, not in records (A16). As in Kafka, `lastCaughtUpMs` is the last time at which the leader's log end
 * was at an offset that the follower has since reached. Kafka compares against the log end at the previous fetch. Here
 * replication is pipelined and many reports arrive per round trip, so the leader samples its log end, and takes a new sample
 * only when the follower has reached the previous one.
 */
import type { NodeId, Offset } from '@jackdaw/base';

export interface FollowerPosition {
  readonly brokerEpoch: number;
  /** The follower's log end offset. */
  readonly fetchOffset: Offset;
  /** The offset up to which the follower has fsynced. The high watermark is based on this value (B1). */
  readonly durableOffset: Offset;
  readonly logStartOffset: Offset;
  /** For a delayed topic: the due offset that the follower has written to disk (A28). */
  readonly dueOffset?: Offset;
}

export class FollowerProgress {
  readonly brokerId: NodeId;
  /** −1 until the follower has reported a position in this leader epoch. */
  durableOffset: Offset = -1;
  fetchOffset: Offset = -1;
  logStartOffset: Offset = -1;
  dueOffset: Offset = 0;
  /** The broker epoch from the follower's last report, or -1 before the first. */
  brokerEpoch = -1;
  /** The last monotonic time at which the follower is known to have been caught up. */
  lastCaughtUpMs: number;
  /**
   * Whether the follower has reported since the leader last removed it from the ISR, and since its last fetch ended. A silent or
   * dead follower must not be re-added on the basis of its old position.
   */
  hasReportedSinceLeft = false;
  /** The number of streams on which the follower is fetching. It has two if it reconnects before its old stream has ended. */
  openFetches = 0;
  /** A sample of the leader's log end offset. Once the follower reaches it, the follower was caught up as of `ms`. */
  #logEndSample: { readonly leaderEndOffset: Offset; readonly ms: number } | null = null;
  /** A sample of the leader's due offset that the follower has not confirmed yet. */
  #dueSample: { readonly dueOffset: Offset; readonly ms: number } | null = null;

  /** For ISR members, `lastCaughtUpMs` is the start of the epoch, which gives them a full lag period to report. */
  constructor(brokerId: NodeId, lastCaughtUpMs: number) {
    this.brokerId = brokerId;
    this.lastCaughtUpMs = lastCaughtUpMs;
  }

  get hasReported(): boolean {
    return this.fetchOffset >= 0;
  }

  get isBehindDueOffset(): boolean {
    return this.#dueSample !== null;
  }

  /**
   * Tracks how long the follower takes to confirm the due offset. Consumers wait for that, so a slow follower lags even on an
   * idle partition.
   */
  expectDueOffset(dueOffset: Offset, nowMs: number): void {
    if (this.#dueSample !== null && this.dueOffset >= Math.min(dueOffset, this.#dueSample.dueOffset)) this.#dueSample = null;
    if (this.dueOffset < dueOffset) this.#dueSample ??= { dueOffset, ms: nowMs };
  }

  /**
   * Stops waiting for the due offset. A follower that left the ISR only for lack of it has nothing more to report, so it may
   * rejoin without a report.
   */
  forgetDueOffset(leaderEndOffset: Offset): void {
    if (this.#dueSample !== null && this.durableOffset >= leaderEndOffset) this.hasReportedSinceLeft = true;
    this.#dueSample = null;
  }

  /** A follower that is alive opens another fetch, which begins with a report. */
  onFetchClosed(): void {
    if (--this.openFetches === 0) this.hasReportedSinceLeft = false;
  }

  onReport(position: FollowerPosition, leaderEndOffset: Offset, nowMs: number): void {
    this.brokerEpoch = position.brokerEpoch;
    this.hasReportedSinceLeft = true;
    this.fetchOffset = position.fetchOffset;
    this.durableOffset = position.durableOffset;
    this.logStartOffset = position.logStartOffset;
    this.dueOffset = position.dueOffset ?? 0;
    if (this.#logEndSample !== null && this.durableOffset >= this.#logEndSample.leaderEndOffset) {
      this.lastCaughtUpMs = Math.max(this.lastCaughtUpMs, this.#logEndSample.ms);
      this.#logEndSample = null;
    }
    this.#logEndSample ??= { leaderEndOffset, ms: nowMs };
    this.observe(leaderEndOffset, nowMs);
  }

  /**
   * Marks the follower as caught up now if it has the whole log. Followers of an idle partition send no reports, and would
   * otherwise appear far behind right after the next append.
   */
  observe(leaderEndOffset: Offset, nowMs: number): void {
    if (this.durableOffset < leaderEndOffset) return;
    this.lastCaughtUpMs = Math.max(this.lastCaughtUpMs, nowMs);
    this.#logEndSample = null;
  }

  isCaughtUp(leaderEndOffset: Offset, nowMs: number, lagTimeMaxMs: number): boolean {
    if (this.#dueSample !== null && nowMs - this.#dueSample.ms > lagTimeMaxMs) return false;
    return this.durableOffset >= leaderEndOffset || nowMs - this.lastCaughtUpMs <= lagTimeMaxMs;
  }
}
