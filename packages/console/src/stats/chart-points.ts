/** Combines the brokers' series into the points of one chart. */
import { minOf } from '@jackdaw/base';
import type { LagPoint } from '@jackdaw/client';
import type { ChartPoint } from '../contract.ts';
import type { ChartStats } from './stats.ts';

type Field = Exclude<keyof ChartPoint, 'at'>;

export interface ChartSources {
  readonly traffic?: Iterable<readonly ChartStats[]>;
  readonly lag?: Iterable<readonly LagPoint[]>;
}

/** How long after the start of a chart step every broker can be assumed to have sampled it. */
const settlingMs = 35_000;

/**
 * Merges the brokers' series: sums traffic and sizes, and takes the highest lag. Steps without a sample are included with null
 * values, so that they are drawn as gaps. Brokers sample at different times, so a step that has just begun is omitted until every
 * broker that reported the previous step has reported it too.
 */
export function chartPoints({ traffic = [], lag = [] }: ChartSources, stepMs: number, nowMs: number): ChartPoint[] {
  const steps = new Map<number, Partial<Record<Field, number>>>();
  const merge = (atMs: number, field: Field, value: number | undefined, combine: (a: number, b: number) => number): void => {
    if (value === undefined) return;
    const step = steps.get(atMs) ?? {};
    steps.set(atMs, step);
    step[field] = combine(step[field] ?? 0, value);
  };
  const current = Math.floor(nowMs / stepMs) * stepMs;
  let isSettled = true;
  const check = (points: readonly { readonly atMs: number }[]): void => {
    if (nowMs < current + settlingMs && points.at(-1)?.atMs === current - stepMs) isSettled = false;
  };
  for (const points of traffic) {
    check(points);
    for (const { atMs, values } of points) {
      const [bytesIn, bytesOut, bytes, lagRecords, lagMs] = values;
      merge(atMs, 'bytesIn', bytesIn, sum);
      merge(atMs, 'bytesOut', bytesOut, sum);
      merge(atMs, 'bytes', bytes, sum);
      merge(atMs, 'lag', lagRecords, sum);
      merge(atMs, 'lagSeconds', lagMs === undefined ? undefined : lagMs / 1_000, Math.max);
    }
  }
  for (const points of lag) {
    check(points);
    for (const { atMs, lagRecords, lagMs, consumeRate } of points) {
      merge(atMs, 'lag', lagRecords, Math.max);
      merge(atMs, 'lagSeconds', lagMs / 1_000, Math.max);
      merge(atMs, 'recordsOut', consumeRate, sum);
    }
  }
  const points: ChartPoint[] = [];
  for (let at = minOf(steps.keys()); at <= (isSettled ? current : current - stepMs); at += stepMs) {
    const step = steps.get(at) ?? {};
    points.push({
      at,
      bytesIn: rounded(step.bytesIn, 1),
      bytesOut: rounded(step.bytesOut, 1),
      recordsOut: rounded(step.recordsOut, 2),
      bytes: rounded(step.bytes, 0),
      lag: rounded(step.lag, 0),
      lagSeconds: rounded(step.lagSeconds, 1),
    });
  }
  return points;
}

function sum(a: number, b: number): number {
  return a + b;
}

function rounded(value: number | undefined, digits: number): number | null {
  return value === undefined || Number.isNaN(value) ? null : Number(value.toFixed(digits));
}
