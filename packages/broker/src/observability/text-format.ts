/**
 * Renders metric families in Prometheus' text format, a few lines at a time. A family may have a series for each of ten
 * thousand topics, and must not block other requests. prom-client, which supplies the process metrics, renders everything at
 * once.
 */

import { latencyBucketsSeconds, type LatencyHistogram } from './latency-histogram.ts';

export type Labels = Readonly<Record<string, string | number>>;

export interface Sample {
  /** The labels, or a string pre-rendered by {@link labelsText} for labels that many samples share. */
  readonly labels: Labels | string;
  readonly value: number;
}

export interface Family {
  readonly name: string;
  readonly help: string;
  readonly type: 'gauge' | 'counter';
  /** Called lazily, when the page reaches this family. */
  readonly samples: () => Iterable<Sample>;
}

const linesInPart = 100;

/** Renders a family in parts. A family without samples is omitted. */
export function* familyParts({ name, help, type, samples }: Family): Generator<string> {
  let text = '';
  let lines = 0;
  for (const { labels, value } of samples()) {
    if (lines === 0) text = headText(name, help, type);
    text += `${name}${typeof labels === 'string' ? labels : labelsText(labels)} ${numberText(value)}\n`;
    if (++lines % linesInPart > 0) continue;
    yield text;
    text = '';
  }
  if (text !== '') yield text;
}

export interface HistogramFamily {
  readonly name: string;
  readonly help: string;
  readonly series: Iterable<{ readonly labels: Labels; readonly histogram: LatencyHistogram }>;
}

export function histogramText({ name, help, series }: HistogramFamily): string {
  const lines: string[] = [];
  for (const { labels, histogram } of series) {
    for (const [bucket, count] of histogram.cumulativeCounts().entries()) {
      lines.push(`${name}_bucket${labelsText({ ...labels, le: latencyBucketsSeconds[bucket] ?? '+Inf' })} ${count}`);
    }
    lines.push(`${name}_bucket${labelsText({ ...labels, le: '+Inf' })} ${histogram.count}`);
    lines.push(`${name}_sum${labelsText(labels)} ${numberText(histogram.sumSeconds)}`);
    lines.push(`${name}_count${labelsText(labels)} ${histogram.count}`);
  }
  return lines.length === 0 ? '' : `${headText(name, help, 'histogram')}${lines.join('\n')}\n`;
}

function headText(name: string, help: string, type: string): string {
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`;
}

export function labelsText(labels: Labels): string {
  const parts = Object.entries(labels).map(([name, value]) => `${name}="${escaped(String(value))}"`);
  return parts.length === 0 ? '' : `{${parts.join(',')}}`;
}

function escaped(text: string): string {
  if (!/[\\"\n]/.test(text)) return text;
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}

function numberText(value: number): string {
  if (value === Number.POSITIVE_INFINITY) return '+Inf';
  if (value === Number.NEGATIVE_INFINITY) return '-Inf';
  return String(value);
}
