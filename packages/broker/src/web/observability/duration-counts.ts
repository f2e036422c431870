/**
 * A histogram of durations whose buckets grow by 8 %, which gives quantiles accurate to a few percent from 10 µs to a minute.
 * Samples may be weighted. `LatencyHistogram`, in contrast, has the few fixed buckets that are exported to Prometheus.
 */

const firstBucketMs = 0.01;
const bucketRatio = Math.log(1.08);
/** Enough buckets to cover one minute. */
const bucketCount = Math.ceil(Math.log(60_000 / firstBucketMs) / bucketRatio) + 1;

export class DurationCounts {
  /** The first bucket holds negligible durations. */
  readonly #counts = new Float64Array(bucketCount);
  #total = 0;

  add(durationMs: number, count = 1): void {
    const bucket = durationMs <= firstBucketMs ? 0 : Math.ceil(Math.log(durationMs / firstBucketMs) / bucketRatio);
    const at = Math.min(bucket, bucketCount - 1);
    this.#counts[at] = (this.#counts[at] ?? 0) + count;
    this.#total += count;
  }

  /** Multiplies the weight of all existing samples by `factor`. */
  scale(factor: number): void {
    for (const [bucket, count] of this.#counts.entries()) this.#counts[bucket] = count * factor;
    this.#total *= factor;
  }

  clear(): void {
    this.#counts.fill(0);
    this.#total = 0;
  }

  /** Returns the quantile in milliseconds, over this histogram and `others` combined. Returns 0 if both are empty. */
  quantileMs(quantile: number, others: DurationCounts = nothing): number {
    const above = (1 - quantile) * (this.#total + others.#total);
    let seen = 0;
    for (let bucket = bucketCount - 1; bucket > 0; bucket--) {
      seen += (this.#counts[bucket] ?? 0) + (others.#counts[bucket] ?? 0);
      if (seen > above) return firstBucketMs * Math.exp((bucket - 0.5) * bucketRatio);
    }
    return 0;
  }
}

const nothing = new DurationCounts();
