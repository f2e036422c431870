/**
 * Bounds the memory of the pending records in all schedule and retry partitions that a broker leads.
 *
 * Produce requests are rejected at the limit, the last part of which is reserved for users who hold little. Loading a partition
 * may exceed the limit slightly, so that what was accepted before a restart fits again in any order.
 */
import type { Clock } from '@jackdaw/base';
import type { Writer } from '@jackdaw/schedule';

export interface ScheduleBudgetOptions {
  readonly maxBytes: number;
  readonly clock: Clock;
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
  /** The writer with the largest part of it. */
  readonly writer: Writer | null;
}

const reserveShare = 1 / 16;
/** How far loading may exceed the limit. A small partition may go twice as far, so that large ones cannot keep it out. */
const loadingShare = 1 / 8;
const smallPartitionShare = 1 / 64;
/** A user with at most this share may go three times as far, so that another user's many partitions cannot keep it out. */
const smallUserShare = 1 / 16;
const measureIntervalMs = 100;

export class ScheduleBudget {
  readonly #options: ScheduleBudgetOptions;
  readonly #bytesByUser = new Map<string, number>();
  #unmeasured: ScheduledBatch[] = [];
  #usedBytes = 0;
  /** The memory of the records that the leaders hold, without batches that they have yet to read. */
  #loadedBytes = 0;
  /** What single users have loaded beyond the unreserved part of the limit. It does not use up the reserve of others. */
  #excessBytes = 0;
  #measuredMs = -Infinity;

  constructor(options: ScheduleBudgetOptions) {
    this.#options = options;
  }

  /** Charges the batch and returns null, or returns the reason to reject it. */
  tryAdd(batch: ScheduledBatch): string | null {
    const { writer, bytes } = batch;
    if (bytes === 0) return null;
    this.#measure();
    const { maxBytes } = this.#options;
    const ownBytes = this.#bytesByUser.get(userOf(writer)) ?? 0;
    const freeBytes = maxBytes - (this.#usedBytes - this.#excessBytes) - bytes;
    if (freeBytes < Math.min(maxBytes * reserveShare, ownBytes + bytes)) {
      return (
        `Scheduled records use ${Math.round(this.#usedBytes)} bytes of this broker's memory, ${Math.round(ownBytes)} of them ` +
        `for this user. The batch needs ${bytes} more, and the limit is ${maxBytes}, of which the last sixteenth is reserved ` +
        'for users with few records. Wait until records are delivered, cancel some, or raise jackdaw.schedule.max.bytes.'
      );
    }
    this.#unmeasured.push(batch);
    this.#add(writer, bytes);
    return null;
  }

  /**
   * Counts `addedBytes` that a loading partition has just read. Returns null, or the reason why the partition must release its
   * records and wait.
   */
  tryLoad(addedBytes: number, partition: LoadingPartition): string | null {
    const partitionBytes = partition.bytes;
    if (addedBytes <= 0) return null;
    this.#measure();
    this.#loadedBytes += addedBytes;
    // Other leaders may have read these batches since the last measurement.
    const unmeasuredBytes = this.#unmeasured.reduce((sum, { bytes }) => sum + bytes, 0);
    if (this.#loadedBytes + unmeasuredBytes <= this.#maxLoadedBytes(partition, 0)) return null;
    this.#measuredMs = -Infinity;
    this.#measure();
    if (this.#loadedBytes <= this.#maxLoadedBytes(partition, 0)) return null;
    this.#measuredMs = -Infinity;
    return (
      `its pending records need at least ${Math.round(partitionBytes)} bytes of memory, other partitions use ` +
      `${Math.round(this.#loadedBytes - partitionBytes)}, and the limit is ${this.#options.maxBytes}. It is loaded when there ` +
      'is room. Raise jackdaw.schedule.max.bytes, move leaders to other brokers, or delete unused schedule topics.'
    );
  }

  /** Whether a partition that has released its records could be loaded now. */
  hasRoomFor(partition: LoadingPartition): boolean {
    this.#measure();
    return this.#loadedBytes + partition.bytes <= this.#maxLoadedBytes(partition, partition.bytes);
  }

  /**
   * A partition that has released its records no longer counts toward its writer's total. Pass its size as `releasedBytes`, so
   * that the writer is judged by what it would hold after the load.
   */
  #maxLoadedBytes({ bytes, writer }: LoadingPartition, releasedBytes: number): number {
    const { maxBytes } = this.#options;
    const userBytes = releasedBytes + (writer === null ? 0 : (this.#bytesByUser.get(userOf(writer)) ?? 0));
    const isSmallUser = Math.max(bytes, userBytes) <= maxBytes * smallUserShare;
    return maxBytes * (1 + (isSmallUser ? 3 : bytes <= maxBytes * smallPartitionShare ? 2 : 1) * loadingShare);
  }

  #measure(): void {
    const { clock, sizes, maxBytes } = this.#options;
    if (clock.monotonicMs() - this.#measuredMs < measureIntervalMs) return;
    this.#measuredMs = clock.monotonicMs();
    this.#usedBytes = 0;
    this.#bytesByUser.clear();
    this.#unmeasured = this.#unmeasured.filter(({ isMeasured }) => !isMeasured());
    for (const [writer, bytes] of sizes()) this.#add(writer, bytes);
    this.#loadedBytes = this.#usedBytes;
    this.#excessBytes = 0;
    for (const bytes of this.#bytesByUser.values()) this.#excessBytes += Math.max(0, bytes - maxBytes * (1 - reserveShare));
    for (const { writer, bytes } of this.#unmeasured) this.#add(writer, bytes);
  }

  #add(writer: Writer, bytes: number): void {
    const user = userOf(writer);
    this.#usedBytes += bytes;
    this.#bytesByUser.set(user, (this.#bytesByUser.get(user) ?? 0) + bytes);
  }
}

export function userOf({ principal, host }: Writer): string {
  return principal === 'User:ANONYMOUS' ? host : principal;
}
