/**
 * The follower's side of one replication stream. It fetches all partitions that this broker follows from one leader.
 *
 * Each fetch is opened under a new handle, with the log end offset and the last epoch. The leader either pushes batches, which
 * are appended in order, or reports where the logs diverge, in which case the log is truncated and the fetch reopened (A2, A3).
 * Positions are sent back as records become durable, batched per event-loop turn, and the leader computes the high watermark
 * from them (B1). The stream reconnects automatically while any partition is followed.
 */
import { assert, rethrowIfAssertion, sometimes, YoungSet } from '@jackdaw/base';
import { decodeArrivalMarks, StorageError, type PartitionLog } from '@jackdaw/log';
import { CorruptRecordError, ErrorCode } from '@jackdaw/protocol';
import type { Clock, NodeId, Scheduler, Timer } from '@jackdaw/base';
import type { PartitionFollower, Truncation } from '@jackdaw/replication';
import type { ElectionMessage, FollowerMessage, OpenFetchMessage, PositionMessage } from '../../runtime/rpc/messages.ts';
import type { Partition } from './partition.ts';
import type { PartitionPush } from '../../runtime/rpc/push-codec.ts';

/** The initial backoff before reopening a rejected fetch or a broken stream. It doubles with each failure. */
export const firstRetryMs = 20;
/** Once this many logs are queued for fsync, position updates are batched, because more will follow shortly. */
const manyWaitingSyncs = 8;
/** How long to batch positions. A queued fsync takes several times as long, and each message costs about as much as an fsync. */
const gatherMs = 3;
/** How often a throttled fetch rechecks its throttle. */
const maxThrottledMs = 500;
/** The maximum number of fetches opened in one message. The leader consults its log for each. */
export const maxOpensInMessage = 100;
/** The maximum number of positions in one message. They are cheaper for the leader to process than opens. */
const maxPositionsInMessage = 1_000;
/** The number of consecutive truncations allowed before backing off. Each failover that both logs missed can cause one (A3). */
const maxTruncationsInARow = 8;

/** The transport of one stream. Each connection attempt creates a new one. */
export interface FollowerTransport {
  write(message: FollowerMessage): void;
  cancel(): void;
}

export interface TransportEvents {
  onPush(push: PartitionPush[]): void;
  onEnd(reason: string): void;
}

export interface LeaderLinkOptions {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly leaderId: NodeId;
  /** The maximum retry backoff: `replica.fetch.backoff.ms`, but at least the initial backoff. */
  readonly maxRetryMs: number;
  readonly hello: () => { clusterId: string; brokerId: number; brokerEpoch: number };
  readonly connect: (events: TransportEvents) => FollowerTransport;
  /** Appends to the log. Throws StorageError or a corruption error. */
  readonly append: (partition: Partition, batches: Uint8Array) => void;
  readonly onTruncated: (partition: Partition, plan: Truncation, formerEndOffset: number) => void;
  /** Whether the truncation is allowed. If not, the replica keeps its log and stops following (A6). */
  readonly mayTruncate: (partition: Partition, plan: Truncation) => boolean;
  /** Called right before the log is emptied to be copied afresh (B21). */
  readonly beforeRecopy: (partition: Partition) => void;
  /** The replica's unconfirmed log start offset is above the leader's, so it hides records that were never deleted. */
  readonly onWrongStart: (partition: Partition, leaderStartOffset: number) => void;
  readonly onFailure: (partition: Partition, error: unknown) => void;
  readonly onStreamEnd: (leaderId: NodeId, reason: string) => void;
  /** Returns the throttle time after receiving these bytes for a partition, or 0. */
  readonly pauseAfter: (received: Received) => number;
}

export interface Received {
  readonly partition: Partition;
  readonly follower: PartitionFollower;
  readonly bytes: number;
}

interface Fetch {
  readonly partition: Partition;
  readonly follower: PartitionFollower;
  /** The handle of the most recent open. The fetch is open while `#byHandle` contains it. */
  handle: number;
  /** The number of truncations so far. Logs that eventually match need only a few. */
  truncations: number;
  retryMs: number;
  /** Reopens the fetch after an error or a throttle. */
  retryTimer: Timer | undefined;
  /** True if the leader has been told to stop sending. Data already in flight is still appended. */
  isPaused: boolean;
  /** True if the stream has broken or the leader has rejected the fetch since the last `notify`. */
  hasEnded: boolean;
}

export class LeaderLink {
  readonly #options: LeaderLinkOptions;
  readonly #byPartition = new Map<Partition, Fetch>();
  readonly #byHandle = new Map<number, Fetch>();
  #transport: FollowerTransport | null = null;
  #nextHandle = 1;
  /** The fetches that are waiting to be opened and have no handle yet. */
  readonly #opens = new Set<Fetch>();
  /** The fetches that have a retry timer. */
  readonly #retrying = new Set<Fetch>();
  #closes: number[] = [];
  #elections: ElectionMessage[] = [];
  /** When the current stream last delivered a push. */
  #lastPushMs = Number.NEGATIVE_INFINITY;
  readonly #moved = new YoungSet<Fetch>();
  #isFlushScheduled = false;
  #gatherTimer: Timer | undefined;
  #reconnectMs = firstRetryMs;
  #reconnectTimer: Timer | undefined;
  #isClosed = false;

  constructor(options: LeaderLinkOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#byPartition.size;
  }

  follow(partition: Partition, follower: PartitionFollower): void {
    this.unfollow(partition);
    const fetch: Fetch = {
      partition,
      follower,
      handle: 0,
      truncations: 0,
      retryMs: firstRetryMs,
      retryTimer: undefined,
      isPaused: false,
      hasEnded: false,
    };
    this.#byPartition.set(partition, fetch);
    this.#connect();
    this.#open(fetch);
  }

  unfollow(partition: Partition): void {
    const fetch = this.#byPartition.get(partition);
    if (fetch === undefined) return;
    this.#byPartition.delete(partition);
    this.#forgetTimer(fetch);
    this.#moved.delete(fetch);
    this.#opens.delete(fetch);
    if (!this.#isOpen(fetch)) return;
    this.#byHandle.delete(fetch.handle);
    this.#close(fetch.handle);
  }

  /** Reports the election of its successor to the leader, which ends the fetch when it has handed the partition over. */
  notify(partition: Partition, election: Omit<ElectionMessage, 'topicId' | 'partition'>): void {
    const fetch = this.#byPartition.get(partition);
    if (fetch === undefined) return;
    fetch.hasEnded = this.#transport === null;
    if (fetch.hasEnded) return;
    this.#elections.push({ topicId: partition.topicId, partition: partition.partition, ...election });
    this.#scheduleFlush();
    if (this.#isOpen(fetch) && !fetch.isPaused) return;
    this.#forgetTimer(fetch);
    this.#open(fetch);
  }

  /** After `notify`, whether more records of the partition may arrive. */
  mayReceive(partition: Partition): boolean {
    return this.#byPartition.get(partition)?.hasEnded === false;
  }

  /** The time since the current stream last delivered a push. */
  get quietMs(): number {
    return this.#options.clock.monotonicMs() - this.#lastPushMs;
  }

  #isOpen(fetch: Fetch): boolean {
    return this.#byHandle.get(fetch.handle) === fetch;
  }

  #close(handle: number): void {
    this.#closes.push(handle);
    this.#scheduleFlush();
  }

  /** Called when a followed partition's durable offset advances, to report it to the leader. */
  onDurable(partition: Partition): void {
    const fetch = this.#byPartition.get(partition);
    if (fetch === undefined || !this.#isOpen(fetch)) return;
    this.#moved.add(fetch);
    if ((partition.log?.waitingSyncs ?? 0) >= manyWaitingSyncs) this.#gather();
    else this.#scheduleFlush();
  }

  /** Called when the broker has re-registered. Later positions must be reported under the new broker epoch (KIP-903). */
  onBrokerEpoch(): void {
    if (this.#byHandle.size > 0) sometimes('broker: positions resent under a new registration');
    this.#transport?.write({ hello: this.#options.hello() });
    // Resend all positions, because those reported under the old epoch do not count toward the ISR (A14).
    for (const fetch of this.#byHandle.values()) this.#moved.add(fetch);
    this.#scheduleFlush();
  }

  close(): void {
    this.#isClosed = true;
    this.#reconnectTimer?.cancel();
    this.#gatherTimer?.cancel();
    this.#forgetTimers();
    this.#byPartition.clear();
    this.#byHandle.clear();
    this.#transport?.cancel();
    this.#transport = null;
  }

  #connect(): void {
    if (this.#transport !== null || this.#isClosed || this.#reconnectTimer !== undefined) return;
    const transport = this.#options.connect({
      onPush: (push) => {
        if (this.#transport !== transport) return;
        this.#reconnectMs = firstRetryMs;
        this.#lastPushMs = this.#options.clock.monotonicMs();
        for (const one of push) this.#onPush(one);
      },
      onEnd: (reason) => {
        if (this.#transport === transport) this.#onEnd(reason);
      },
    });
    this.#transport = transport;
    transport.write({ hello: this.#options.hello() });
  }

  #onEnd(reason: string): void {
    this.#transport = null;
    this.#byHandle.clear();
    this.#opens.clear();
    this.#closes = [];
    this.#elections = [];
    this.#lastPushMs = Number.NEGATIVE_INFINITY;
    for (const fetch of this.#byPartition.values()) fetch.hasEnded = true;
    this.#moved.clear();
    this.#forgetTimers();
    sometimes('broker: replication stream ended');
    this.#options.onStreamEnd(this.#options.leaderId, reason);
    if (this.#isClosed || this.#byPartition.size === 0) return;
    this.#reconnectTimer = this.#options.scheduler.setTimer(this.#reconnectMs, () => {
      this.#reconnectTimer = undefined;
      if (this.#isClosed || this.#byPartition.size === 0) return;
      this.#connect();
      for (const fetch of this.#byPartition.values()) this.#opens.add(fetch);
      this.#scheduleFlush();
    });
    this.#reconnectMs = Math.min(this.#reconnectMs * 2, this.#options.maxRetryMs);
  }

  #open(fetch: Fetch): void {
    if (this.#transport === null || this.#byPartition.get(fetch.partition) !== fetch) return;
    // Drop the old handle, or data still in flight for a paused fetch would be appended twice.
    this.#byHandle.delete(fetch.handle);
    this.#opens.add(fetch);
    this.#scheduleFlush();
  }

  #setTimer(fetch: Fetch, delayMs: number, callback: () => void): void {
    fetch.retryTimer?.cancel();
    this.#retrying.add(fetch);
    fetch.retryTimer = this.#options.scheduler.setTimer(delayMs, () => {
      this.#retrying.delete(fetch);
      callback();
    });
  }

  #forgetTimer(fetch: Fetch): void {
    if (this.#retrying.delete(fetch)) fetch.retryTimer?.cancel();
  }

  #forgetTimers(): void {
    for (const fetch of this.#retrying) this.#forgetTimer(fetch);
  }

  #reopenLater(fetch: Fetch): void {
    this.#setTimer(fetch, fetch.retryMs, () => this.#open(fetch));
    fetch.retryMs = Math.min(fetch.retryMs * 2, this.#options.maxRetryMs);
  }

  #onPush(push: PartitionPush): void {
    const fetch = this.#byHandle.get(push.handle);
    if (fetch === undefined) {
      sometimes('broker: push for a fetch that has ended');
      return;
    }
    assert(this.#byPartition.get(fetch.partition) === fetch, 'only the current fetch of a partition changes its log (A7)');
    const isOver = push.error !== ErrorCode.NONE || push.diverging !== null;
    if (isOver) this.#byHandle.delete(push.handle);
    // A leader that has yet to see the follower's epoch accepts the fetch once it has.
    if (push.error !== ErrorCode.NONE && push.error !== ErrorCode.UNKNOWN_LEADER_EPOCH) fetch.hasEnded = true;
    const isStartWrong = this.#checkStart(fetch.partition, push);
    try {
      if (isStartWrong && isOver) this.#reopenLater(fetch);
      else if (push.diverging !== null) this.#truncate(fetch, fetch.follower.planTruncation(push.diverging));
      else if (push.error === ErrorCode.OFFSET_OUT_OF_RANGE) this.#restart(fetch, fetch.follower.planOutOfRange(push), push);
      else if (push.error === ErrorCode.POSITION_OUT_OF_RANGE) this.#restart(fetch, fetch.follower.planRecopy(push), push);
      else if (push.error !== ErrorCode.NONE) this.#reopenLater(fetch);
      else this.#onData(fetch, push);
    } catch (error) {
      rethrowIfAssertion(error);
      if (this.#byHandle.delete(push.handle)) this.#close(push.handle);
      sometimes('broker: replicated batches could not be taken in');
      this.#options.onFailure(fetch.partition, error);
      this.#reopenLater(fetch);
    }
  }

  /**
   * Checks a log start offset that only this replica's checkpoint vouches for. Returns true if it is above the leader's, and so
   * wrong. A confirmed start offset is not checked: it may be above the leader's, because each replica applies retention by
   * itself.
   */
  #checkStart(partition: Partition, { error, logStartOffset }: PartitionPush): boolean {
    const { log } = partition;
    if (log?.hasUnconfirmedStart !== true || (error !== ErrorCode.NONE && error !== ErrorCode.OFFSET_OUT_OF_RANGE)) return false;
    const isWrong = logStartOffset < log.logStartOffset;
    if (isWrong) this.#options.onWrongStart(partition, logStartOffset);
    else log.confirmStart();
    return isWrong;
  }

  #restart(fetch: Fetch, plan: Truncation | null, push: PartitionPush): void {
    // The leader's producer snapshot is valid only at its log start offset.
    const isAtStart = plan !== null && plan.isFull && plan.offset === push.logStartOffset;
    // Copy the producer snapshot, because the log may keep it and the push's buffer is reused.
    this.#truncate(fetch, plan, isAtStart && push.producers !== null ? new Uint8Array(push.producers) : null);
  }

  #truncate(fetch: Fetch, plan: Truncation | null, producers: Uint8Array | null = null): void {
    if (plan === null) return this.#reopenLater(fetch);
    if (!this.#options.mayTruncate(fetch.partition, plan)) return;
    // A truncation needs synchronous fsyncs, which would freeze the whole broker for as long as the disk hangs.
    if (fetch.partition.log?.isDiskStalled === true) return this.#reopenLater(fetch);
    const formerEndOffset = fetch.follower.position().fetchOffset;
    if (plan.isRecopy === true) this.#options.beforeRecopy(fetch.partition);
    fetch.follower.truncate(plan, producers);
    fetch.partition.visibility.onTruncated();
    this.#options.onTruncated(fetch.partition, plan, formerEndOffset);
    if (fetch.truncations > 0) sometimes('broker: logs match only after several truncations');
    if (++fetch.truncations > maxTruncationsInARow) this.#reopenLater(fetch);
    else this.#open(fetch);
  }

  #onData(fetch: Fetch, push: PartitionPush): void {
    const log = fetch.partition.log;
    if (log === null) return;
    const durableBefore = log.durableOffset;
    if (push.arrivalTimes !== null) {
      const marks = decodeArrivalMarks(push.arrivalTimes);
      if (marks === null) throw new CorruptRecordError('corrupt', "the leader's arrival times fail their checksum");
      log.adoptArrivalMarks(marks);
    }
    try {
      for (const batches of push.batches) this.#options.append(fetch.partition, batches);
    } catch (error) {
      // Retention deletes only committed records, so a follower with a full disk needs the leader's offsets to free it (B10).
      if (error instanceof StorageError && error.kind === 'noSpace') this.#adoptOffsets(fetch, log, push);
      throw error;
    }
    this.#adoptOffsets(fetch, log, push);
    fetch.retryMs = firstRetryMs;
    if (log.durableOffset !== durableBefore) this.onDurable(fetch.partition);
    if (push.batches.length > 0) this.#maybePause(fetch, sizeOf(push.batches));
  }

  /** Adopts the leader's high watermark and log start offset, as far as this replica's log reaches. */
  #adoptOffsets({ follower, partition }: Fetch, log: PartitionLog, push: PartitionPush): void {
    const highWatermarkBefore = follower.highWatermark;
    follower.onAppended(push.highWatermark);
    partition.onLeaderEnd(push.logEndOffset);
    partition.visibility.onLeaderPush(push.delivery);
    const start = Math.min(push.logStartOffset, follower.highWatermark);
    // The new log start offset is reported once it is on disk. DeleteRecords on the leader waits for that.
    if (start > log.durableStartOffset) log.advanceLogStartOffset(start, follower.highWatermark);
    // Consumers may be waiting on this follower too (KIP-392).
    if (follower.highWatermark !== highWatermarkBefore) partition.notifyHighWatermark();
  }

  /** Applies the follower throttle. The leader pushes as fast as it can, so slowing down means closing the fetch for a while. */
  #maybePause(fetch: Fetch, bytes: number): void {
    const { partition, follower } = fetch;
    const throttleMs = this.#options.pauseAfter({ partition, follower, bytes });
    if (throttleMs <= 0 || fetch.isPaused) return;
    sometimes('broker: replica that catches up takes no more for a while');
    fetch.isPaused = true;
    this.#close(fetch.handle);
    this.#openAfter(fetch, throttleMs);
  }

  #openAfter(fetch: Fetch, throttleMs: number): void {
    const { partition, follower } = fetch;
    this.#setTimer(fetch, Math.min(throttleMs, maxThrottledMs), () => {
      const leftMs = this.#options.pauseAfter({ partition, follower, bytes: 0 });
      if (leftMs > 0) this.#openAfter(fetch, leftMs);
      else this.#open(fetch);
    });
  }

  /**
   * Delays the flush to batch positions. When many logs are waiting for the disk, each fsync would otherwise send its own
   * message. Any earlier flush includes them too.
   */
  #gather(): void {
    this.#gatherTimer ??= this.#options.scheduler.setTimer(gatherMs, () => {
      this.#gatherTimer = undefined;
      this.#flush();
    });
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#options.scheduler.defer(() => {
      this.#isFlushScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#transport === null) return;
    const open = this.#takeOpens();
    const positions: PositionMessage[] = [];
    for (const fetch of this.#moved) {
      if (positions.length === maxPositionsInMessage) {
        this.#scheduleFlush();
        break;
      }
      this.#moved.delete(fetch);
      // A fetch that is not open yet reports its position when it opens.
      if (!this.#isOpen(fetch)) continue;
      const { fetchOffset, durableOffset, logStartOffset } = fetch.follower.position();
      positions.push(withDueOffset({ handle: fetch.handle, fetchOffset, durableOffset, logStartOffset }, fetch));
    }
    const elections = this.#elections.length === 0 ? null : this.#elections.splice(0, maxPositionsInMessage);
    if (this.#elections.length > 0) this.#scheduleFlush();
    if (positions.length === 0 && open.length === 0 && this.#closes.length === 0 && elections === null) return;
    const message: FollowerMessage = { open, positions, close: this.#closes };
    if (elections !== null) message.elections = elections;
    this.#transport.write(message);
    this.#closes = [];
  }

  /** Takes the next batch of fetches to open. A new leader of thousands of partitions gets them in several messages. */
  #takeOpens(): OpenFetchMessage[] {
    const opens: OpenFetchMessage[] = [];
    for (const fetch of this.#opens) {
      if (opens.length === maxOpensInMessage) {
        this.#scheduleFlush();
        break;
      }
      assert(!this.#isOpen(fetch), 'a fetch is open under one handle at a time (A2)', fetch.handle);
      this.#opens.delete(fetch);
      this.#moved.delete(fetch);
      fetch.isPaused = false;
      fetch.handle = this.#nextHandle++;
      this.#byHandle.set(fetch.handle, fetch);
      const position = fetch.follower.position();
      const open = {
        handle: fetch.handle,
        topicId: fetch.partition.topicId,
        partition: fetch.partition.partition,
        leaderEpoch: position.currentLeaderEpoch,
        fetchOffset: position.fetchOffset,
        lastFetchedEpoch: position.lastFetchedEpoch,
        durableOffset: position.durableOffset,
        logStartOffset: position.logStartOffset,
      };
      opens.push(withDueOffset(open, fetch));
    }
    return opens;
  }
}

function withDueOffset<T extends PositionMessage>(position: T, { partition }: Fetch): T {
  const dueOffset = partition.visibility.storedDueOffset;
  return dueOffset > 0 ? { ...position, dueOffset } : position;
}

function sizeOf(batches: readonly Uint8Array[]): number {
  let bytes = 0;
  for (const batch of batches) bytes += batch.length;
  return bytes;
}
