/**
 * Keeps the average rate of transfers below a limit that may change at any time. A transfer may start once enough time has passed
 * for the bytes of the earlier ones.
 */
import type { Clock } from '@jackdaw/base';

export class RatePacer {
  readonly #clock: Clock;
  readonly #bytesPerSecond: () => number;
  #unpaidBytes = 0;
  #updatedMs: number;

  constructor(clock: Clock, bytesPerSecond: () => number) {
    this.#clock = clock;
    this.#bytesPerSecond = bytesPerSecond;
    this.#updatedMs = clock.monotonicMs();
  }

  /** Counts a transfer and returns true, unless it has to wait. A burst of one second's bytes is allowed. */
  tryStart(bytes: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    const rate = this.#bytesPerSecond();
    this.#unpaidBytes = Math.max(0, this.#unpaidBytes - ((nowMs - this.#updatedMs) / 1_000) * rate);
    this.#updatedMs = nowMs;
    if (this.#unpaidBytes >= rate) return false;
    this.#unpaidBytes += bytes;
    return true;
  }
}
