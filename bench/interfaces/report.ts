/** Renders the results as Markdown: for each section, the ratios with their goals, and then CPU time and memory. */
import { median } from '../report/statistics.ts';
import { cell, markdown, ratioCell, short } from '../report/table.ts';
import { recordCountOf, type Shape } from './orders.ts';
import type { Goal, Row } from './row.ts';
import type { Outcome } from './run-row.ts';
import type { Usage } from './usage.ts';

export interface RowResult {
  readonly row: Pick<Row, 'name' | 'peerTitle' | 'goal'>;
  readonly shape: Shape;
  /** One outcome for each checkout, starting with the one that the goals apply to. */
  readonly checkouts: readonly Outcome[];
  readonly peer: Outcome;
}

const absences = { lacking: 'not in this release', missing: 'not installed', failed: 'FAILED' };

export function formatReport(introduction: string, titles: readonly string[], results: readonly RowResult[]): string {
  const sections = [...Map.groupBy(results, ({ shape }) => shape)].flatMap(([shape, rows]) => [
    `## ${describeShape(shape)}`,
    ratioTable(titles, rows),
    'CPU seconds and peak memory in MB, each as client + server:',
    usageTable(titles, rows),
    ...problemList(titles, rows),
  ]);
  return `${['# Interfaces beside their peers', introduction, ...sections].join('\n\n')}\n`;
}

export function describeShape(shape: Shape): string {
  const [count, bytes] = [recordCountOf(shape), shape.recordBytes].map((number) => number.toLocaleString('en-US'));
  return `${count} records of ${bytes} bytes in ${shape.partitions} ${shape.partitions === 1 ? 'partition' : 'partitions'}`;
}

/** Returns one line for a row that has just finished. */
export function formatProgress(titles: readonly string[], result: RowResult): string {
  const sides = sidesOf(titles, result).map(([title, outcome]) => {
    return `${title}: ${timeCell(outcome, result)} ${outcome.kind === 'measured' ? 's' : `(${outcome.reason})`}`;
  });
  return `${result.row.name}: ${sides.join('; ')}`;
}

function sidesOf(titles: readonly string[], { row, checkouts, peer }: RowResult): [string, Outcome][] {
  return [...checkouts.map((outcome, i): [string, Outcome] => [titles[i] ?? '', outcome]), [row.peerTitle, peer]];
}

function metricOf({ row }: RowResult): Goal['metric'] {
  return row.goal?.metric ?? 'wallSeconds';
}

function ratioTable(titles: readonly string[], results: readonly RowResult[]): string {
  const seconds = [...titles, 'peer'].map((title) => `${title} (s)`);
  const head = ['row', 'peer', ...seconds, ...titles.map((title) => `${title} ÷ peer`), 'goal', 'reached'];
  const lines = results.map((result) => {
    const { row, checkouts, peer } = result;
    const ratios = checkouts.map((outcome) => ratioOf(outcome, peer, metricOf(result)));
    return [
      metricOf(result) === 'wallSeconds' ? row.name : `${row.name}, the broker's CPU time`,
      row.peerTitle,
      ...[...checkouts, peer].map((outcome) => timeCell(outcome, result)),
      ...ratios.map(ratioCell),
      row.goal === undefined ? '' : `≤ ${row.goal.ratio}`,
      verdictOf(ratios[0], row.goal),
    ];
  });
  return markdown([head, ...lines]);
}

function timeCell(outcome: Outcome, result: RowResult): string {
  return outcome.kind === 'measured' ? cell(outcome.rounds.map((usage) => usage[metricOf(result)])) : absences[outcome.kind];
}

/** Undefined if a side was not measured, or took less time than the clock can resolve. */
function ratioOf(own: Outcome, peer: Outcome, metric: Goal['metric']): number | undefined {
  const [ownSeconds = 0, peerSeconds = 0] = [own, peer].map((outcome) => medianOf(outcome, metric));
  return ownSeconds > 0 && peerSeconds > 0 ? ownSeconds / peerSeconds : undefined;
}

function verdictOf(ratio: number | undefined, goal: Goal | undefined): string {
  if (goal === undefined) return '';
  if (ratio === undefined) return 'unknown';
  return ratio <= goal.ratio ? 'yes' : '**no**';
}

function medianOf(outcome: Outcome, metric: keyof Usage): number | undefined {
  const values = outcome.kind === 'measured' ? outcome.rounds.flatMap((usage) => usage[metric] ?? []) : [];
  return values.length === 0 ? undefined : median(values);
}

function usageTable(titles: readonly string[], results: readonly RowResult[]): string {
  const head = ['row', ...['CPU', 'memory'].flatMap((what) => [...titles, 'peer'].map((title) => `${what}, ${title}`))];
  const lines = results.map(({ row, checkouts, peer }) => {
    const cells = (...metrics: (keyof Usage)[]): string[] =>
      [...checkouts, peer].map((outcome) =>
        outcome.kind === 'measured'
          ? metrics.map((metric) => short(medianOf(outcome, metric) ?? NaN)).join(' + ')
          : absences[outcome.kind],
      );
    return [row.name, ...cells('clientCpuSeconds', 'serverCpuSeconds'), ...cells('clientPeakMb', 'serverPeakMb')];
  });
  return markdown([head, ...lines]);
}

/** Returns a paragraph that explains each side without a measurement, or none. */
function problemList(titles: readonly string[], results: readonly RowResult[]): string[] {
  const lines = results.flatMap((result) =>
    sidesOf(titles, result).flatMap(([title, outcome]) =>
      outcome.kind === 'measured' ? [] : [`- ${result.row.name}, ${title}: ${outcome.reason.replaceAll('\n', ' ')}`],
    ),
  );
  return lines.length === 0 ? [] : [lines.join('\n')];
}
