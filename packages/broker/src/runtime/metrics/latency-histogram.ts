/**
 * A latency histogram that costs one array increment per sample. The hot path calls `observe`, and /metrics exports the counts
 * as a Prometheus histogram.
 */

/** The buckets' upper bounds. Longer durations go into a final, unbounded bucket. */
export const latencyBucketsSeconds: readonly number[] = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30,
];

export class LatencyHistogram {
  readonly #counts = new Float64Array(latencyBucketsSeconds.length + 1);
  #sumSeconds = 0;
  #count = 0;

  observe(seconds: number): void {
    const bucket = bucketOf(seconds);
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1;
    this.#sumSeconds += seconds;
    this.#count += 1;
  }

  get count(): number {
    return this.#count;
  }

  get sumSeconds(): number {
    return this.#sumSeconds;
  }

  /** Returns the number of samples at or below each bound, which is the form that Prometheus expects. */
  cumulativeCounts(): number[] {
    let total = 0;
    return latencyBucketsSeconds.map((_, bucket) => (total += this.#counts[bucket] ?? 0));
  }
}

function bucketOf(seconds: number): number {
  let low = 0;
  let high = latencyBucketsSeconds.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (seconds <= (latencyBucketsSeconds[middle] ?? 0)) high = middle;
    else low = middle + 1;
  }
  return low;
}
