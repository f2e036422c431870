/**
 * Bounds the memory of the pending records in all schedule and retry partitions that a broker leads.
 *
 * Only produce requests are rejected: records that are already in a log are counted but always loaded. The last part of the limit
 * is reserved for users who hold little.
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

const reserveShare = 1 / 16;
const measureIntervalMs = 100;

export class ScheduleBudget {
  readonly #options: ScheduleBudgetOptions;
  readonly #bytesByUser = new Map<string, number>();
  #unmeasured: ScheduledBatch[] = [];
  #usedBytes = 0;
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
    const freeBytes = maxBytes - this.#usedBytes - bytes;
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

  #measure(): void {
    const { clock, sizes } = this.#options;
    if (clock.monotonicMs() - this.#measuredMs < measureIntervalMs) return;
    this.#measuredMs = clock.monotonicMs();
    this.#usedBytes = 0;
    this.#bytesByUser.clear();
    this.#unmeasured = this.#unmeasured.filter(({ isMeasured }) => !isMeasured());
    for (const { writer, bytes } of this.#unmeasured) this.#add(writer, bytes);
    for (const [writer, bytes] of sizes()) this.#add(writer, bytes);
  }

  #add(writer: Writer, bytes: number): void {
    const user = userOf(writer);
    this.#usedBytes += bytes;
    this.#bytesByUser.set(user, (this.#bytesByUser.get(user) ?? 0) + bytes);
  }
}

function userOf({ principal, host }: Writer): string {
  return principal === 'User:ANONYMOUS' ? host : principal;
}
