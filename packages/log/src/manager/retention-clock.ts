/**
 * The clock used for retention. It follows the wall clock, but guards against jumps that would delete data (B19).
 *
 * Record timestamps are wall-clock times, so a clock that is set forward by mistake would expire records immediately and
 * irreversibly. A jump ahead of the monotonic clock is therefore ignored until it has persisted for hours. A backward jump only
 * makes records live longer.
 *
 * A clock that was already wrong at startup shows only in a comparison with the other nodes. If it is ahead of their median, the
 * median is used for as long as that lasts. If it is behind, the median replaces it in the stored times from which ages count.
 */

/** The wall clock may gain this much on the monotonic clock, or on the nodes' median, and still be trusted. */
const toleranceMs = 60_000;
/** A jump that persists this long is accepted, on the assumption that the clock was corrected or the machine was suspended. */
export const jumpAcceptanceMs = 6 * 3_600_000;

export class RetentionClock {
  #trustedMs: number;
  #monotonicMs: number;
  /** The monotonic time at which the wall clock jumped ahead, or null if there is no jump. */
  #jumpedAtMs: number | null = null;
  /** The nodes' median wall-clock time minus the monotonic time, or null if there is nothing to compare with. */
  #medianOffsetMs: number | null = null;
  #isComparisonPending = false;

  /** Trusts the initial `wallMs`. Construct this early at startup, because earlier jumps cannot be detected. */
  constructor(wallMs: number, monotonicMs: number) {
    this.#trustedMs = wallMs;
    this.#monotonicMs = monotonicMs;
  }

  /** Whether the clock has yet to be compared with the other nodes'. Nothing may be deleted by age until then. */
  get isComparisonPending(): boolean {
    return this.#isComparisonPending;
  }

  expectComparison(): void {
    this.#isComparisonPending = true;
  }

  /** Takes the nodes' median wall-clock time minus this process's monotonic time, or null if this node is alone. */
  onComparison(medianOffsetMs: number | null): void {
    this.#medianOffsetMs = medianOffsetMs;
    this.#isComparisonPending = false;
  }

  /** Returns the time to store as the start of an age. A time that is too early would expire once the clock is corrected. */
  stamp(wallMs: number, monotonicMs: number): number {
    const medianMs = monotonicMs + (this.#medianOffsetMs ?? -Infinity);
    return wallMs <= medianMs - toleranceMs ? Math.floor(medianMs) : wallMs;
  }

  /** Returns the wall-clock time against which to compare record timestamps. */
  trust(wallMs: number, monotonicMs: number): number {
    const expectedMs = this.#trustedMs + monotonicMs - this.#monotonicMs;
    this.#monotonicMs = monotonicMs;
    this.#jumpedAtMs = wallMs > expectedMs + toleranceMs ? (this.#jumpedAtMs ?? monotonicMs) : null;
    const isTrusted = this.#jumpedAtMs === null || monotonicMs - this.#jumpedAtMs >= jumpAcceptanceMs;
    this.#trustedMs = isTrusted ? wallMs : expectedMs;
    const medianMs = monotonicMs + (this.#medianOffsetMs ?? Infinity);
    return this.#trustedMs >= medianMs + toleranceMs ? Math.floor(medianMs) : this.#trustedMs;
  }
}
