/**
 * One broker's prom-client registry, for the metric families of bounded size (decision 0019). The global registry is never used,
 * because several brokers may share a process. A family is registered by the first scrape that finds a sample for it.
 */
import { Counter, Gauge, Registry, type Histogram } from 'prom-client';
import type { Family, HistogramFamily, Labels, Sample } from '../../runtime/metrics/family.ts';
import { latencyBucketsSeconds } from '../../runtime/metrics/latency-histogram.ts';

export class MetricRegistry {
  readonly #registry = new Registry();

  /** Updates the family's metric from its samples, and renders it. Resolves to an empty string if there are no samples. */
  async render(family: Family): Promise<string> {
    const samples = [...family.samples()];
    const [first] = samples;
    if (first === undefined) return '';
    const metric = this.#registry.getSingleMetric(family.name) ?? this.#register(family, Object.keys(first.labels));
    metric.reset();
    for (const { labels, value } of samples) {
      if (metric instanceof Gauge) metric.set(labels, value);
      // Clamp to 0, because a sum of differences, such as the stall times, can round to just below it. prom-client would then
      // fail the whole scrape.
      else if (metric instanceof Counter) metric.inc(labels, Math.max(0, value));
    }
    return `${await this.#registry.getSingleMetricAsString(family.name)}\n`;
  }

  /**
   * Renders a histogram family. prom-client's `Histogram` cannot be loaded with counts that were kept elsewhere, so its registry
   * is given a stand-in object with just the method that it calls to read a metric.
   */
  async renderHistogram({ name, help, series }: HistogramFamily): Promise<string> {
    if (series.length === 0) return '';
    const values = series.flatMap(({ labels, histogram }) => {
      const bucket = (le: Labels[string], value: number): HistogramSample => ({
        metricName: `${name}_bucket`,
        labels: { ...labels, le },
        value,
      });
      const counts = histogram.cumulativeCounts();
      return [
        ...latencyBucketsSeconds.map((le, i) => bucket(le, counts[i] ?? 0)),
        bucket('+Inf', histogram.count),
        { metricName: `${name}_sum`, labels, value: histogram.sumSeconds },
        { metricName: `${name}_count`, labels, value: histogram.count },
      ];
    });
    const metric = { name, get: () => Promise.resolve({ name, help, type: 'histogram', values }) };
    this.#registry.registerMetric(metric as unknown as Histogram);
    const text = this.#registry.getSingleMetricAsString(name);
    this.#registry.removeSingleMetric(name);
    return `${await text}\n`;
  }

  #register({ name, help, type }: Family, labelNames: readonly string[]): Gauge | Counter {
    const config = { name, help, labelNames, registers: [this.#registry] };
    return type === 'gauge' ? new Gauge(config) : new Counter(config);
  }
}

interface HistogramSample extends Sample {
  readonly metricName: string;
}
