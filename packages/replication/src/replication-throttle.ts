/**
 * The operator-configured replication throttle of one broker, for either inbound or outbound traffic (KIP-73).
 *
 * As in Kafka, all traffic of the throttled partitions counts, but only out-of-sync replicas are delayed, because delaying an
 * in-sync one would drop it from the ISR. Kafka limits the average over eleven seconds, which produces large bursts. This is a
 * token bucket with a burst of one second.
 */

/** The default burst size, as a duration at the configured rate. It also caps the debt that in-sync traffic can cause. */
const usualBurstMs = 1_000;
/** The number of one-second samples in the rate metric, like Kafka's `replication.quota.window.num`. */
const meterSeconds = 11;

export class ReplicationThrottle {
  readonly #bytesPerSecond: () => number;
  readonly #burstMs: number;
  /** The tokens in the bucket, in bytes. Negative after more was sent than the limit allows. */
  #allowance: number;
  #refilledMs: number;
  /** A ring buffer with the bytes sent in each recent second. */
  readonly #meter: { second: number; bytes: number }[];

  /** `bytesPerSecond` returns the current limit, or infinity if there is none. */
  constructor(bytesPerSecond: () => number, nowMs: number, burstMs = usualBurstMs) {
    this.#bytesPerSecond = bytesPerSecond;
    this.#burstMs = burstMs;
    this.#allowance = this.#burstBytes(bytesPerSecond());
    this.#refilledMs = nowMs;
    this.#meter = Array.from({ length: meterSeconds }, () => ({ second: -1, bytes: 0 }));
  }

  /** Returns how many bytes may be sent to an out-of-sync replica now. If it is 0 or less, the replica must wait. */
  allowedBytes(nowMs: number): number {
    const rate = this.#bytesPerSecond();
    const burst = this.#burstBytes(rate);
    if (burst === Number.POSITIVE_INFINITY) return burst;
    const earned = (rate * Math.max(0, nowMs - this.#refilledMs)) / 1_000;
    this.#refilledMs = nowMs;
    // If there was no limit until now, start with a full bucket.
    const before = Number.isFinite(this.#allowance) ? this.#allowance : burst;
    this.#allowance = Math.min(burst, before + earned);
    return this.#allowance;
  }

  /** Returns how long an out-of-sync replica must wait, or 0 if it may proceed. */
  throttleTimeMs(nowMs: number): number {
    const allowed = this.allowedBytes(nowMs);
    if (allowed > 0) return 0;
    return Math.ceil(((1 - allowed) * 1_000) / this.#bytesPerSecond());
  }

  /** Records bytes that were sent. Traffic to in-sync replicas can overdraw the bucket by at most one burst. */
  record(bytes: number, { nowMs, isInSync }: { readonly nowMs: number; readonly isInSync: boolean }): void {
    this.#count(bytes, nowMs);
    const before = this.allowedBytes(nowMs);
    if (before === Number.POSITIVE_INFINITY) this.#allowance = before;
    else if (!isInSync) this.#allowance = before - bytes;
    else this.#allowance = Math.min(before, Math.max(before - bytes, -this.#burstBytes(this.#bytesPerSecond())));
  }

  /** Returns the recent throughput in bytes per second, like Kafka's `byte-rate` metric. */
  byteRate(nowMs: number): number {
    const now = Math.floor(nowMs / 1_000);
    let bytes = 0;
    for (const slot of this.#meter) if (slot.second > now - meterSeconds) bytes += slot.bytes;
    return bytes / meterSeconds;
  }

  #count(bytes: number, nowMs: number): void {
    const second = Math.floor(nowMs / 1_000);
    const slot = this.#meter[second % meterSeconds];
    if (slot === undefined) return;
    if (slot.second !== second) {
      slot.second = second;
      slot.bytes = 0;
    }
    slot.bytes += bytes;
  }

  #burstBytes(bytesPerSecond: number): number {
    return (bytesPerSecond * this.#burstMs) / 1_000;
  }
}
