/** The token bucket that limits a schedule partition's deliveries. Its burst size is 100 ms of records, or one round. */

export interface DeliveryLimits {
  /** The maximum delivery rate, which smooths out records that become due at the same time. */
  readonly recordsPerSecond: number;
  readonly recordsPerRound: number;
}

export class DeliveryRate {
  readonly #limits: DeliveryLimits;
  #tokens = 0;
  #refilledMs = -Infinity;

  constructor(limits: DeliveryLimits) {
    this.#limits = limits;
  }

  /** The time from the last refill until one record may be delivered. */
  get delayMs(): number {
    return ((1 - this.#tokens) * 1_000) / this.#limits.recordsPerSecond;
  }

  /** Refills the bucket, and returns how many records may be delivered now. */
  allowedAt(nowMs: number): number {
    const { recordsPerSecond, recordsPerRound } = this.#limits;
    const burst = Math.max(recordsPerRound, recordsPerSecond / 10);
    // If the clock was set back, the bucket gains nothing.
    const gained = this.#refilledMs === -Infinity ? burst : (Math.max(0, nowMs - this.#refilledMs) * recordsPerSecond) / 1_000;
    this.#tokens = Math.min(burst, this.#tokens + gained);
    this.#refilledMs = nowMs;
    return Math.floor(this.#tokens);
  }

  take(records: number): void {
    this.#tokens -= records;
  }
}
