/**
 * Renders a headline run: the ratios of rate and CPU time against their goals, and the tables of
 * docs/reference/performance.md. A metric that an interrupted run did not reach is shown as a dash.
 */
import { BenchError } from '../run/bench-error.ts';
import type { BenchRecord, MeasuredFigure, SideInfo } from './bench-record.ts';
import { caveatsOf, warmUpsOf } from './results-page.ts';
import { median } from './statistics.ts';
import { cell, goalText, isReached, markdown, ratio, ratioCell } from './table.ts';

interface Comparison {
  readonly figures: ReadonlyMap<string, MeasuredFigure>;
  readonly side: SideInfo;
  readonly peer: SideInfo;
}

/** A row of the published tables, and the key of its metric. */
type PublishedRow = readonly [label: string, key: string];

const ratioRows: readonly (readonly [label: string, rateKey: string, cpuKey: string])[] = [
  ['produce 1 KiB', 'produce1k.mb', 'produce1k.cpu'],
  ['produce 100 B', 'produce100.records', 'produce100.cpu'],
  ['produce JSON with lz4', 'json.lz4.mb', 'json.lz4.cpu'],
  ['one record per request', 'single.requests', 'single.cpuPerRequest'],
  ['consume 1 GB', 'consume.mb', 'consume.cpu'],
  ['cheap client, 1 KiB, three replicas', 'cheap.1kib.rf3.rate', 'cheap.1kib.rf3.cpu'],
  ['cheap client, 1 KiB, one replica', 'cheap.1kib.rf1.rate', 'cheap.1kib.rf1.cpu'],
  ['cheap client, 100 B, three replicas', 'cheap.100b.rf3.rate', 'cheap.100b.rf3.cpu'],
  ['cheap client, 100 B, one replica', 'cheap.100b.rf1.rate', 'cheap.100b.rf1.cpu'],
];

const mainRows: readonly PublishedRow[] = [
  ['produce 1 KiB records', 'produce1k.mb'],
  ['p99 latency at that rate', 'produce1k.p99'],
  ['broker CPU for producing', 'produce1k.cpu'],
  ['produce JSON with lz4', 'json.lz4.mb'],
  ['produce 100-byte records', 'produce100.records'],
  ['produce one record per request', 'single.requests'],
  ['produce 1 KiB records in prebuilt batches', 'cheap.1kib.rf3.rate'],
  ['the same with 100-byte records and one replica', 'cheap.100b.rf1.rate'],
  ['consume 1 KiB records', 'consume.mb'],
  ['broker CPU for consuming', 'consume.cpu'],
  ['end-to-end latency at low load, p99', 'e2e.p99'],
  ['the same, p99.9', 'e2e.p999'],
  ['transaction commit, p99', 'transactions.100.steady.p99'],
  ['peak memory per broker', 'produce1k.memory'],
  ['start three brokers', 'start.3'],
];

/** Medians that differ by less than this factor are not ranked. */
const minRankedFactor = 1.05;

export function headlineReport(record: BenchRecord): string {
  const side = record.sides.find(({ id }) => id === 'jackdaw');
  const peer = record.sides.find(({ isPeer }) => isPeer);
  if (side === undefined || peer === undefined) throw new BenchError('this run does not compare default Jackdaw with a peer');
  const comparison = { figures: new Map(record.figures.map((figure) => [figure.key, figure])), side, peer };
  const caveats = caveatsOf(record);
  return `${[
    `Jackdaw ÷ ${peer.title}: the ratio of the medians, and in brackets the lowest and highest ratio within a round.`,
    ratioTable(comparison),
    `Jackdaw ${record.release}, for docs/reference/performance.md, some of whose rows the README repeats:`,
    publishedTable(comparison, 'with default settings', mainRows),
    `Warm-up: ${warmUpsOf(record).join('; ')}.`,
    ...(caveats.length === 0 ? [] : [`Caveats: ${caveats.join('; ')}.`]),
  ].join('\n\n')}\n`;
}

function ratioTable(comparison: Comparison): string {
  const { figures, side, peer } = comparison;
  const rows = ratioRows.map(([label, rateKey, cpuKey]) => {
    const rate = figures.get(rateKey);
    const values = [side, peer].map(({ id }) => cell(rate?.values[id] ?? []));
    return [label, rate?.unit ?? '', ...values, ...ratioCells(comparison, rateKey), ...ratioCells(comparison, cpuKey)];
  });
  return markdown([['workload', 'unit', 'Jackdaw', peer.title, 'rate', 'goal', 'CPU', 'goal'], ...rows]);
}

/** Returns a metric's ratio with its range, and its goal with the verdict. */
function ratioCells({ figures, side, peer }: Comparison, key: string): [string, string] {
  const figure = figures.get(key);
  const value = figure === undefined ? undefined : ratio(figure, side, peer);
  if (figure === undefined || value === undefined) return ['–', ''];
  const { roundRatios = [], goal } = figure;
  const range = roundRatios.length < 2 ? '' : ` (${ratioCell(Math.min(...roundRatios))}–${ratioCell(Math.max(...roundRatios))})`;
  // The goal for equal durability does not apply to this comparison.
  const { pageCacheRatio: _, ...defaultGoal } = goal ?? {};
  const isMet = isReached(figure, side, peer);
  const verdict = isMet === undefined ? '' : `${goalText({ ...figure, goal: defaultGoal })}: ${isMet ? 'met' : 'missed'}`;
  return [`${ratioCell(value)} ×${range}`, verdict];
}

function publishedTable({ figures, side, peer }: Comparison, heading: string, rows: readonly PublishedRow[]): string {
  const lines = rows.map(([label, key]) => {
    const figure = figures.get(key);
    const cells = [side, peer].map((one) => {
      const values = figure?.values[one.id] ?? [];
      if (figure === undefined || values.length === 0) return '–';
      const text = withUnit(median(values), figure.unit);
      return winnerOf(figure, side, peer) === one ? `**${text}**` : text;
    });
    return `| ${label} | ${cells.join(' | ')} |`;
  });
  return [`| ${heading} | Jackdaw | ${peer.title} |`, '|---|---:|---:|', ...lines].join('\n');
}

/** Returns the side that was better in every round, unless the medians are close. */
function winnerOf(figure: MeasuredFigure, side: SideInfo, peer: SideInfo): SideInfo | undefined {
  const { roundRatios = [], better } = figure;
  const overall = ratio(figure, side, peer) ?? 1;
  const [higher, lower] = better === 'more' ? [side, peer] : [peer, side];
  if (overall >= minRankedFactor && roundRatios.every((one) => one > 1)) return higher;
  if (overall <= 1 / minRankedFactor && roundRatios.every((one) => one < 1)) return lower;
  return undefined;
}

function withUnit(value: number, unit: string): string {
  const number = value.toLocaleString('en-US', { maximumSignificantDigits: value < 100 ? 2 : 3 });
  return unit === 'records/s' || unit === 'requests/s' ? `${number}/s` : `${number} ${unit}`;
}
