/**
 * The clock used for retention. It follows the wall clock, but guards against jumps that would delete data (B19).
 *
 * Record timestamps are wall-clock times, so a clock that is set forward by mistake would expire records immediately and
 * irreversibly. A jump ahead of the monotonic clock is therefore ignored until it has persisted for hours. A backward jump only
 * makes records live longer.
 */

/** The wall clock may gain this much on the monotonic clock without counting as a jump. */
const toleranceMs = 60_000;
/** A jump that persists this long is accepted, on the assumption that the clock was corrected or the machine was suspended. */
export const jumpAcceptanceMs = 6 * 3_600_000;

export class RetentionClock {
  #trustedMs: number;
  #monotonicMs: number;
  /** The monotonic time at which the wall clock jumped ahead, or null if there is no jump. */
  #jumpedAtMs: number | null = null;

  /** Trusts the initial `wallMs`. Construct this early at startup, because earlier jumps cannot be detected. */
  constructor(wallMs: number, monotonicMs: number) {
    this.#trustedMs = wallMs;
    this.#monotonicMs = monotonicMs;
  }

  /** Returns the wall-clock time against which to compare record timestamps. */
  trust(wallMs: number, monotonicMs: number): number {
    const expectedMs = this.#trustedMs + monotonicMs - this.#monotonicMs;
    this.#monotonicMs = monotonicMs;
    this.#jumpedAtMs = wallMs > expectedMs + toleranceMs ? (this.#jumpedAtMs ?? monotonicMs) : null;
    const isTrusted = this.#jumpedAtMs === null || monotonicMs - this.#jumpedAtMs >= jumpAcceptanceMs;
    this.#trustedMs = isTrusted ? wallMs : expectedMs;
    return this.#trustedMs;
  }
}
