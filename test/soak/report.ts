/** Judges a run's curves and counts, and formats the summary. */
import { percentile } from '../faults/recorder.ts';
import { curvesOf, warmUpMsOf } from './curves.ts';
import { judgeFlatness, valuesBetween, type Point, type Verdict } from './flatness.ts';
import type { History } from './measurements.ts';
import type { Plan } from './plan.ts';

export interface Outcome extends History {
  /** What the run has exercised. */
  readonly counts: Readonly<Record<string, number>>;
  /** The error that ended the run early, if any. */
  readonly failure: string | undefined;
}

export interface Report {
  readonly text: string;
  readonly hasPassed: boolean;
}

const steps = 10;

export function reportOn(outcome: Outcome, plan: Pick<Plan, 'seed' | 'retentionBytes' | 'diskLimitBytes'>): Report {
  const { samples, faults, counts, failure } = outcome;
  const { atMs: endMs = 0, writtenBytes = 0 } = samples.at(-1) ?? {};
  const warmUpMs = warmUpMsOf(outcome, plan.retentionBytes);
  const judged = curvesOf(outcome).map((curve) => ({ ...curve, verdict: judgeFlatness(curve, warmUpMs) }));
  const namesOf = (kind: Verdict['kind']): string[] =>
    judged.filter(({ verdict }) => verdict.kind === kind).map(({ name }) => name);
  const unjudged = namesOf('too short');
  const isTooShort = unjudged.length === judged.length;
  const unexercised = Object.keys(counts).filter((name) => counts[name] === 0);
  const problems = [
    ...(failure === undefined ? [] : [failure]),
    ...namesOf('growing').map((name) => `not flat: ${name}`),
    ...(isTooShort ? [] : unexercised.map((name) => `a long run had no ${name}`)),
  ];
  const flatness = isTooShort
    ? 'the run is too short to judge flatness'
    : unjudged.length > 0
      ? `the run is too short to judge the flatness of: ${unjudged.join('; ')}`
      : 'all curves are flat';
  const peakBytes = samples.reduce((peak, { disk }) => Math.max(peak, disk.totalBytes), 0);
  const rates = samples.map(({ atMs, writtenBytes: bytes }, i) => {
    const previous = samples[i - 1] ?? { atMs: 0, writtenBytes: 0 };
    return { atMs, value: (bytes - previous.writtenBytes) / (atMs - previous.atMs) / 1_000 };
  });
  const minutes = Array.from({ length: steps }, (_, i) => (((i + 1) / steps) * endMs) / 60_000);
  const lines = [
    `seed ${plan.seed}: ${gigabytes(writtenBytes)} in ${format(endMs / 60_000)} minutes, with ${faults.length} faults`,
    `disk: at most ${gigabytes(peakBytes)} of the ${gigabytes(plan.diskLimitBytes)} allowed`,
    ...Object.entries(counts).map(([name, count]) => `${name}: ${count}`),
    '',
    `${row('median up to minute', minutes)}  after a warm-up of ${format(warmUpMs / 60_000)} minutes`,
    row('written, MB/s', stepsOf(rates, endMs)),
    ...judged.map(({ name, points, verdict }) => `${row(name, stepsOf(points, endMs))}  ${describe(verdict)}`),
    '',
    ...(unexercised.length > 0 ? [`not exercised: ${unexercised.join('; ')}`] : []),
    ...(problems.length > 0 ? problems.map((problem) => `FAILED: ${problem}`) : [`PASSED: every record is right; ${flatness}`]),
  ];
  return { text: lines.join('\n'), hasPassed: problems.length === 0 };
}

function stepsOf(points: readonly Point[], endMs: number): number[] {
  const stepMs = endMs / steps;
  return Array.from({ length: steps }, (_, i) => percentile(valuesBetween(points, i * stepMs, (i + 1) * stepMs), 0.5));
}

function describe(verdict: Verdict): string {
  if (verdict.kind === 'too short') return 'not judged';
  return `${verdict.kind}: ${format(verdict.first)} to ${format(verdict.last)}, limit ${format(verdict.limit)}`;
}

function row(name: string, values: readonly number[]): string {
  return name.padEnd(22) + values.map((value) => format(value).padStart(7)).join('');
}

function format(value: number): string {
  return Number.isNaN(value) ? '-' : value.toFixed(value < 100 ? 1 : 0);
}

function gigabytes(bytes: number): string {
  return `${(bytes / 1e9).toFixed(2)} GB`;
}
