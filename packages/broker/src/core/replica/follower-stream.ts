/**
 * The leader's side of one replication stream. It pushes new batches for the partitions that one follower broker fetches.
 *
 * A fetch opens with the follower's position, and gets an immediate response if the logs diverge. After that, each append marks
 * the fetch dirty, and in the next event-loop turn all dirty fetches' new batches are sent in as few messages as the limits
 * allow. Unacknowledged bytes are bounded per stream, so a slow follower uses memory only up to its window. Data older than the
 * tail cache is read from disk asynchronously, and the role is rechecked after each such read. Writes yield to a
 * fetch that falls behind although its window has room (`send-debt.ts`).
 *
 * Producers do not wait for followers that are catching up after a crash or for a reassignment, yet those could use up the
 * whole window, the leader's disk and the follower's fsyncs. They are therefore served last, share a smaller window, and are
 * throttled by an operator's limit or when they affect producers (`paced-throttle.ts`).
 */
import { assert, buggify, Slices, sometimes } from '@jackdaw/base';
import { ErrorCode, isError } from '@jackdaw/protocol';
import type { Clock, NodeId, Offset, Scheduler, Timer } from '@jackdaw/base';
import { encodeArrivalMarks, maxOrdinaryBatchBytes, StorageError, type ArrivalMark, type ReadResult } from '@jackdaw/log';
import type { DeliveryEnds, FollowerProgress, PartitionLeader } from '@jackdaw/replication';
import type { ElectionMessage, FollowerMessage, OpenFetchMessage, PositionMessage } from '../../runtime/rpc/messages.ts';
import type { Partition, PartitionListener } from './partition.ts';
import type { PartitionPush } from '../../runtime/rpc/push-codec.ts';
import type { PacedThrottle } from './paced-throttle.ts';
import type { RecopyCheck } from './recopy-check.ts';
import { SendDebt } from './send-debt.ts';

/** The maximum unacknowledged bytes in flight to one follower. */
export const streamWindowBytes = 16 * 1024 * 1024;
/** The part of the window that catching-up partitions may use, including reads in progress. It fits a few reads. */
export const catchUpWindowBytes = 4 * 1024 * 1024;
/** How long an offset update that a client is waiting for may wait to be piggybacked on data. */
const urgentBoundsDelayMs = 5;
/**
 * How long a high watermark update may wait to be piggybacked on data if no client reads from the follower. Sent on their own,
 * such updates would be a third of all messages.
 */
const lazyBoundsDelayMs = 50;
/** How often throttled partitions are rechecked, in case the limit was raised or removed. */
const maxThrottledMs = 500;

export interface StreamWriter {
  /** Returns false to signal backpressure. `onDrain` is called when writing may resume. */
  write(push: PartitionPush[]): boolean;
  close(error: Error | null): void;
}

export interface FollowerStreamOptions {
  readonly clusterId: string;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** The size of one read (`replica.fetch.max.bytes`). A larger first batch is sent whole. */
  readonly readBytes: number;
  /** The size at which a push is sent (`replica.fetch.response.max.bytes`). */
  readonly pushBytes: number;
  /** Whether consumers may be sent to followers (KIP-392), where they wait for the high watermark. */
  readonly hasFollowerReads: boolean;
  readonly writer: StreamWriter;
  readonly find: (topicId: string, partition: number) => Partition | undefined;
  /** Called when an out-of-sync follower reports progress, so the ISR may need to expand. */
  readonly onPosition: (partition: Partition, leader: PartitionLeader) => void;
  /** Called for each message with positions, which shows that the follower is receiving this broker's records. */
  readonly onResponse: () => void;
  /** Called when the follower has seen another broker elected to lead the partition. */
  readonly onElection: (partition: Partition, followerId: NodeId, election: ElectionMessage) => void;
  readonly onBytesSent: (partition: Partition, bytes: number, to: NodeId) => void;
  readonly throttle: Pick<PacedThrottle, 'allowedBytes' | 'pauseMs' | 'record'>;
  readonly recopyCheck: Pick<RecopyCheck, 'onOpened' | 'onPosition' | 'mustRecopy'>;
}

interface Fetch {
  readonly handle: number;
  readonly partition: Partition;
  readonly leader: PartitionLeader;
  readonly listener: PartitionListener;
  readonly progress: FollowerProgress | undefined;
  /** Null until the first append, so that idle partitions need no memory for it. */
  debt: SendDebt | null;
  nextOffset: Offset;
  /** The unacknowledged pushes in order, each with its end offset and size. */
  inFlight: { endOffset: Offset; bytes: number; isCatchUp: boolean }[];
  sentHighWatermark: Offset;
  sentLogStartOffset: number;
  sentDelivery: DeliveryEnds | null;
  sentArrivalMarks: readonly ArrivalMark[] | null;
  isReading: boolean;
  /** The size of the batch at `nextOffset` if it is known to be large, and otherwise 0. */
  largeBatchBytes: number;
  isClosed: boolean;
}

export class FollowerStream {
  readonly #options: FollowerStreamOptions;
  readonly #fetches = new Map<number, Fetch>();
  /** The follower's open requests that have not been processed yet, by handle. */
  readonly #opens = new Map<number, OpenFetchMessage>();
  #isOpening = false;
  #dirty = new Set<Fetch>();
  /** The dirty fetches that no producer is waiting for, least recently read first. */
  readonly #behind = new Set<Fetch>();
  /** The fetches that are waiting for the throttle. */
  #throttled = new Set<Fetch>();
  #throttleTimer: Timer | undefined;
  #boundsDirty = new Set<Fetch>();
  #ready: PartitionPush[] = [];
  #readyBytes = 0;
  #unacknowledgedBytes = 0;
  /** The bytes being read, or sent and unacknowledged, for catching-up fetches. */
  #catchUpBytes = 0;
  #isFlushScheduled = false;
  #boundsTimer: { readonly timer: Timer; readonly delayMs: number } | undefined;
  #isWritable = true;
  #isClosed = false;
  #brokerId = -1;
  #brokerEpoch = -1;

  constructor(options: FollowerStreamOptions) {
    this.#options = options;
  }

  get brokerId(): number {
    return this.#brokerId;
  }

  onMessage(message: FollowerMessage): void {
    if (this.#isClosed) return;
    if (message.hello !== undefined && message.hello !== null) {
      if (message.hello.clusterId !== this.#options.clusterId) {
        this.close(new Error(`cluster id ${message.hello.clusterId} does not match ${this.#options.clusterId}`));
        return;
      }
      this.#brokerId = message.hello.brokerId;
      this.#brokerEpoch = message.hello.brokerEpoch;
    }
    for (const election of message.elections ?? []) {
      const partition = this.#options.find(election.topicId, election.partition);
      if (partition !== undefined) this.#options.onElection(partition, this.#brokerId, election);
    }
    for (const handle of message.close ?? []) {
      this.#opens.delete(handle);
      this.#closeFetch(this.#fetches.get(handle));
    }
    for (const open of message.open ?? []) this.#opens.set(open.handle, open);
    for (const position of message.positions ?? []) this.#onPosition(position);
    if ((message.positions?.length ?? 0) > 0) this.#options.onResponse();
    if (this.#opens.size > 0 && !this.#isOpening) void this.#openAll();
    // Most messages only acknowledge, and leave nothing to send.
    if (this.#dirty.size + this.#behind.size + this.#ready.length > 0) this.#scheduleFlush();
  }

  /** Processes the open requests in time slices, because a newly started follower sends thousands. */
  async #openAll(): Promise<void> {
    this.#isOpening = true;
    const slices = new Slices('fetches of a follower', this.#options, { isUrgent: true });
    for (const handle of this.#opens.keys()) {
      if (slices.isOver) await new Promise<void>(slices.next);
      // While yielding, the request may have been closed or updated with a newer position.
      if (this.#isClosed) return;
      const newest = this.#opens.get(handle);
      this.#opens.delete(handle);
      if (newest === undefined) continue;
      this.#open(newest);
      this.#scheduleFlush();
    }
    this.#isOpening = false;
  }

  onDrain(): void {
    this.#isWritable = true;
    this.#flush();
    this.#sendBounds();
  }

  close(error: Error | null): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#cancelBoundsTimer();
    this.#throttleTimer?.cancel();
    void this.#unlistenAll();
    this.#opens.clear();
    this.#dirty.clear();
    this.#behind.clear();
    this.#throttled.clear();
    this.#boundsDirty.clear();
    this.#ready = [];
    this.#options.writer.close(error);
  }

  /** Removes the partition listeners in time slices. Any events that they still receive are ignored. */
  async #unlistenAll(): Promise<void> {
    const slices = new Slices('end of a follower', this.#options, { isUrgent: true });
    for (const fetch of this.#fetches.values()) {
      if (slices.isOver) await new Promise<void>(slices.next);
      detach(fetch);
    }
    this.#fetches.clear();
  }

  #open(open: OpenFetchMessage): void {
    const partition = this.#options.find(open.topicId, open.partition);
    const leader = partition?.leader;
    if (partition === undefined) {
      sometimes('broker: follower fetches an unknown partition');
      return this.#sendError(open.handle, ErrorCode.UNKNOWN_TOPIC_ID);
    }
    if (leader === null || leader === undefined || partition.log === null) {
      sometimes('broker: follower fetches from a broker that is not the leader yet');
      return this.#sendError(open.handle, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
    const result = leader.checkFetchStart({
      brokerId: this.#brokerId,
      currentLeaderEpoch: open.leaderEpoch,
      fetchOffset: open.fetchOffset,
      lastFetchedEpoch: open.lastFetchedEpoch,
    });
    if (result.kind === 'error' && result.error === ErrorCode.OFFSET_OUT_OF_RANGE) {
      void this.#sendOutOfRange(open.handle, partition);
      return;
    }
    if (result.kind === 'error') return this.#sendError(open.handle, result.error, partition);
    if (result.kind === 'diverging') {
      this.#queue(pushOf(open.handle, partition, { diverging: result.epochEnd }), 0);
      return;
    }
    if (startsTooLate(partition, leader, this.#brokerId, open)) {
      void this.#sendOutOfRange(open.handle, partition);
      return;
    }
    if (partition.gapGuard?.admit(this.#brokerId, open.fetchOffset, partition.desired.state) === false)
      return this.#sendError(open.handle, ErrorCode.REPLICA_NOT_AVAILABLE);
    this.#accept(open, partition, leader);
  }

  /** Sends the error with the producer state at the log start, which the follower cannot rebuild from the log (C1). */
  async #sendOutOfRange(handle: number, partition: Partition, error: ErrorCode = ErrorCode.OFFSET_OUT_OF_RANGE): Promise<void> {
    const { leader, log } = partition;
    if (leader === null || log === null) return this.#sendError(handle, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    try {
      const { offset, snapshot } = await log.producersAtStart();
      if (partition.leader !== leader) this.#sendError(handle, ErrorCode.NOT_LEADER_OR_FOLLOWER);
      else {
        // If the log start has advanced meanwhile, the follower's next fetch is simply out of range again.
        const push = pushOf(handle, partition, { error });
        this.#queue({ ...push, logStartOffset: offset, producers: snapshot }, snapshot?.length ?? 0);
      }
    } catch (cause) {
      if (!(cause instanceof StorageError)) throw cause;
      this.#sendError(handle, ErrorCode.KAFKA_STORAGE_ERROR, partition);
    }
    this.#scheduleFlush();
  }

  #accept(open: OpenFetchMessage, partition: Partition, leader: PartitionLeader): void {
    const fetch: Fetch = {
      handle: open.handle,
      partition,
      leader,
      listener: {
        onAppended: (_, sizeBytes) => this.#onAppended(fetch, sizeBytes),
        onHighWatermark: () => this.#markBounds(fetch, this.#highWatermarkDelayMs(partition)),
        onLogStart: () => this.#markBounds(fetch, urgentBoundsDelayMs),
        onRoleChanged: () => this.#onRoleChanged(fetch),
      },
      progress: leader.follower(this.#brokerId),
      debt: null,
      nextOffset: open.fetchOffset,
      inFlight: [],
      sentHighWatermark: -1,
      sentLogStartOffset: -1,
      sentDelivery: null,
      sentArrivalMarks: null,
      isReading: false,
      largeBatchBytes: 0,
      isClosed: false,
    };
    this.#closeFetch(this.#fetches.get(open.handle));
    this.#fetches.set(open.handle, fetch);
    partition.listen(fetch.listener);
    if (fetch.progress !== undefined) fetch.progress.openFetches++;
    this.#options.recopyCheck.onOpened(fetch, this.#brokerId, open);
    this.#report(fetch, open);
    this.#markDirty(fetch);
    this.#markBounds(fetch, urgentBoundsDelayMs);
  }

  #onPosition(position: PositionMessage): void {
    const open = this.#opens.get(position.handle);
    if (open !== undefined) this.#opens.set(position.handle, { ...open, ...position });
    const fetch = this.#fetches.get(position.handle);
    if (fetch === undefined) return;
    while (fetch.inFlight.length > 0 && (fetch.inFlight[0]?.endOffset ?? 0) <= position.fetchOffset) {
      this.#settle(fetch.inFlight.shift());
    }
    this.#report(fetch, position);
    if (fetch.nextOffset < fetch.leader.highWatermark || fetch.partition.log?.logEndOffset !== fetch.nextOffset) {
      this.#markDirty(fetch);
    }
  }

  #report(fetch: Fetch, position: Omit<PositionMessage, 'handle'>): void {
    if (fetch.partition.leader !== fetch.leader) return;
    const { fetchOffset, durableOffset, logStartOffset, dueOffset = 0 } = position;
    fetch.leader.onFollowerPosition(
      this.#brokerId,
      {
        brokerEpoch: this.#brokerEpoch,
        fetchOffset,
        durableOffset: Math.min(durableOffset, fetchOffset),
        logStartOffset,
        dueOffset,
      },
      this.#options.clock.monotonicMs(),
    );
    this.#options.recopyCheck.onPosition(fetch, this.#brokerId, durableOffset);
    fetch.partition.startCheck?.onPosition(fetch.leader, this.#brokerId, logStartOffset);
    if (!fetch.leader.committedIsr.has(this.#brokerId)) this.#options.onPosition(fetch.partition, fetch.leader);
  }

  #onRoleChanged(fetch: Fetch): void {
    if (this.#isClosed || fetch.isClosed || fetch.partition.leader === fetch.leader) return;
    sometimes('broker: follower learns that its leader has resigned');
    this.#closeFetch(fetch);
    this.#sendError(fetch.handle, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    this.#scheduleFlush();
  }

  #closeFetch(fetch: Fetch | undefined): void {
    if (fetch === undefined || fetch.isClosed) return;
    assert(this.#fetches.get(fetch.handle) === fetch, 'a handle has one open fetch', fetch.handle);
    detach(fetch);
    this.#fetches.delete(fetch.handle);
    this.#dirty.delete(fetch);
    this.#behind.delete(fetch);
    this.#throttled.delete(fetch);
    this.#boundsDirty.delete(fetch);
    for (const sent of fetch.inFlight) this.#settle(sent);
    fetch.inFlight = [];
    // This freed window space that other fetches may be waiting for.
    if (this.#dirty.size > 0 || this.#behind.size > 0) this.#scheduleFlush();
  }

  /** Releases a push's bytes from the window. */
  #settle(sent: Fetch['inFlight'][number] | undefined): void {
    if (sent === undefined) return;
    this.#release(sent.bytes, sent.isCatchUp ? sent.bytes : 0);
  }

  #release(windowBytes: number, catchUpBytes: number): void {
    this.#unacknowledgedBytes -= windowBytes;
    this.#catchUpBytes -= catchUpBytes;
    assert(this.#unacknowledgedBytes >= 0, 'bytes leave the window once', this.#unacknowledgedBytes);
    assert(this.#catchUpBytes >= 0, 'bytes leave the catch-up window once', this.#catchUpBytes);
  }

  #onAppended(fetch: Fetch, sizeBytes: number): void {
    const { scheduler, readBytes } = this.#options;
    const isReady = !this.#isClosed && this.#isWritable && this.#unacknowledgedBytes < streamWindowBytes;
    if (isReady && fetch.leader.maximalIsr.has(this.#brokerId)) {
      fetch.debt ??= new SendDebt(fetch.partition, scheduler, readBytes);
      fetch.debt.onAppended(sizeBytes);
    } else fetch.debt?.cancel();
    this.#markDirty(fetch);
  }

  #markDirty(fetch: Fetch): void {
    if (this.#isClosed) return;
    if (this.#isFollowingClosely(fetch)) this.#dirty.add(fetch);
    else if (!this.#throttled.has(fetch)) this.#behind.add(fetch);
    this.#scheduleFlush();
  }

  #isFollowingClosely({ leader }: Fetch): boolean {
    return leader.isFollowingClosely(this.#brokerId, this.#options.clock.monotonicMs());
  }

  /**
   * Returns how long a high watermark update may wait to be piggybacked on data. It is urgent if consumers read from followers,
   * or if the topic has a delivery delay, whose consumers wait until the followers have stored the due offset.
   */
  #highWatermarkDelayMs({ visibility }: Partition): number {
    return this.#options.hasFollowerReads || visibility.ends !== null ? urgentBoundsDelayMs : lazyBoundsDelayMs;
  }

  #markBounds(fetch: Fetch, delayMs: number): void {
    if (this.#isClosed) return;
    this.#boundsDirty.add(fetch);
    if (this.#boundsTimer !== undefined && this.#boundsTimer.delayMs <= delayMs) return;
    this.#cancelBoundsTimer();
    const timer = this.#options.scheduler.setTimer(delayMs, () => {
      this.#boundsTimer = undefined;
      this.#sendBounds();
    });
    this.#boundsTimer = { timer, delayMs };
  }

  #cancelBoundsTimer(): void {
    this.#boundsTimer?.timer.cancel();
    this.#boundsTimer = undefined;
  }

  /** Sends the offset updates that were not piggybacked on data. Under backpressure, they wait for the drain. */
  #sendBounds(): void {
    if (!this.#isWritable) return;
    for (const waiting of this.#boundsDirty) if (haveBoundsMoved(waiting)) this.#queueData(waiting, [], 0);
    this.#boundsDirty.clear();
    this.#send();
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled || this.#isClosed) return;
    this.#isFlushScheduled = true;
    this.#options.scheduler.defer(() => {
      this.#isFlushScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    const dirty = this.#dirty;
    this.#dirty = new Set();
    for (const fetch of dirty) {
      // If the window is full, the next acknowledgement or drain triggers another flush.
      if (this.#hasRoom()) this.#read(fetch, { maxBytes: this.#options.readBytes, isCatchUp: false });
      else {
        fetch.debt?.cancel();
        this.#dirty.add(fetch);
      }
    }
    this.#catchUp();
    this.#send();
  }

  #hasRoom(): boolean {
    const windowBytes = buggify('broker: small window of a replication stream') ? 1 : streamWindowBytes;
    const hasRoom = this.#unacknowledgedBytes < windowBytes && this.#isWritable;
    if (!hasRoom) sometimes('broker: replication stream has no room');
    return hasRoom;
  }

  /** Serves the catching-up fetches round-robin, within their window and the throttle. */
  #catchUp(): void {
    const { throttle, readBytes } = this.#options;
    for (const fetch of this.#behind) {
      if (this.#catchUpBytes >= catchUpWindowBytes || !this.#hasRoom()) return;
      this.#behind.delete(fetch);
      const allowedBytes = throttle.allowedBytes(fetch.partition);
      if (allowedBytes <= 0) this.#throttleFetch(fetch);
      else this.#read(fetch, { maxBytes: Math.min(readBytes, Math.ceil(allowedBytes)), isCatchUp: true });
    }
  }

  #throttleFetch(fetch: Fetch): void {
    sometimes('broker: replica that catches up waits for its limit');
    this.#throttled.add(fetch);
    const throttleMs = Math.min(maxThrottledMs, this.#options.throttle.pauseMs());
    this.#throttleTimer ??= this.#options.scheduler.setTimer(throttleMs, () => {
      this.#throttleTimer = undefined;
      const throttled = this.#throttled;
      this.#throttled = new Set();
      for (const one of throttled) this.#markDirty(one);
    });
  }

  /** Queues the next batches of one fetch. A disk read continues asynchronously when it completes. */
  #read(fetch: Fetch, { maxBytes, isCatchUp }: { maxBytes: number; isCatchUp: boolean }): void {
    const log = fetch.partition.log;
    if (fetch.isReading || fetch.isClosed || log === null || fetch.nextOffset >= log.logEndOffset) return;
    const { largeBatchBytes, nextOffset: fetchOffset } = fetch;
    fetch.largeBatchBytes = 0;
    const result = fetch.partition.reader.read(fetch.leader, {
      fetchOffset,
      maxOffset: log.logEndOffset,
      maxBytes: buggify('broker: one batch in a push') ? 1 : maxBytes,
      minOneBatch: true,
      // Read a large batch only after its size has been reserved in the stream's window. Otherwise every partition could read one
      // at once.
      maxFirstBatchBytes: largeBatchBytes > 0 ? undefined : maxOrdinaryBatchBytes,
    });
    if (!(result instanceof Promise)) {
      this.#onRead(fetch, result, isCatchUp);
      return;
    }
    fetch.isReading = true;
    const reservedBytes = isCatchUp ? maxBytes : 0;
    this.#catchUpBytes += reservedBytes;
    this.#unacknowledgedBytes += largeBatchBytes;
    const onDone = (): void => {
      assert(fetch.isReading, 'a fetch has one read at a time');
      assert(fetch.nextOffset === fetchOffset, 'a read continues where the previous push ended (A21)', fetchOffset);
      fetch.isReading = false;
      this.#release(largeBatchBytes, reservedBytes);
      // This freed window space that other fetches may be waiting for.
      if (this.#behind.size > 0 || largeBatchBytes > 0) this.#scheduleFlush();
    };
    result.then(
      (read) => {
        onDone();
        if (fetch.isClosed || this.#isClosed || fetch.partition.leader !== fetch.leader) {
          sometimes('broker: read for a follower came after the end of its fetch');
          return;
        }
        this.#onRead(fetch, read, isCatchUp);
        this.#send();
      },
      () => {
        onDone();
        this.#fail(fetch, ErrorCode.KAFKA_STORAGE_ERROR);
        this.#send();
      },
    );
  }

  #onRead(fetch: Fetch, result: ReadResult | ErrorCode, isCatchUp: boolean): void {
    if (isError(result)) return this.#fail(fetch, result);
    if (result.kind === 'outOfRange') {
      this.#closeFetch(fetch);
      void this.#sendOutOfRange(fetch.handle, fetch.partition);
      return;
    }
    if (result.kind === 'corrupt') {
      sometimes('broker: damaged batch found for a follower');
      return this.#fail(fetch, ErrorCode.KAFKA_STORAGE_ERROR);
    }
    if (result.unreadBatchBytes !== undefined) {
      fetch.largeBatchBytes = result.unreadBatchBytes;
      return this.#markDirty(fetch);
    }
    if (result.sizeBytes === 0) return;
    if (this.#options.recopyCheck.mustRecopy(fetch, this.#brokerId, fetch.nextOffset, result.chunks)) {
      sometimes('broker: follower has missed an expired tombstone or marker');
      this.#closeFetch(fetch);
      void this.#sendOutOfRange(fetch.handle, fetch.partition, ErrorCode.POSITION_OUT_OF_RANGE);
      return;
    }
    assert(fetch.partition.leader === fetch.leader, 'records are pushed only in the leader epoch of their fetch (A7)');
    assert(!fetch.isClosed, 'a closed fetch takes no bytes of the window, which nothing would release');
    fetch.nextOffset = result.nextOffset;
    fetch.inFlight.push({ endOffset: result.nextOffset, bytes: result.sizeBytes, isCatchUp });
    this.#unacknowledgedBytes += result.sizeBytes;
    if (isCatchUp) this.#catchUpBytes += result.sizeBytes;
    this.#options.throttle.record(fetch.partition, result.sizeBytes, !isCatchUp);
    this.#options.onBytesSent(fetch.partition, result.sizeBytes, this.#brokerId);
    this.#queueData(fetch, result.chunks, result.sizeBytes);
    if (fetch.nextOffset >= fetch.partition.bounds.logEndOffset) return fetch.debt?.cancel();
    fetch.debt?.onSent(result.sizeBytes);
    this.#markDirty(fetch);
  }

  #fail(fetch: Fetch, error: ErrorCode): void {
    if (fetch.isClosed) return;
    this.#closeFetch(fetch);
    this.#sendError(fetch.handle, error, fetch.partition);
  }

  #sendError(handle: number, error: ErrorCode, partition?: Partition): void {
    this.#queue(pushOf(handle, partition, { error }), 0);
  }

  #queueData(fetch: Fetch, batches: readonly Uint8Array[], bytes: number): void {
    fetch.sentHighWatermark = fetch.partition.highWatermark;
    fetch.sentLogStartOffset = fetch.partition.log?.logStartOffset ?? 0;
    fetch.sentDelivery = fetch.partition.visibility.ends;
    this.#boundsDirty.delete(fetch);
    if (this.#boundsDirty.size === 0) this.#cancelBoundsTimer();
    const arrivalTimes = takeArrivalTimes(fetch);
    this.#queue(pushOf(fetch.handle, fetch.partition, { batches, arrivalTimes }), bytes + (arrivalTimes?.length ?? 0));
  }

  #queue(push: PartitionPush, bytes: number): void {
    this.#ready.push(push);
    this.#readyBytes += bytes;
    if (this.#readyBytes >= this.#options.pushBytes) this.#send();
  }

  #send(): void {
    if (this.#isClosed || this.#ready.length === 0) return;
    const ready = this.#ready;
    this.#ready = [];
    this.#readyBytes = 0;
    if (!this.#options.writer.write(ready)) this.#isWritable = false;
  }
}

function detach(fetch: Fetch): void {
  if (!fetch.isClosed) fetch.progress?.onFetchClosed();
  fetch.isClosed = true;
  fetch.debt?.cancel();
  fetch.partition.unlisten(fetch.listener);
}

/** Returns the log's arrival marks if the follower has not had this version of them, and notes that it now has. */
function takeArrivalTimes(fetch: Fetch): Uint8Array | null {
  const marks = fetch.partition.log?.arrivalMarks;
  if (marks === undefined || marks.length === 0 || marks === fetch.sentArrivalMarks) return null;
  fetch.sentArrivalMarks = marks;
  return encodeArrivalMarks(marks);
}

type PushContent = Partial<Pick<PartitionPush, 'error' | 'diverging' | 'batches' | 'arrivalTimes'>>;

/** Builds a push from the partition's current offsets and the given content. */
function pushOf(handle: number, partition: Partition | undefined, content: PushContent): PartitionPush {
  return {
    handle,
    error: content.error ?? ErrorCode.NONE,
    highWatermark: partition?.highWatermark ?? 0,
    logStartOffset: partition?.log?.logStartOffset ?? 0,
    logEndOffset: partition?.log?.logEndOffset ?? 0,
    diverging: content.diverging ?? null,
    batches: content.batches ?? [],
    producers: null,
    delivery: partition?.visibility.ends ?? null,
    arrivalTimes: content.arrivalTimes ?? null,
  };
}

/**
 * Whether an empty follower of a tiered partition must start over at the leader's local log start offset.
 *
 * An empty log has no leader epoch to prove that the records which the follower has dropped match the leader's. After an unclean
 * election, the leader may have different records there that are not in the object store yet. Those would be lost if the follower
 * were elected (H1). A replica in the ISR or the ELR has not missed such an election.
 */
function startsTooLate(partition: Partition, leader: PartitionLeader, id: NodeId, open: OpenFetchMessage): boolean {
  const { remote, bounds, desired } = partition;
  if (remote === null || open.lastFetchedEpoch >= 0 || open.fetchOffset <= bounds.localLogStartOffset) return false;
  return !leader.maximalIsr.has(id) && !desired.state.isr.includes(id) && desired.elr?.includes(id) !== true;
}

/** Whether the log start offset, high watermark or delivery offsets have changed since the last push. */
function haveBoundsMoved({ partition, sentHighWatermark, sentLogStartOffset, sentDelivery }: Fetch): boolean {
  const delivery = partition.visibility.ends;
  if (delivery?.dueOffset !== sentDelivery?.dueOffset || delivery?.visibleOffset !== sentDelivery?.visibleOffset) return true;
  return partition.highWatermark > sentHighWatermark || (partition.log?.logStartOffset ?? 0) > sentLogStartOffset;
}
