/**
 * Decides whether a curve is flat. The time after the warm-up is split into quarters, and the median of the last quarter may
 * exceed that of the first only by the curve's tolerance. Medians ignore the spikes of faults and of garbage collection.
 */
import { percentile } from '../faults/recorder.ts';

export interface Point {
  readonly atMs: number;
  readonly value: number;
}

export interface Curve {
  readonly name: string;
  readonly points: readonly Point[];
  /** The end of the time in which the curve must be flat. */
  readonly endMs: number;
  /** The allowed growth is this share of the first median, plus this amount in the curve's unit. */
  readonly tolerance: { readonly share: number; readonly amount: number };
}

export type Verdict =
  | { readonly kind: 'flat' | 'growing'; readonly first: number; readonly last: number; readonly limit: number }
  | { readonly kind: 'too short' };

export const minWindowMs = 120_000;
export const minWindowPoints = 3;

export function judgeFlatness({ points, endMs, tolerance }: Curve, warmUpMs: number): Verdict {
  const windowMs = (endMs - warmUpMs) / 4;
  const firstValues = valuesBetween(points, warmUpMs, warmUpMs + windowMs);
  const lastValues = valuesBetween(points, endMs - windowMs, endMs);
  if (windowMs < minWindowMs || Math.min(firstValues.length, lastValues.length) < minWindowPoints) return { kind: 'too short' };
  const [first, last] = [percentile(firstValues, 0.5), percentile(lastValues, 0.5)];
  const limit = first * (1 + tolerance.share) + tolerance.amount;
  return { kind: last <= limit ? 'flat' : 'growing', first, last, limit };
}

/** Leaves out the points without a value, which are NaN. */
export function valuesBetween(points: readonly Point[], afterMs: number, untilMs: number): number[] {
  return points.filter(({ atMs, value }) => atMs > afterMs && atMs <= untilMs && !Number.isNaN(value)).map(({ value }) => value);
}
