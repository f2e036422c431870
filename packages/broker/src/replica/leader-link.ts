/**
 * The follower's end of one replication stream: fetches all partitions that this broker follows from one leader.
 *
 * Each fetch is opened under a fresh handle with the log's end and last epoch. The leader's answer either brings
 * batches, which are appended in order, or says where the logs diverge: then the log is truncated and the fetch opened
 * again (A2, A3). Positions go back when records have become durable, gathered over one turn of the event loop; they
 * are what the leader counts for the high watermark (B1). The stream reconnects by itself while anything is followed.
 */
import { sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { NodeId, Scheduler, Timer } from '@jackdaw/base';
import type { PartitionFollower, Truncation } from '@jackdaw/replication';
import type { FollowerMessage, OpenFetchMessage, PositionMessage } from '../rpc/messages.ts';
import type { Partition } from './partition.ts';
import type { PartitionPush } from '../rpc/push-codec.ts';

/** First pause before a refused fetch is opened again, or a broken stream dialled again; each failure doubles it. */
export const firstRetryMs = 20;
/** Logs that wait for a sync, from which on positions wait for each other: more of them come all the time. */
const manyWaitingSyncs = 8;
/** How long they wait. A sync in such a queue takes some times as long, and each message costs about as much as a sync. */
const gatherMs = 3;
/** A fetch that waits for a limit asks so often whether it is still there. */
const maxThrottledMs = 500;
/** Partitions that a leader is asked for in one message: for each it looks into its log. */
export const maxOpensInMessage = 100;
/** The same of positions, of which a leader makes less. */
const maxPositionsInMessage = 1_000;
/** Rounds of truncation without a pause; every fail-over that both logs missed can cost one (A3). */
const maxTruncationsInARow = 8;

/** The transport of one stream; made again for each attempt. */
export interface FollowerTransport {
  write(message: FollowerMessage): void;
  cancel(): void;
}

export interface TransportEvents {
  onPush(push: PartitionPush[]): void;
  onEnd(reason: string): void;
}

export interface LeaderLinkOptions {
  readonly scheduler: Scheduler;
  readonly leaderId: NodeId;
  /** Longest pause between two tries: `replica.fetch.backoff.ms`, at least the first one. */
  readonly maxRetryMs: number;
  readonly hello: () => { clusterId: string; brokerId: number; brokerEpoch: number };
  readonly connect: (events: TransportEvents) => FollowerTransport;
  /** Appends to the log; throws StorageError or a corruption error. */
  readonly append: (partition: Partition, batches: Uint8Array) => void;
  readonly onTruncated: (partition: Partition, plan: Truncation) => void;
  /** May this truncation be carried out? False ends the fetch: the replica keeps its log and follows no more (A6). */
  readonly mayTruncate: (partition: Partition, plan: Truncation) => boolean;
  readonly onFailure: (partition: Partition, error: unknown) => void;
  readonly onStreamEnd: (leaderId: NodeId, reason: string) => void;
  /** How long to wait before more is taken of a partition, after so many bytes of it; 0: not at all. */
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
  /** Of the last fetch that was opened; it is open while `#byHandle` has it. */
  handle: number;
  /** Truncations since the last append: logs that match in the end need few. */
  truncations: number;
  retryMs: number;
  /** Opens it again after an error, or when a limit allows. */
  retryTimer: Timer | undefined;
  /** The leader has been told to send no more, and what is under way is still taken in. */
  isPaused: boolean;
}

export class LeaderLink {
  readonly #options: LeaderLinkOptions;
  readonly #byPartition = new Map<Partition, Fetch>();
  readonly #byHandle = new Map<number, Fetch>();
  #transport: FollowerTransport | null = null;
  #nextHandle = 1;
  /** Those that are to be opened, and have no handle yet. */
  readonly #opens = new Set<Fetch>();
  /** Those with a timer. */
  readonly #retrying = new Set<Fetch>();
  #closes: number[] = [];
  readonly #moved = new Set<Fetch>();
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
      ...{ partition, follower, handle: 0, truncations: 0 },
      ...{ retryMs: firstRetryMs, retryTimer: undefined, isPaused: false },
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

  #isOpen(fetch: Fetch): boolean {
    return this.#byHandle.get(fetch.handle) === fetch;
  }

  #close(handle: number): void {
    this.#closes.push(handle);
    this.#scheduleFlush();
  }

  /** The log of a followed partition has become durable further: the leader should know. */
  onDurable(partition: Partition): void {
    const fetch = this.#byPartition.get(partition);
    if (fetch === undefined || !this.#isOpen(fetch)) return;
    this.#moved.add(fetch);
    if ((partition.log?.waitingSyncs ?? 0) >= manyWaitingSyncs) this.#gather();
    else this.#scheduleFlush();
  }

  /** The broker has a new registration: every later position must be told under it (KIP-903). */
  onBrokerEpoch(): void {
    if (this.#byHandle.size > 0) sometimes('broker: positions told again under a new registration');
    this.#transport?.write({ hello: this.#options.hello() });
    // What was told under the former epoch does not count toward the ISR: tell it again (A14).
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
    // What is still under way for a fetch that was paused would come again.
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
    const isOver = push.error !== ErrorCode.NONE || push.diverging !== null;
    if (isOver) this.#byHandle.delete(push.handle);
    try {
      if (push.diverging !== null) this.#truncate(fetch, fetch.follower.planTruncation(push.diverging));
      else if (push.error === ErrorCode.OFFSET_OUT_OF_RANGE) this.#truncateOutOfRange(fetch, push);
      else if (push.error !== ErrorCode.NONE) this.#reopenLater(fetch);
      else this.#onData(fetch, push);
    } catch (error) {
      if (this.#byHandle.delete(push.handle)) this.#close(push.handle);
      sometimes('broker: replicated batches could not be taken in');
      this.#options.onFailure(fetch.partition, error);
      this.#reopenLater(fetch);
    }
  }

  #truncateOutOfRange(fetch: Fetch, push: PartitionPush): void {
    const plan = fetch.follower.planOutOfRange(push);
    // What the leader knows of producers is true at its start only.
    const isAtStart = plan !== null && plan.isFull && plan.offset === push.logStartOffset;
    this.#truncate(fetch, plan, isAtStart ? push.producers : null);
  }

  #truncate(fetch: Fetch, plan: Truncation | null, producers: Uint8Array | null = null): void {
    if (plan === null) return this.#reopenLater(fetch);
    if (!this.#options.mayTruncate(fetch.partition, plan)) return;
    fetch.follower.truncate(plan, producers);
    fetch.partition.onTruncated();
    this.#options.onTruncated(fetch.partition, plan);
    if (fetch.truncations > 0) sometimes('broker: logs match only after several truncations');
    if (++fetch.truncations > maxTruncationsInARow) this.#reopenLater(fetch);
    else this.#open(fetch);
  }

  #onData(fetch: Fetch, push: PartitionPush): void {
    const log = fetch.partition.log;
    if (log === null) return;
    const durableBefore = log.durableOffset;
    for (const batches of push.batches) this.#options.append(fetch.partition, batches);
    const highWatermarkBefore = fetch.follower.highWatermark;
    fetch.follower.onAppended(push.highWatermark);
    fetch.partition.onLeaderEnd(push.logEndOffset);
    fetch.partition.onLeaderDelivery(push.delivery);
    const start = Math.min(push.logStartOffset, fetch.follower.highWatermark);
    // Told to the leader once it is on the disk: whoever deleted records there waits for it.
    if (start > log.durableStartOffset) log.advanceLogStartOffset(start, fetch.follower.highWatermark);
    fetch.retryMs = firstRetryMs;
    if (log.durableOffset !== durableBefore) this.onDurable(fetch.partition);
    // Consumers may wait here, too (KIP-392).
    if (fetch.follower.highWatermark !== highWatermarkBefore) fetch.partition.notifyHighWatermark();
    if (push.batches.length > 0) this.#maybePause(fetch, sizeOf(push.batches));
  }

  /** A leader sends as fast as this replica takes: to be slower, it closes the fetch for a while. */
  #maybePause(fetch: Fetch, bytes: number): void {
    const { partition, follower } = fetch;
    const pauseMs = this.#options.pauseAfter({ partition, follower, bytes });
    if (pauseMs <= 0 || fetch.isPaused) return;
    sometimes('broker: replica that catches up takes no more for a while');
    fetch.isPaused = true;
    this.#close(fetch.handle);
    this.#openAfter(fetch, pauseMs);
  }

  #openAfter(fetch: Fetch, pauseMs: number): void {
    const { partition, follower } = fetch;
    this.#setTimer(fetch, Math.min(pauseMs, maxThrottledMs), () => {
      const leftMs = this.#options.pauseAfter({ partition, follower, bytes: 0 });
      if (leftMs > 0) this.#openAfter(fetch, leftMs);
      else this.#open(fetch);
    });
  }

  /**
   * While many logs wait for the disk, each sync would send a message of its own with one position: they are sent together.
   * Whatever is flushed meanwhile takes them along.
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
      // One that is yet to be opened tells its position then.
      if (!this.#isOpen(fetch)) continue;
      const { fetchOffset, durableOffset, logStartOffset } = fetch.follower.position();
      positions.push(withDueOffset({ handle: fetch.handle, fetchOffset, durableOffset, logStartOffset }, fetch));
    }
    if (positions.length === 0 && open.length === 0 && this.#closes.length === 0) return;
    this.#transport.write({ open, positions, close: this.#closes });
    this.#closes = [];
  }

  /** A leader that has begun to lead thousands of partitions is asked for some of them at a time. */
  #takeOpens(): OpenFetchMessage[] {
    const opens: OpenFetchMessage[] = [];
    for (const fetch of this.#opens) {
      if (opens.length === maxOpensInMessage) {
        this.#scheduleFlush();
        break;
      }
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
  const dueOffset = partition.storedDueOffset;
  return dueOffset > 0 ? { ...position, dueOffset } : position;
}

function sizeOf(batches: readonly Uint8Array[]): number {
  let bytes = 0;
  for (const batch of batches) bytes += batch.length;
  return bytes;
}
