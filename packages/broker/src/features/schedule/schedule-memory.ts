/**
 * Measures the pending records of the schedule and retry partitions that a broker leads, for the `scheduledRecords` pool.
 *
 * New records must fit in the pool. Records that were accepted before a restart or a failover load even if the pool is full, as
 * long as the broker can hold them.
 */
import { Ledger, Quota, type Clock, type Limits, type Timer, type Timers } from '@jackdaw/base';
import type { Writer } from '@jackdaw/schedule';

export interface ScheduleMemoryOptions {
  readonly limits: Limits;
  /** The limit of the JavaScript heap, if it is known. */
  readonly heapBytes: number | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The estimated memory of the records that the leaders have read from their logs. */
  readonly sizes: () => Iterable<readonly [writer: Writer, bytes: number]>;
}

export interface ScheduledBatch {
  readonly writer: Writer;
  readonly bytes: number;
  /** True once `sizes` includes the batch, or never will. */
  readonly isMeasured: () => boolean;
}

export interface LoadingPartition {
  /** The memory of the records that have been read so far. */
  readonly bytes: number;
  /** The writer whose records take up the largest part of `bytes`. */
  readonly writer: Writer | null;
}

/**
 * The fraction of the broker's memory that records replayed from the log may fill. It exceeds the default pool size, so that two
 * brokers can take over the full pool of a third that has failed.
 */
const loadableMemoryShare = 1 / 3;
/** Replayed records may always fill this multiple of the pool's size, even if that exceeds `loadableMemoryShare`. */
const loadablePoolMultiple = 3 / 2;
const measureIntervalMs = 100;
/**
 * How often memory use is measured while no batches arrive, so that the memory of delivered records is released to other pools.
 */
const idleMeasureIntervalMs = 1_000;

export class ScheduleMemory {
  readonly #options: ScheduleMemoryOptions;
  readonly #accepted: Quota;
  /**
   * The limit for records replayed from the log. It counts the same usage as the pool for new records, but has a larger capacity.
   */
  readonly #loadable: Quota;
  #unmeasured: ScheduledBatch[] = [];
  #measuredMs = -Infinity;
  #timer: Timer | null = null;

  constructor(options: ScheduleMemoryOptions) {
    const { limits, heapBytes = Infinity } = options;
    const holdableBytes = Math.min(limits.memoryBytes, 2 * heapBytes) * loadableMemoryShare;
    const amount = (): number => Math.floor(Math.max(holdableBytes, limits.valueOf('scheduledRecords') * loadablePoolMultiple));
    this.#options = options;
    this.#accepted = new Quota(limits.ledgerOf('scheduledRecords'));
    this.#loadable = new Quota(new Ledger({ amount }));
  }

  /** Charges the batch and returns null, or returns the reason to reject it. */
  tryAdd(batch: ScheduledBatch): string | null {
    const { writer, bytes } = batch;
    if (bytes === 0) return null;
    this.#measureIfStale();
    if (!this.#accepted.allows(userOf(writer), bytes)) {
      const usage = this.#options.limits.explain('scheduledRecords');
      return `The batch needs ${bytes} bytes. Cancel records, or wait until some are delivered. ${usage}`;
    }
    this.#unmeasured.push(batch);
    this.#add(userOf(writer), bytes);
    return null;
  }

  /**
   * Counts `addedBytes` that a loading partition has just read. Returns null, or the reason why the partition must release its
   * records and wait.
   */
  tryLoad(addedBytes: number, partition: LoadingPartition): string | null {
    if (addedBytes <= 0 || partition.writer === null) return null;
    const { ledger } = this.#loadable;
    const user = userOf(partition.writer);
    this.#measureIfStale();
    this.#add(user, Math.ceil(addedBytes));
    if (ledger.free >= 0) return null;
    // The added bytes may be counted twice, if the last measurement included them. Measure again before rejecting the partition.
    this.#measure();
    if (ledger.free >= 0 || this.#loadable.roomFor(user) > 0) return null;
    this.#measuredMs = -Infinity;
    return (
      `its pending records need at least ${Math.round(partition.bytes)} bytes of memory, other partitions use ` +
      `${Math.round(ledger.used - partition.bytes)}, and the broker can hold ${ledger.capacity}. It is loaded when there is ` +
      'room. Add memory, move leaders to other brokers, delete unused schedule topics, or raise jackdaw.schedule.max.bytes.'
    );
  }

  /** Whether a partition that has released its records could be loaded now. */
  hasRoomFor({ bytes, writer }: LoadingPartition): boolean {
    this.#measureIfStale();
    return writer === null || this.#loadable.allows(userOf(writer), bytes);
  }

  close(): void {
    this.#timer?.cancel();
  }

  #measureIfStale(): void {
    if (this.#options.clock.monotonicMs() - this.#measuredMs >= measureIntervalMs) this.#measure();
  }

  #measure(): void {
    const { clock, sizes } = this.#options;
    this.#measuredMs = clock.monotonicMs();
    this.#unmeasured = this.#unmeasured.filter(({ isMeasured }) => !isMeasured());
    for (const [user, bytes] of [...this.#loadable.ledger.usedByOwner]) this.#add(user, -bytes);
    for (const [writer, bytes] of sizes()) this.#add(userOf(writer), Math.round(bytes));
    for (const { writer, bytes } of this.#unmeasured) this.#add(userOf(writer), bytes);
  }

  #add(user: string, bytes: number): void {
    this.#accepted.ledger.add(user, bytes);
    this.#loadable.ledger.add(user, bytes);
    if (bytes <= 0) return;
    this.#timer ??= this.#options.timers.setTimer(idleMeasureIntervalMs, () => {
      this.#timer = null;
      this.#measure();
    });
  }
}

export function userOf({ principal, host }: Writer): string {
  return principal === 'User:ANONYMOUS' ? host : principal;
}
