/**
 * One partition of a schedule topic, as long as this broker leads it in one epoch: reads its log up to the high watermark, and
 * starts what the state says is to be done.
 */
import { Slices, type Offset, type Timer } from '@jackdaw/base';
import { batchBaseOffset, batchRecordsCount } from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import { notesBefore, SchedulePartition, type Work, type Writer } from '@jackdaw/schedule';
import { whenCommitted } from '../coordinators/state-log.ts';
import type { Partition } from '../replica/partition.ts';
import { sleep } from '../time/sleep.ts';
import { DeliveryRounds } from './delivery-rounds.ts';
import type { SchedulingBroker } from './scheduling-broker.ts';
import { WaitingRecords } from './waiting-records.ts';

export interface LedScheduleOptions {
  readonly hosted: Partition;
  readonly leader: PartitionLeader;
  readonly broker: SchedulingBroker;
}

export interface ScheduleStats {
  readonly waitingRecords: number;
  /** Since the first record was due that is not delivered. */
  readonly lateMs: number;
}

const limits = { recordsPerSecond: 10_000, recordsPerRound: 500 };
/** Replayed in one step; of records with ids, a megabyte takes more than 20 ms. */
const maxReadBytes = 256 << 10;
/** Rounds at the same time. */
const maxRunning = 32;
/** A transactional batch is appended only after its coordinator has verified the transaction. */
const maxAppendDelayMs = 30_000;
const afterErrorMs = 1_000;
/** While records wait: timers do not notice that the wall clock is set. */
const maxWaitMs = 1_000;

export class LedSchedule {
  /** For operators. */
  readonly waiting: WaitingRecords;
  readonly #options: LedScheduleOptions;
  readonly #state = new SchedulePartition(limits);
  readonly #rounds: DeliveryRounds;
  #position: Offset;
  #running = 0;
  #isClosed = false;
  /** Of whoever waits for something to do. */
  #wake: (() => void) | null = null;
  /** Since the loop last began to look. */
  #isWoken = false;
  #nextUpkeepMs: number;

  constructor(options: LedScheduleOptions) {
    this.#options = options;
    const { hosted, broker } = options;
    this.#rounds = new DeliveryRounds(options);
    const { leader } = options;
    const isKnown = (): boolean => leader.isHighWatermarkReady && this.#position >= leader.highWatermark;
    this.waiting = new WaitingRecords({ ...options, state: this.#state, isKnown });
    this.#position = hosted.log?.logStartOffset ?? 0;
    this.#nextUpkeepMs = broker.clock.monotonicMs() + this.#upkeepIntervalMs;
    void this.#run();
  }

  get stats(): ScheduleStats {
    const lateMs = this.#options.broker.clock.wallMs() - this.#state.earliestDueMs;
    return { waitingRecords: this.#state.waiting, lateMs: Math.max(0, lateMs) };
  }

  sizes(): Iterable<readonly [writer: Writer, bytes: number]> {
    return this.#state.sizes();
  }

  /** Returns a check for whether this leader has read the next batch that is appended, or never will. */
  watchNextAppend(): () => boolean {
    const { hosted, broker } = this.#options;
    const offset = hosted.log?.logEndOffset ?? 0;
    const deadlineMs = broker.clock.monotonicMs() + maxAppendDelayMs;
    const hasFailed = (): boolean => hosted.log?.logEndOffset === offset && broker.clock.monotonicMs() > deadlineMs;
    return () => this.#isOver || this.#position > offset || hasFailed();
  }

  wake(): void {
    this.#isWoken = true;
    this.#wake?.();
  }

  close(): void {
    this.#isClosed = true;
    this.wake();
  }

  get #isOver(): boolean {
    const { hosted, leader } = this.#options;
    return this.#isClosed || hosted.leader !== leader;
  }

  /** As that of other topics; a timer takes no more than 24 days. */
  get #upkeepIntervalMs(): number {
    return Math.min(this.#options.broker.view.number('log.retention.check.interval.ms'), 86_400_000);
  }

  async #run(): Promise<void> {
    const { hosted, leader, broker } = this.#options;
    // What the leader before this one has decided on must be known first.
    await whenCommitted(hosted, leader);
    while (!this.#isOver) {
      this.#isWoken = false;
      try {
        await this.#catchUp();
        if (this.#isOver) break;
        this.#begin();
        if (broker.clock.monotonicMs() >= this.#nextUpkeepMs) await this.#deleteDelivered();
        if (!this.#isWoken) await this.#untilSomethingIsDue();
      } catch (error) {
        broker.onError(hosted.topicName, error);
        await sleep(broker.timers, afterErrorMs);
      }
    }
  }

  async #catchUp(): Promise<void> {
    const { hosted, leader, broker } = this.#options;
    const slices = new Slices('schedules', broker);
    while (!this.#isOver && this.#position < leader.highWatermark) {
      const fetchOffset = this.#position;
      const read = await hosted.read(leader, (log) => {
        return log.read({ fetchOffset, maxOffset: leader.highWatermark, maxBytes: maxReadBytes, minOneBatch: true });
      });
      if (this.#isOver) return;
      if (typeof read === 'number') throw new Error(`${hosted.name} cannot be read at offset ${fetchOffset}: error ${read}`);
      if (read.kind === 'corrupt') throw new Error(`${hosted.name} is damaged at offset ${read.baseOffset}`);
      if (read.kind === 'outOfRange') this.#position = Math.max(fetchOffset, hosted.log?.logStartOffset ?? 0);
      else {
        this.#replay(read.chunks, fetchOffset);
        this.#position = read.nextOffset;
      }
      if (this.#position === fetchOffset) return;
      if (slices.isOver) await new Promise<void>(slices.next);
    }
  }

  #replay(chunks: readonly Uint8Array[], fetchOffset: Offset): void {
    try {
      for (const chunk of chunks) this.#state.replay(chunk, fetchOffset);
    } catch (error) {
      // Half of it is known now: nothing may be known twice.
      this.close();
      throw error;
    }
  }

  #begin(): void {
    const { broker } = this.#options;
    while (this.#running < maxRunning) {
      const work = this.#state.next(broker.clock.wallMs());
      if (work === null) return;
      this.#running++;
      void this.#complete(work);
    }
  }

  async #complete(work: Work): Promise<void> {
    const { hosted, broker } = this.#options;
    let pauseMs: number | null = afterErrorMs;
    try {
      pauseMs = await this.#rounds.advance(work);
    } catch (error) {
      broker.onError(hosted.topicName, error);
    }
    this.#running--;
    // Else a note in the log says how it goes on.
    if (pauseMs !== null) this.#state.release(work.route, broker.clock.wallMs() + pauseMs);
    this.wake();
  }

  #untilSomethingIsDue(): Promise<void> {
    const { clock, timers } = this.#options.broker;
    const upkeepMs = this.#nextUpkeepMs - clock.monotonicMs();
    const nowMs = clock.wallMs();
    // With so many at work, the first that ends says when to go on.
    const dueMs = this.#running < maxRunning ? this.#state.wakeAtMs(nowMs) - nowMs : Infinity;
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

  /** What is delivered goes when it is older than the topic's retention; what waits stays, and all that was written after it. */
  async #deleteDelivered(): Promise<void> {
    const { hosted, leader, broker } = this.#options;
    this.#nextUpkeepMs = broker.clock.monotonicMs() + this.#upkeepIntervalMs;
    const { retentionMs } = broker.topicConfigs.of(hosted.topicName);
    if (retentionMs < 0) return;
    const needed = Math.min(this.#state.firstNeeded(), this.#position);
    const start = await this.#startOfBatch(needed);
    const before = broker.clock.wallMs() - retentionMs;
    const young = await hosted.read(leader, async (log) => ({ found: await log.offsetForTimestamp(before, start) }));
    if (this.#isOver || typeof young === 'number') return;
    const offset = young.found?.offset ?? start;
    if (offset > (hosted.log?.logStartOffset ?? 0)) hosted.deleteBefore(leader, await this.#startOfBatch(offset));
  }

  /** Where the notes about the batch begin in which the record is. */
  async #startOfBatch(offset: Offset): Promise<Offset> {
    const { hosted, leader } = this.#options;
    const read = await hosted.read(leader, (log) => {
      return log.read({ fetchOffset: offset, maxOffset: leader.highWatermark, maxBytes: 1, minOneBatch: true });
    });
    const [first] = typeof read === 'object' && read.kind === 'data' ? read.chunks : [];
    if (first === undefined) return offset;
    return Math.max(0, batchBaseOffset(first, 0) - notesBefore(batchRecordsCount(first, 0)));
  }
}
