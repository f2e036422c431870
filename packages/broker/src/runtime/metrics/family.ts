/**
 * The description of a metric family, whose samples are read when /metrics is scraped. Families of bounded size are registered
 * with prom-client (observability/metric-registry.ts), and those that grow with topics, partitions or groups are streamed.
 */
import type { LatencyHistogram } from './latency-histogram.ts';

export type Labels = Readonly<Record<string, string | number>>;

export interface Sample<SampleLabels = Labels> {
  readonly labels: SampleLabels;
  readonly value: number;
}

export interface Family<SampleLabels = Labels> {
  readonly name: string;
  readonly help: string;
  readonly type: 'gauge' | 'counter';
  /** Called lazily, when the page reaches this family. A family without samples is omitted. */
  readonly samples: () => Iterable<Sample<SampleLabels>>;
}

/** A feature's metrics at the time of one scrape. */
export interface FeatureMetrics {
  readonly bounded?: readonly Family[];
  /** The families with a series for each topic, partition or group. */
  readonly streamed?: readonly Family[];
}

export interface HistogramFamily {
  readonly name: string;
  readonly help: string;
  readonly series: readonly { readonly labels: Labels; readonly histogram: LatencyHistogram }[];
}

/** What a family's reader returns: its samples, the value of its only series, or null if that value is unknown. */
type Reading<SampleLabels> = Iterable<Sample<SampleLabels>> | number | null;

export function gauge<SampleLabels = Labels>(
  name: string,
  help: string,
  read: () => Reading<SampleLabels>,
): Family<SampleLabels | Labels> {
  return { name, help, type: 'gauge', samples: () => samplesOf(read()) };
}

export function counter<SampleLabels = Labels>(
  name: string,
  help: string,
  read: () => Reading<SampleLabels>,
): Family<SampleLabels | Labels> {
  return { name, help, type: 'counter', samples: () => samplesOf(read()) };
}

/** A meter is exported as both `…_total` and Kafka's `…persec`, because dashboards use either. */
export function meter<SampleLabels = Labels>(
  stem: string,
  help: string,
  read: () => Reading<SampleLabels>,
): Family<SampleLabels | Labels>[] {
  return [counter(`${stem}_total`, help, read), counter(`${stem}persec`, help, read)];
}

function samplesOf<SampleLabels>(reading: Reading<SampleLabels>): Iterable<Sample<SampleLabels | Labels>> {
  return typeof reading === 'number' ? [{ labels: {}, value: reading }] : (reading ?? []);
}
