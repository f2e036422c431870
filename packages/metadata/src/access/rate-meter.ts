/**
 * Kafka's two rate limiters. Each measures recent usage and computes the throttle time that brings a client back within its
 * quota.
 */

export interface MeterWindows {
  /** The number of sample windows, including the current one (`quota.window.num`). */
  readonly count: number;
  readonly lengthMs: number;
}

/** An average rate over the recent windows (Kafka's `Rate`). A burst counts until its window expires. */
export class RateMeter {
  readonly #windows: MeterWindows;
  readonly #sums: Float64Array;
  /** The index of the current window, counted from the clock's origin. */
  #current = 0;
  #total = 0;

  constructor(windows: MeterWindows) {
    this.#windows = windows;
    this.#sums = new Float64Array(windows.count);
  }

  /** The sum over all windows. */
  total(nowMs: number): number {
    this.#advance(nowMs);
    return this.#total;
  }

  /** A negative value undoes an amount recorded in the same window. */
  record(value: number, nowMs: number): void {
    this.#advance(nowMs);
    const at = this.#current % this.#sums.length;
    this.#sums[at] = (this.#sums[at] as number) + value;
    this.#total += value;
  }

  perSecond(nowMs: number): number {
    this.#advance(nowMs);
    return (this.#total * 1_000) / this.#elapsedMs(nowMs);
  }

  /** The throttle time after which the average is back at the limit, or 0 if it is within the limit. */
  throttleTimeMs(limitPerSecond: number, nowMs: number): number {
    this.#advance(nowMs);
    return toThrottleTime((this.#total * 1_000) / limitPerSecond - this.#elapsedMs(nowMs));
  }

  /** The full windows plus the elapsed part of the current one. A new meter is treated as having been idle. */
  #elapsedMs(nowMs: number): number {
    const { count, lengthMs } = this.#windows;
    return Math.max(lengthMs, (count - 1) * lengthMs + (nowMs % lengthMs));
  }

  #advance(nowMs: number): void {
    const now = Math.floor(nowMs / this.#windows.lengthMs);
    if (now <= this.#current) return;
    const { length } = this.#sums;
    if (now - this.#current >= length) {
      this.#sums.fill(0);
      this.#total = 0;
    } else {
      for (let window = this.#current + 1; window <= now; window++) {
        this.#total -= this.#sums[window % length] as number;
        this.#sums[window % length] = 0;
      }
    }
    this.#current = now;
  }
}

/**
 * A token bucket that refills at the quota rate (KIP-599). A single large operation may overdraw it, after which the client is
 * throttled until the balance recovers. Its capacity is the quota for all sample windows together.
 */
export class TokenBucket {
  readonly #windows: MeterWindows;
  /** Null until first use, when the bucket starts full. */
  #tokens: number | null = null;
  #filledMs = 0;

  constructor(windows: MeterWindows) {
    this.#windows = windows;
  }

  spend(tokens: number, limitPerSecond: number, nowMs: number): void {
    this.#tokens = this.#fill(limitPerSecond, nowMs) - tokens;
  }

  /** The time until the balance is no longer negative, or 0 if tokens remain. */
  throttleTimeMs(limitPerSecond: number, nowMs: number): number {
    return toThrottleTime((-this.#fill(limitPerSecond, nowMs) / limitPerSecond) * 1_000);
  }

  #fill(limitPerSecond: number, nowMs: number): number {
    const { count, lengthMs } = this.#windows;
    // A quota may be infinite, which would make the refill NaN if no time has passed.
    const rate = Math.min(limitPerSecond, Number.MAX_SAFE_INTEGER);
    const capacity = (rate * count * lengthMs) / 1_000;
    const refill = (rate * (nowMs - this.#filledMs)) / 1_000;
    this.#tokens = this.#tokens === null ? capacity : Math.min(capacity, this.#tokens + refill);
    this.#filledMs = nowMs;
    return this.#tokens;
  }
}

/** A response carries the throttle time as an int32, which a tiny quota can exceed. */
function toThrottleTime(ms: number): number {
  return Math.min(Math.max(0, Math.round(ms)), 2 ** 31 - 1);
}
