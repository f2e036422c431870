/**
 * Rate-limits log lines that clients can trigger, so that a client that tries a new name each time cannot fill the disk.
 *
 * The first line after a suppressed run reports how many lines were dropped.
 */
import type { Clock } from '@jackdaw/base';

export class LogRateLimiter {
  readonly #clock: Clock;
  readonly #linesPerSecond: number;
  #secondBeganMs = Number.NEGATIVE_INFINITY;
  #lines = 0;
  #leftOut = 0;

  constructor(clock: Clock, linesPerSecond: number) {
    this.#clock = clock;
    this.#linesPerSecond = linesPerSecond;
  }

  /** Returns false if the line must be suppressed. The caller then decides whether to count it as dropped. */
  hasRoom(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#secondBeganMs >= 1_000) {
      this.#secondBeganMs = nowMs;
      this.#lines = 0;
    }
    return this.#lines++ < this.#linesPerSecond;
  }

  countSuppressed(): void {
    this.#leftOut++;
  }

  /** Returns the dropped-line count as a field for the next line, and resets it. */
  takeSuppressedCount(): { readonly leftOut?: number } {
    const leftOut = this.#leftOut;
    this.#leftOut = 0;
    return leftOut === 0 ? {} : { leftOut };
  }
}
