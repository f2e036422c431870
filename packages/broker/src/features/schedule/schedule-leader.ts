/**
 * Runs one schedule partition for as long as this broker leads it in one epoch. It replays the log up to the high watermark,
 * and starts the deliveries that are due.
 */
import { Backoff, Slices, type Offset, type Timer } from '@jackdaw/base';
import { ErrorCode, isError } from '@jackdaw/protocol';
import { SchedulePartition, type ScheduledQueue, type Work, type Writer } from '@jackdaw/schedule';
import type { AppendProgress } from '../../core/append/append-result.ts';
import { whenCommitted } from '../../core/coordinators/state-log.ts';
import type { DeletionLimit, RequestedDeletion } from '../host/broker-feature.ts';
import type { LeaderTask } from '../host/leader-tasks.ts';
import { sleep } from '../../runtime/time/sleep.ts';
import { BinaryIds } from './binary-ids.ts';
import { DeliveryRounds, type RouteBackoff } from './delivery-rounds.ts';
import { findQueue } from './delivery-targets.ts';
import { alignLogStart } from './log-start.ts';
import { RepeatWriter } from './repeat-writer.ts';
import type { LoadingPartition, ScheduleMemory } from './schedule-memory.ts';
import type { ScheduleLeaderOptions } from './scheduling-broker.ts';
import { WaitingRecords } from './waiting-records.ts';
import { WriteFence } from './write-fence.ts';

/** The values are null until the partition is loaded. */
export interface ScheduleStats {
  readonly waitingRecords: number | null;
  /** The time since the oldest undelivered record became due. */
  readonly lateMs: number | null;
}

const limits = { recordsPerSecond: 10_000, recordsPerRound: 500 };
/** The bytes replayed in one step. Replaying a megabyte of records with ids would block the event loop for more than 20 ms. */
const maxReadBytes = 256 << 10;
/** The maximum number of concurrent delivery rounds. */
const maxRunning = 32;
const countCheckMs = 10;
const idLookupTimeoutMs = 1_000;
const restoreCheckMs = 100;
const errorBackoffMs = 1_000;
/** The longest sleep while records are pending, because timers do not react to wall-clock changes. */
const maxWaitMs = 1_000;
/** The longest backoff between attempts to load a partition that did not fit, and the interval of its warning. */
const maxLoadBackoffMs = 60_000;

export class ScheduleLeader implements LeaderTask {
  /** Lets operators list and alter the pending records. */
  readonly waiting: WaitingRecords;
  readonly fence: WriteFence;
  readonly #options: ScheduleLeaderOptions;
  readonly #memory: ScheduleMemory;
  #state = this.#newState();
  readonly #rounds: DeliveryRounds;
  readonly #repeats: RepeatWriter;
  readonly #binaryIds: BinaryIds;
  #position: Offset;
  /** False until the log has been replayed up to the high watermark. Nothing is delivered before that. */
  #isLoaded = false;
  #loading: LoadingPartition = { bytes: 0, writer: null };
  readonly #loadBackoff = new Backoff(maxWaitMs, maxLoadBackoffMs);
  #unloadedReason: string | null = null;
  /** The error that keeps the leader from replaying the log, or null. */
  #replayError: string | null = null;
  /** Looked up again in each iteration of the main loop. */
  #queue: ScheduledQueue | null = null;
  #running = 0;
  #isOver = false;
  /** Wakes the main loop while it is sleeping. */
  #wake: (() => void) | null = null;
  /** True if `#wakeUp` was called during the loop's current iteration. */
  #isWoken = false;
  #nextUpkeepMs: number;

  constructor(options: ScheduleLeaderOptions, memory: ScheduleMemory) {
    this.#options = options;
    this.#memory = memory;
    const { replica, broker } = options;
    this.fence = new WriteFence(broker.clock);
    this.#rounds = new DeliveryRounds(options, (offset) => this.#state.hasFreedId(offset));
    this.#repeats = new RepeatWriter({
      ...options,
      state: () => this.#state,
      isOver: () => this.#isOver,
      onIdle: () => this.#wakeUp(),
    });
    this.#binaryIds = new BinaryIds(options);
    const { leader } = options;
    const isKnown = (): boolean => leader.isHighWatermarkReady && this.#position >= leader.highWatermark;
    const loadProblem = (): string | null => this.#unloadedReason ?? this.#replayError;
    this.waiting = new WaitingRecords({ ...options, state: () => this.#state, repeats: this.#repeats, isKnown, loadProblem });
    this.#position = replica.bounds.logStartOffset;
    this.#nextUpkeepMs = broker.clock.monotonicMs() + this.#upkeepIntervalMs;
    void this.#run();
  }

  get stats(): ScheduleStats {
    if (!this.#isLoaded) return { waitingRecords: null, lateMs: null };
    const lateMs = this.#options.broker.clock.wallMs() - this.#state.earliestDueMs;
    return { waitingRecords: this.#state.waiting, lateMs: Math.max(0, lateMs) };
  }

  /** The topics to which pending records go, or null while the partition is loading. */
  get targets(): Iterable<string> | null {
    return this.#isLoaded ? this.#state.targets() : null;
  }

  /** Explains why the partition is waiting for memory, or is null if it is not. */
  get unloadedReason(): string | null {
    return this.#unloadedReason;
  }

  sizes(): Iterable<readonly [writer: Writer, bytes: number]> {
    return this.#state.sizes();
  }

  /** Whether this leader has replayed a produced batch, or never will because the append failed or the leader has stopped. */
  hasRead({ lastOffset, errorCode }: AppendProgress): boolean {
    return this.#isOver || (lastOffset >= 0 ? this.#position > lastOffset : errorCode !== ErrorCode.NONE);
  }

  /** Keeps DeleteRecords from removing a pending record or the control batches that describe it. */
  async limitDeletion({ offset, isExplicit, deadlineMs }: RequestedDeletion): Promise<DeletionLimit> {
    const errorCode = await this.waiting.untilKnown(deadlineMs);
    if (errorCode !== ErrorCode.NONE) return { kind: 'rejected', errorCode };
    const needed = this.#firstNeeded();
    if (isExplicit && offset > needed) return { kind: 'rejected', errorCode: ErrorCode.POLICY_VIOLATION };
    return await alignLogStart(this.#options, this.#state, Math.min(offset, needed));
  }

  /** Counts the undelivered records. If the partition is fenced, the count includes every record that it has accepted. */
  async countUndelivered(deadlineMs: number): Promise<{ errorCode: ErrorCode; pendingRecords: number }> {
    if (await this.#untilLogEnd(deadlineMs)) return { errorCode: ErrorCode.NONE, pendingRecords: this.#state.undelivered };
    return { errorCode: this.#isOver ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.REQUEST_TIMED_OUT, pendingRecords: 0 };
  }

  /** Returns those of the `deliver-id`s that undelivered records have, or null if the leader has not replayed its log in time. */
  async findPendingIds(ids: readonly string[]): Promise<string[] | null> {
    const deadlineMs = this.#options.broker.clock.monotonicMs() + idLookupTimeoutMs;
    if ((await this.waiting.untilKnown(deadlineMs)) !== ErrorCode.NONE) return null;
    if (!ids.some((id) => this.#state.isPending(id))) return [];
    // The end of the log may hold a cancellation or a completed delivery.
    if (!(await this.#untilLogEnd(deadlineMs))) return null;
    return ids.filter((id) => this.#state.isPending(id));
  }

  /** Whether a pending or repeating record has this `deliver-id`. Returns null while the leader loads the partition. */
  hasRecordWith(id: string): boolean | null {
    if (!this.#isLoaded || !this.#options.leader.isHighWatermarkReady) return null;
    return this.#state.isPending(id) || this.#state.repeating.get(id) !== undefined;
  }

  /** Waits until the leader has replayed everything that is in its log now. Resolves to false if it gives up. */
  async #untilLogEnd(deadlineMs: number): Promise<boolean> {
    const { replica, leader, broker } = this.#options;
    let endOffset: Offset | null = null;
    while (!this.#isOver && broker.clock.monotonicMs() < deadlineMs) {
      if (!this.fence.isFenced || this.fence.isDrained) endOffset ??= replica.bounds.logEndOffset;
      const isCurrent = this.#isLoaded && leader.isHighWatermarkReady && endOffset !== null && this.#position >= endOffset;
      if (isCurrent) return true;
      await sleep(broker.timers, countCheckMs);
    }
    return false;
  }

  onHighWatermark(): void {
    this.#wakeUp();
  }

  abort(): void {
    if (!this.#isOver) this.#warnIfDisabled();
    this.#isOver = true;
    this.#wakeUp();
  }

  /**
   * Warns if scheduling was disabled for the topic while records were pending. Such a config change is normally rejected, but the
   * broker that checks it may fail before it can undo the change (`schedule-disabling.ts`).
   */
  #warnIfDisabled(): void {
    const { replica, broker } = this.#options;
    const { topicName, topicId, name } = replica;
    const count = this.#state.undelivered;
    if (count === 0 || !broker.image().topicsById.has(topicId) || broker.topicConfigs.scheduledOf(topicName) !== null) return;
    const message =
      `scheduling was disabled with ${count} pending ${count === 1 ? 'record' : 'records'} in ${name}. Enable it again before ` +
      'retention deletes them';
    broker.onUndeliverable(topicName, message);
  }

  #newState(): SchedulePartition {
    const onUnscheduled = (firstOffset: Offset, count: number): void => {
      const { replica, broker } = this.#options;
      const message =
        `the records at offsets ${firstOffset} to ${firstOffset + count - 1} of ${replica.name} will not be delivered: ` +
        'they were written while scheduling was disabled, or their control batch is deleted or damaged. Produce them again';
      broker.onUndeliverable(replica.topicName, message);
    };
    const hasDeadLetterTopic = (): boolean => {
      const { replica, broker } = this.#options;
      return broker.topicConfigs.scheduledOf(replica.topicName)?.deadLetterTopic !== '';
    };
    return new SchedulePartition({ ...limits, onUnscheduled, hasDeadLetterTopic, queue: () => this.#queue });
  }

  applyRetentionNow(): void {
    this.#nextUpkeepMs = 0;
    this.#wakeUp();
  }

  #wakeUp(): void {
    this.#isWoken = true;
    this.#wake?.();
  }

  /** The same retention check interval as for other topics, capped because a timer cannot exceed 24 days. */
  get #upkeepIntervalMs(): number {
    return Math.min(this.#options.broker.view.number('log.retention.check.interval.ms'), 86_400_000);
  }

  async #run(): Promise<void> {
    const { replica, leader, broker } = this.#options;
    // Wait until all of the previous leader's decisions are committed and can be read.
    await whenCommitted(replica, leader);
    while (!this.#isOver) {
      this.#isWoken = false;
      try {
        this.#queue = findQueue(this.#options);
        await this.#catchUp();
        if (this.#isOver) break;
        this.#isLoaded = true;
        this.#unloadedReason = null;
        this.#replayError = null;
        // An interrupted restore is repeated from the start, so it must not have delivered anything.
        if (broker.topicConfigs.of(replica.topicName).isRestoreIncomplete) {
          await sleep(broker.timers, restoreCheckMs);
          continue;
        }
        this.#begin();
        if (broker.clock.monotonicMs() >= this.#nextUpkeepMs) await this.#deleteDelivered();
        if (!this.#isWoken) await this.#waitUntilDue();
      } catch (error) {
        broker.onError(replica.topicName, error);
        if (this.#position < leader.highWatermark) this.#replayError = messageOf(error);
        await sleep(broker.timers, errorBackoffMs);
      }
    }
  }

  async #catchUp(): Promise<void> {
    const { replica, leader, broker } = this.#options;
    const slices = new Slices('schedules', broker);
    while (!this.#isOver && this.#position < leader.highWatermark) {
      const fetchOffset = this.#position;
      const read = await replica.reader.read(leader, {
        fetchOffset,
        maxOffset: leader.highWatermark,
        maxBytes: maxReadBytes,
        minOneBatch: true,
      });
      if (this.#isOver) return;
      if (isError(read)) throw new Error(`failed to read ${replica.name} at offset ${fetchOffset}: error ${read}`);
      if (read.kind === 'corrupt') throw new Error(`${replica.name} is corrupt at offset ${read.baseOffset}`);
      if (read.kind === 'outOfRange') this.#position = Math.max(fetchOffset, replica.bounds.logStartOffset);
      else {
        const exactIds = await this.#binaryIds.read(read.chunks, fetchOffset);
        if (this.#isOver) return;
        this.#replay(read.chunks, fetchOffset, exactIds);
        this.#position = read.nextOffset;
      }
      if (this.#position === fetchOffset) return;
      const reason = this.#isLoaded ? null : this.#chargeLoaded();
      if (reason !== null) await this.#unloadUntilRoom(reason);
      if (slices.isOver) await new Promise<void>(slices.next);
    }
  }

  /** Returns null if the records replayed so far fit in memory, and otherwise the reason. */
  #chargeLoaded(): string | null {
    const beforeBytes = this.#loading.bytes;
    let [bytes, largestBytes] = [0, 0];
    let writer: Writer | null = null;
    for (const [each, size] of this.#state.sizes()) {
      bytes += size;
      if (size > largestBytes) [writer, largestBytes] = [each, size];
    }
    this.#loading = { bytes, writer };
    return this.#memory.tryLoad(bytes - beforeBytes, this.#loading);
  }

  /**
   * Drops the records replayed so far, and waits until there is enough memory to replay the partition from the start. If
   * half-loaded partitions kept their memory, they could block each other forever.
   */
  async #unloadUntilRoom(reason: string): Promise<void> {
    const { replica, broker } = this.#options;
    const needed = this.#loading;
    this.#state = this.#newState();
    this.#loading = { bytes: 0, writer: null };
    this.#position = replica.bounds.logStartOffset;
    this.#unloadedReason = `${replica.name} is not loaded: ${reason}`;
    const backoffMs = this.#loadBackoff.nextMs();
    for (let waitedMs = 0; !this.#isOver; waitedMs += maxWaitMs) {
      if (waitedMs >= backoffMs && this.#memory.hasRoomFor(needed)) break;
      if (waitedMs % maxLoadBackoffMs === 0) broker.onBlocked(replica.topicName, this.#unloadedReason);
      await sleep(broker.timers, maxWaitMs);
    }
  }

  #replay(chunks: readonly Uint8Array[], fetchOffset: Offset, exactIds: ReadonlyMap<Offset, string>): void {
    try {
      for (const chunk of chunks) this.#state.replay(chunk, fetchOffset, exactIds);
    } catch (error) {
      // The chunk was partly applied, and retrying would apply some records twice.
      this.abort();
      throw error;
    }
  }

  #begin(): void {
    const { broker } = this.#options;
    this.#repeats.start();
    while (this.#running < maxRunning) {
      const work = this.#state.next(broker.clock.wallMs());
      if (work === null) return;
      this.#running++;
      void this.#complete(work);
    }
  }

  async #complete(work: Work): Promise<void> {
    const { replica, broker } = this.#options;
    let backoff: RouteBackoff | null;
    try {
      backoff = await this.#rounds.advance(work);
    } catch (error) {
      broker.onError(replica.topicName, error);
      backoff = { delayMs: errorBackoffMs, stuckReason: messageOf(error) };
    }
    this.#running--;
    // After a failure, release the route for a retry. After a success, replaying the appended control record triggers its next
    // step.
    if (backoff !== null) {
      const notBeforeMs = broker.clock.wallMs() + backoff.delayMs;
      if (backoff.deadLetterProblem === undefined) this.#state.release(work.route, notBeforeMs, backoff.stuckReason);
      else this.#state.releaseDeadLetters(work.route, notBeforeMs, backoff.deadLetterProblem);
    }
    this.#wakeUp();
  }

  #waitUntilDue(): Promise<void> {
    const { clock, timers } = this.#options.broker;
    const upkeepMs = this.#nextUpkeepMs - clock.monotonicMs();
    const nowMs = clock.wallMs();
    // At the concurrency limit, the next round that finishes wakes the loop.
    const roundAtMs = this.#running < maxRunning ? this.#state.wakeAtMs(nowMs) : Infinity;
    const dueMs = Math.min(roundAtMs, this.#repeats.wakeAtMs) - nowMs;
    const waitMs = Math.min(dueMs, upkeepMs, dueMs === Infinity ? Infinity : maxWaitMs);
    return new Promise((resolve) => {
      const timer: Timer = timers.setTimer(Math.max(1, Math.ceil(waitMs)), () => this.#wake?.());
      this.#wake = () => {
        this.#wake = null;
        timer.cancel();
        resolve();
      };
    });
  }

  /**
   * Deletes delivered records that are past the topic's retention. The oldest pending record and everything after it are kept.
   * A repeating record is moved to the end of the log, so that the next call can delete it.
   */
  async #deleteDelivered(): Promise<void> {
    const { replica, leader, broker } = this.#options;
    this.#nextUpkeepMs = broker.clock.monotonicMs() + this.#upkeepIntervalMs;
    const { retentionMs } = broker.topicConfigs.of(replica.topicName);
    if (retentionMs < 0 || !broker.mayDeleteByAge()) return;
    const immovable = Math.min(this.#state.firstImmovable(), this.#position);
    const young = await replica.reader.offsetForTimestamp(leader, broker.retentionNowMs() - retentionMs, immovable);
    if (isError(young)) return;
    const expired = young?.offset ?? immovable;
    const start = await alignLogStart(this.#options, this.#state, Math.min(expired, this.#state.repeating.firstNeeded()));
    if (this.#isOver || start.kind === 'rejected') return;
    if (start.offset > replica.bounds.logStartOffset) replica.deleteBefore(leader, start.offset);
    this.#repeats.moveBefore(expired);
  }

  /** Returns the offset of the oldest record that is pending or has not been replayed yet. */
  #firstNeeded(): Offset {
    return Math.min(this.#state.firstNeeded(), this.#position);
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
