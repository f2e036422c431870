/**
 * Notices when this process did not run, from the gaps between the ticks of a repeating timer. A process must not hold that time
 * against its peers, whose messages it could not read.
 */
import type { Clock } from '@jackdaw/base';

/** A timer that is less late than this is ordinary on a busy event loop. */
const minPauseMs = 250;

export class PauseWatch {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  #lastRunMs: number | null = null;
  /** The pauses of the last minute. */
  #pauses: { readonly durationMs: number; readonly endMs: number }[] = [];

  constructor(clock: Clock, intervalMs: number) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
  }

  /** Returns the length of the pause that this tick ends, or 0. */
  tick(): number {
    const endMs = this.#clock.monotonicMs();
    const durationMs = this.#currentPauseMs(endMs);
    this.#lastRunMs = endMs;
    if (durationMs > 0) this.#pauses = [...this.#pauses.filter((pause) => pause.endMs > endMs - 60_000), { durationMs, endMs }];
    return durationMs;
  }

  /** Returns the longest pause that ended after a recent monotonic time, even if the timer has not fired since. */
  longestSince(sinceMs: number): number {
    let longestMs = this.#currentPauseMs(this.#clock.monotonicMs());
    for (const { durationMs, endMs } of this.#pauses) if (endMs > sinceMs) longestMs = Math.max(longestMs, durationMs);
    return longestMs;
  }

  #currentPauseMs(nowMs: number): number {
    const lateMs = nowMs - (this.#lastRunMs ?? nowMs) - this.#intervalMs;
    return lateMs >= minPauseMs ? lateMs : 0;
  }
}
