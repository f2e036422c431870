/**
 * A token bucket that keeps the average rate of transfers below a limit. Transferred bytes become a debt that is paid off at the
 * current rate, so a change of the limit takes effect immediately.
 */
import type { Clock } from './clock.ts';

export class RatePacer {
  readonly #clock: Clock;
  readonly #bytesPerSecond: () => number | null;
  #owedBytes = 0;
  #paidMs: number;

  /** `bytesPerSecond` returns null if there is no limit. */
  constructor(clock: Clock, bytesPerSecond: () => number | null) {
    this.#clock = clock;
    this.#bytesPerSecond = bytesPerSecond;
    this.#paidMs = clock.monotonicMs();
  }

  /** The time until the whole debt is paid off. A caller that waits this long before each transfer has no burst. */
  get delayMs(): number {
    const limit = this.#pay();
    return limit === null ? 0 : Math.ceil((this.#owedBytes / limit) * 1_000);
  }

  /** Counts a transfer that has already happened. */
  record(bytes: number): void {
    this.#pay();
    this.#owedBytes += bytes;
  }

  /** Counts a transfer and returns true, unless it has to wait. A burst of one second's bytes is allowed. */
  tryStart(bytes: number): boolean {
    const limit = this.#pay();
    if (limit !== null && this.#owedBytes >= limit) return false;
    this.#owedBytes += bytes;
    return true;
  }

  /** Pays for the time since the last call, and returns the current limit. */
  #pay(): number | null {
    const limit = this.#bytesPerSecond();
    const nowMs = this.#clock.monotonicMs();
    this.#owedBytes = limit === null ? 0 : Math.max(0, this.#owedBytes - ((nowMs - this.#paidMs) / 1_000) * limit);
    this.#paidMs = nowMs;
    return limit;
  }
}
