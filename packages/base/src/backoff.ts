/**
 * Exponential backoff. Callers keep their own retry loops, because each rechecks different state after it has slept.
 */

/** Counts the retries of one operation, and doubles the delay with each. */
export class Backoff {
  readonly #initialMs: number;
  readonly #maxMs: number;
  #retries = 0;

  constructor(initialMs: number, maxMs: number) {
    this.#initialMs = initialMs;
    this.#maxMs = maxMs;
  }

  /** The number of calls to `nextMs` since the last reset. */
  get retries(): number {
    return this.#retries;
  }

  /** Counts a retry, and returns the delay before it. */
  nextMs(): number {
    return exponentialBackoffMs(this.#initialMs, this.#maxMs, this.#retries++);
  }

  reset(): void {
    this.#retries = 0;
  }
}

/** Keeps the factor finite, because an initial delay of 0 times infinity would be NaN. */
const maxDoublings = 64;

/** Returns the delay after `retries` earlier retries, for callers that keep the count themselves. */
export function exponentialBackoffMs(initialMs: number, maxMs: number, retries: number): number {
  return Math.min(initialMs * 2 ** Math.min(retries, maxDoublings), maxMs);
}
