/**
 * Renders a run as a Markdown table, with a line for each metric and columns for the sides, ratios, goals and verdicts.
 */
import type { Goal } from '../run/workload.ts';
import type { BenchRecord, MeasuredFigure, MicroResult, SideInfo } from './bench-record.ts';
import { median, spread, summarise } from './statistics.ts';

/** A Jackdaw configuration and the baseline that it is compared with. */
interface Pair {
  readonly side: SideInfo;
  readonly peer: SideInfo | undefined;
}

export function figureTable(record: BenchRecord): string {
  const pairs = pairsOf(record.sides);
  const compared = pairs.flatMap(({ side, peer }) => (peer === undefined ? [] : [{ side, peer }]));
  const ratioHeads = compared.map(({ side, peer }) => `${side.title} ÷ ${peer.title}`);
  const head = ['row', 'figure', 'unit', ...record.sides.map(({ title }) => title), ...ratioHeads, 'goal', 'reached'];
  const lines = record.figures
    .toSorted((a, b) => rowNumber(a) - rowNumber(b))
    .filter(({ values }) => Object.values(values).some((some) => some.length > 0))
    .map((figure) => [
      figure.row,
      figure.label,
      figure.unit,
      ...record.sides.map(({ id }) => cell(figure.values[id] ?? [])),
      ...compared.map(({ side, peer }) => ratioCell(ratio(figure, side, peer))),
      goalText(figure),
      verdicts(figure, pairs),
    ]);
  return markdown([head, ...lines]);
}

/**
 * Pairs each Jackdaw configuration with each baseline. Page-cache mode is not compared with Kafka with fsync, because its
 * weaker durability would give it an unfair advantage.
 */
function pairsOf(sides: readonly SideInfo[]): Pair[] {
  const peers = sides.filter(({ isPeer }) => isPeer);
  const ours = sides.filter(({ isPeer }) => !isPeer);
  if (peers.length === 0) return ours.map((side) => ({ side, peer: undefined }));
  return peers.flatMap((peer) =>
    ours.filter(({ id }) => id !== 'page-cache' || peer.id !== 'kafka-fsync').map((side) => ({ side, peer })),
  );
}

/** Returns a sort key that puts P2 before P11, and unnumbered rows last. */
export function rowNumber({ row }: MeasuredFigure): number {
  return row.startsWith('P') ? Number(row.slice(1)) : Number.MAX_SAFE_INTEGER;
}

export function microTable(results: readonly MicroResult[]): string {
  const head = ['function', 'ns', 'MB/s', 'limit, ns', '× limit', 'the limit is'];
  const lines = results.map(({ name, nanoseconds, limitNanoseconds, limit, bytes }) => [
    name,
    short(nanoseconds),
    bytes === 0 ? '' : short((bytes * 1000) / nanoseconds),
    short(limitNanoseconds),
    short(nanoseconds / limitNanoseconds),
    limit,
  ]);
  return markdown([head, ...lines]);
}

/** Returns the ratio of the two sides' medians, or undefined if either has no values. */
export function ratio(figure: MeasuredFigure, side: SideInfo, peer: SideInfo): number | undefined {
  const own = figure.values[side.id] ?? [];
  const theirs = figure.values[peer.id] ?? [];
  if (own.length === 0 || theirs.length === 0) return undefined;
  return median(own) / median(theirs);
}

/** Whether the side meets the metric's goal. Undefined if there is no goal or not enough data. */
export function isReached(figure: MeasuredFigure, side: SideInfo, peer: SideInfo | undefined): boolean | undefined {
  const own = figure.values[side.id] ?? [];
  if (figure.goal === undefined || figure.better === 'neither' || own.length === 0) return undefined;
  const isAsGood = (is: number, target: number): boolean => (figure.better === 'more' ? is >= target : is <= target);
  const targetRatio = ratioGoal(figure.goal, side, peer);
  const reachedRatio = peer === undefined ? undefined : ratio(figure, side, peer);
  const results: boolean[] = [];
  if (figure.goal.value !== undefined) results.push(isAsGood(median(own), figure.goal.value));
  if (targetRatio !== undefined && reachedRatio !== undefined) results.push(isAsGood(reachedRatio, targetRatio));
  return results.length === 0 ? undefined : results.every(Boolean);
}

function ratioGoal(goal: Goal, side: SideInfo, peer: SideInfo | undefined): number | undefined {
  return side.id === 'page-cache' || peer?.id === 'kafka-fsync' ? (goal.pageCacheRatio ?? goal.ratio) : goal.ratio;
}

function verdicts(figure: MeasuredFigure, pairs: readonly Pair[]): string {
  const results = pairs.map(({ side, peer }) => isReached(figure, side, peer));
  if (results.every((result) => result === undefined)) return '';
  return results.map((result) => (result === undefined ? '–' : result ? 'yes' : 'no')).join(', ');
}

export function goalText({ goal, better }: MeasuredFigure): string {
  if (goal === undefined) return '';
  const sign = better === 'more' ? '≥' : '≤';
  const parts: string[] = [];
  if (goal.ratio !== undefined) parts.push(`${sign} ${Number(goal.ratio.toFixed(2))} ×`);
  if (goal.pageCacheRatio !== undefined) parts.push(`equally durable ${sign} ${goal.pageCacheRatio} ×`);
  if (goal.value !== undefined) parts.push(`${sign} ${goal.value}`);
  return parts.join('; ');
}

/** Formats the median, followed by the spread across rounds. */
export function cell(values: readonly number[]): string {
  if (values.length === 0) return '–';
  const summary = summarise(values);
  if (summary.count === 1) return short(summary.median);
  return `${short(summary.median)} ± ${Math.round(spread(summary) * 50)} %`;
}

export function ratioCell(value: number | undefined): string {
  return value === undefined || !Number.isFinite(value) ? '–' : value.toFixed(2);
}

/** Formats a number with at least three significant digits. */
export function short(value: number): string {
  if (!Number.isFinite(value)) return '–';
  const size = Math.abs(value);
  if (size >= 100) return Math.round(value).toLocaleString('en-US');
  if (size >= 10) return value.toFixed(1);
  return size >= 1 ? value.toFixed(2) : value.toFixed(3);
}

export function markdown(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, i) => Math.max(...rows.map((row) => (row[i] ?? '').length)));
  const line = (row: readonly string[]): string => `| ${row.map((text, i) => text.padEnd(widths[i] ?? 0)).join(' | ')} |`;
  const rule = `|${widths.map((width) => '-'.repeat(width + 2)).join('|')}|`;
  const [head = [], ...rest] = rows;
  return [line(head), rule, ...rest.map(line)].join('\n');
}
