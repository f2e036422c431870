/**
 * Tracks the p99 latency of the last few seconds, precisely enough to detect a 10 % change. It paces reassignments, and the
 * console shows it. `LatencyHistogram`, in contrast, counts since startup in coarse buckets for dashboards.
 */
import type { Clock } from '@jackdaw/base';
import type { MeasuredLatency } from '@jackdaw/replication';

/** Buckets grow by 5 % each, from 50 µs to about a minute. */
const firstBucketMs = 0.05;
const bucketRatio = Math.log(1.05);
const bucketCount = 288;
/** Two windows alternate, so that a result covers the last 5 to 10 s. */
const windowMs = 5_000;
/** With fewer samples, the p99 is too noisy to pace reassignments by. */
const minPacingSamples = 200;
/** The half-width of the confidence interval, in standard deviations of the number of slower requests. */
const deviations = 3;

export class RecentLatency {
  readonly #clock: Clock;
  #last = new Uint32Array(bucketCount);
  #current = new Uint32Array(bucketCount);
  #turnMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  observe(durationMs: number): void {
    this.#turn();
    const bucket = Math.ceil(Math.log(durationMs / firstBucketMs) / bucketRatio);
    const at = Math.min(bucketCount - 1, Math.max(0, bucket));
    this.#current[at] = (this.#current[at] ?? 0) + 1;
  }

  /** Returns the p99 in milliseconds, or null with too few samples. */
  p99Ms(): number | null {
    return this.p99()?.ms ?? null;
  }

  /** Returns the p99 of however many requests there were, or null if there were none. Below 100, that is the slowest one. */
  observedP99Ms(): number | null {
    return this.p99(1)?.ms ?? null;
  }

  /** Returns the p99 with its confidence interval, or null with too few samples. */
  p99(minSamples = minPacingSamples): MeasuredLatency | null {
    this.#turn();
    const countOf = (bucket: number): number => (this.#last[bucket] ?? 0) + (this.#current[bucket] ?? 0);
    let total = 0;
    for (let bucket = 0; bucket < bucketCount; bucket++) total += countOf(bucket);
    if (total < minSamples) return null;
    const slowest = total / 100;
    const spread = deviations * Math.sqrt(slowest);
    let above = 0;
    let bucket = bucketCount;
    const withAbove = (count: number): number => {
      while (bucket > 0 && above <= count) above += countOf(--bucket);
      return firstBucketMs * Math.exp(bucket * bucketRatio);
    };
    const upperMs = withAbove(Math.max(0, slowest - spread));
    const ms = withAbove(slowest);
    return { ms, mostMs: upperMs, leastMs: withAbove(slowest + spread) };
  }

  #turn(): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#turnMs) return;
    const isStale = nowMs >= this.#turnMs + windowMs;
    [this.#last, this.#current] = [this.#current, this.#last];
    this.#current.fill(0);
    if (isStale) this.#last.fill(0);
    this.#turnMs = nowMs + windowMs;
  }
}
