/**
 * Throttles a mirror's fetches. Fetched bytes become a debt that is paid off at the current rate, so a rate change takes effect
 * immediately.
 */
import type { Clock } from '@jackdaw/base';

export class ReadLimit {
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

  /** How long to wait before the next fetch. */
  get delayMs(): number {
    const limit = this.#pay();
    return limit === null ? 0 : Math.ceil((this.#owedBytes / limit) * 1_000);
  }

  onRead(bytes: number): void {
    this.#pay();
    this.#owedBytes += bytes;
  }

  #pay(): number | null {
    const limit = this.#bytesPerSecond();
    const nowMs = this.#clock.monotonicMs();
    this.#owedBytes = limit === null ? 0 : Math.max(0, this.#owedBytes - ((nowMs - this.#paidMs) / 1_000) * limit);
    this.#paidMs = nowMs;
    return limit;
  }
}
