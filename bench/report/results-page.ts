/**
 * Generates bench/results.md and the charts from the JSON files in bench/results. The page shows the newest run of each metric.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readRecords, type BenchRecord } from './bench-record.ts';
import { loadCharts } from './load-charts.ts';
import { figureTable, microTable } from './table.ts';

const benchDirectory = fileURLToPath(new URL('../../../bench/', import.meta.url));
export const resultsDirectory = join(benchDirectory, 'results');

const preamble = [
  '# Benchmark results',
  '',
  'The newest run of each row; written by `npm run bench -- report` from the records in [results](results). Each entry is',
  'one run of one command, the sides in turn on the same machine. A cell is the median of the rounds and half their spread;',
  "a ratio is Jackdaw's median over Kafka's: above 1 is better for rates, below 1 for times, CPU and memory.",
  '[docs/performance.md](../docs/performance.md) says what each row does and how to repeat it.',
  '',
].join('\n');

/** A run is flagged as noisy if other processes used more cores than this. */
const quietCores = 0.15;

/** Writes results.md, and the charts if any run includes a load sweep. Returns the written paths. */
export function writeResultsPage(): string[] {
  const records = readRecords(resultsDirectory);
  const page = join(benchDirectory, 'results.md');
  writeFileSync(page, [preamble, ...newestOf(records).map(entry)].join('\n'));
  const withSweep = records.find(({ figures }) => figures.some(({ row }) => row === 'load'));
  return withSweep === undefined ? [page] : [page, ...writeCharts(withSweep)];
}

/**
 * Reduces each run to the metrics for which it has the newest values. A run that includes a baseline takes precedence over a
 * later one without. `records` must be sorted newest first.
 */
export function newestOf(records: readonly BenchRecord[]): BenchRecord[] {
  const seen = new Set<string>();
  let hasMicro = false;
  const isCompared = ({ sides }: BenchRecord): boolean => sides.some(({ isPeer }) => isPeer);
  const kept = [...records.filter(isCompared), ...records.filter((record) => !isCompared(record))].flatMap((record) => {
    const measured = record.figures.filter(({ values }) => Object.values(values).some((one) => one.length > 0));
    const figures = measured.filter(({ key }) => !seen.has(key));
    for (const { key } of figures) seen.add(key);
    const micro = hasMicro ? [] : record.micro;
    hasMicro ||= record.micro.length > 0;
    return figures.length + micro.length === 0 ? [] : [{ ...record, figures, micro }];
  });
  return kept.toSorted((a, b) => (a.startedAt < b.startedAt ? 1 : -1));
}

export function entry(record: BenchRecord): string {
  const { machine } = record;
  const dirty = record.isDirty ? ' with changes' : '';
  const java = machine.java === '' ? '' : `, Java ${machine.java}`;
  const rounds = record.rounds === 0 ? '' : `; ${record.rounds} rounds, scale ${record.scale}`;
  return [
    `## ${record.startedAt.slice(0, 10)}, commit ${record.commit}${dirty}`,
    '',
    `\`${record.command}\`: ${machine.cpu}, ${machine.cores} cores, ${machine.memoryGib} GiB, Linux ${machine.kernel}, ` +
      `Node ${machine.node}${java}${rounds}.`,
    ...noise(record),
    ...(record.figures.length === 0 ? [] : measuredFigures(record)),
    ...(record.micro.length === 0 ? [] : ['', microTable(record.micro)]),
    ...record.failures.map(({ side, round, work, message }) => `\nFailed: ${work}, ${side}, round ${round}: ${message}`),
    '',
  ].join('\n');
}

function measuredFigures(record: BenchRecord): string[] {
  const synced = record.sides.map(({ title, syncs }) => `- ${title}: ${syncs}.`);
  return ['', 'On disk when a record is acknowledged:', '', ...synced, ...warmUpLines(record), '', figureTable(record)];
}

function warmUpLines({ sides, warmUps = {} }: BenchRecord): string[] {
  const lines = sides.flatMap(({ id, title }) => {
    const warmUp = warmUps[id];
    if (warmUp === undefined) return [];
    const last = warmUp.mbPerSecond.slice(-3).join(', ');
    const verdict = warmUp.isSteady ? '' : ' (**not steady**)';
    return [`- ${title}: ${warmUp.gigabytes.toFixed(1)} GB, the last runs at ${last} MB/s${verdict}.`];
  });
  return lines.length === 0 ? [] : ['', 'Written before rows P1 to P6, P12 and load, until the brokers were warm:', '', ...lines];
}

function noise({ otherBusyCores }: BenchRecord): string[] {
  const most = Math.max(0, ...otherBusyCores);
  if (most <= quietCores) return [];
  return [
    `**The machine was not quiet**: others kept up to ${most.toFixed(1)} of its cores busy. Read the ratios, of CPU first.`,
  ];
}

function writeCharts(record: BenchRecord): string[] {
  return [...loadCharts(record)].map(([name, svg]) => {
    const path = join(resultsDirectory, `${name}.svg`);
    writeFileSync(path, svg);
    return path;
  });
}
