/**
 * Generates bench/results.md and the charts from the JSON files in bench/results. The page shows the newest run of each metric.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readRecords, type BenchRecord, type MeasuredFigure } from './bench-record.ts';
import { loadCharts } from './load-charts.ts';
import { pairedSection } from './paired-ratios.ts';
import { cell, figureTable, markdown, microTable, ratio, ratioCell, rowNumber } from './table.ts';

const benchDirectory = fileURLToPath(new URL('../../../bench/', import.meta.url));
export const resultsDirectory = join(benchDirectory, 'results');

const preamble = `# Benchmark results

The current result of every metric. [Performance](../docs/reference/performance.md) has the main figures and the method, and
[Benchmarks](../docs/internals/benchmarks.md#rows) describes each row. \`npm run bench -- report\` generates this page from
the files in [results](results), which also record the build that each run measured. Not every run measured the latest build.

- **Jackdaw** and **Kafka** use their default settings: Jackdaw fsyncs before it acknowledges, and Kafka does not. A further
  column gives one system the other's durability.
- A value is the median of the rounds, ± half their range.
- The **ratio** is Jackdaw's median divided by Kafka's. Above 1 is better for rates; below 1 is better for time, CPU and memory.
- Compare values only within a line, because the [runs](#runs) used different machines.
`;

/** The sides that are measured only in some runs. Each gets a column if the page has a value for it. */
const optionalSides = [
  { id: 'page-cache', heading: 'Jackdaw, page cache' },
  { id: 'kafka-fsync', heading: 'Kafka, fsync' },
] as const;

/** Maps a metric of `headline` to the metrics that measure the same thing under another key. Their older values are hidden. */
const supersededKeys: ReadonlyMap<string, readonly string[]> = new Map([
  ['failover.kill', ['gap.leader.p50', 'gap.leader.p99']],
  ['start.3', ['start.3.format']],
]);

/** A run is flagged as noisy if other processes used more cores than this. */
const quietCores = 0.15;

/** Writes results.md, and the charts if any run includes a load sweep. Returns the written paths. */
export function writeResultsPage(): string[] {
  const records = readRecords(resultsDirectory);
  const page = join(benchDirectory, 'results.md');
  writeFileSync(page, [preamble, currentResults(newestOf(records))].join('\n'));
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
    for (const key of figures.flatMap((figure) => [figure.key, ...(supersededKeys.get(figure.key) ?? [])])) seen.add(key);
    const micro = hasMicro ? [] : record.micro;
    hasMicro ||= record.micro.length > 0;
    return figures.length + micro.length === 0 ? [] : [{ ...record, figures, micro }];
  });
  return kept.toSorted((a, b) => (a.startedAt < b.startedAt ? 1 : -1));
}

/** One table of all metrics in row order, followed by the conditions of the runs that they come from. */
export function currentResults(records: readonly BenchRecord[]): string {
  const runs = records.filter(({ figures }) => figures.length > 0);
  const shown = runs
    .flatMap((record, index) => record.figures.map((figure) => ({ record, figure, run: String(index + 1) })))
    .toSorted((a, b) => rowNumber(a.figure) - rowNumber(b.figure));
  const extraSides = optionalSides.filter(({ id }) => shown.some(({ figure }) => (figure.values[id] ?? []).length > 0));
  const header = ['row', 'metric', 'unit', 'Jackdaw', 'Kafka', 'ratio', ...extraSides.map(({ heading }) => heading), 'run'];
  const lines = shown.map(({ record, figure, run }) => {
    const extraCells = extraSides.map(({ id }) => cell(figure.values[id] ?? []));
    return [figure.row, figure.label, figure.unit, ...resultCells(record, figure), ...extraCells, run];
  });
  const conditions = runs.map((record, index) => [String(index + 1), ...runCells(record)]);
  const micro = records.flatMap((record) => (record.micro.length === 0 ? [] : ['## Micro-benchmarks', microTable(record.micro)]));
  return `${[
    markdown([header, ...lines]),
    '## Runs',
    markdown([['run', 'machine', 'peer', 'command', 'caveats'], ...conditions]),
    ...micro,
  ].join('\n\n')}\n`;
}

function resultCells({ sides }: BenchRecord, figure: MeasuredFigure): string[] {
  const [jackdaw, kafka] = ['jackdaw', 'kafka'].map((id) => sides.find((side) => side.id === id));
  return [
    cell(figure.values.jackdaw ?? []),
    cell(figure.values.kafka ?? []),
    ratioCell(jackdaw === undefined || kafka === undefined ? undefined : ratio(figure, jackdaw, kafka)),
  ];
}

export function caveatsOf(record: BenchRecord): string[] {
  const { sides, warmUps = {} } = record;
  const busyCores = Math.max(0, ...record.otherBusyCores);
  return [
    ...(record.warmUps === undefined || Object.keys(warmUps).length === 0 ? ['no full warm-up'] : []),
    ...sides.filter(({ id }) => warmUps[id]?.isSteady === false).map(({ title }) => `warm-up not steady for ${title}`),
    ...(busyCores > quietCores ? [`background load of up to ${busyCores.toFixed(1)} cores`] : []),
    ...record.failures.map(({ work, side, message }) => `${work} failed for ${side} (${message.replaceAll('|', '/')})`),
  ];
}

function runCells(record: BenchRecord): string[] {
  const { machine, sides } = record;
  return [
    `${machine.cpu}, ${machine.cores} cores, ${machine.memoryGib} GiB, Node.js ${machine.node}`,
    sides.find(({ isPeer }) => isPeer)?.title ?? '',
    `\`${record.command}\``,
    caveatsOf(record).join('; '),
  ];
}

/** The report that a run prints when it finishes. */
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
  return [
    '',
    'On disk when a record is acknowledged:',
    '',
    ...synced,
    ...warmUpLines(record),
    '',
    figureTable(record),
    ...pairedSection(record),
  ];
}

function warmUpLines({ sides, warmUps = {} }: BenchRecord): string[] {
  const lines = sides.flatMap(({ id, title }) => {
    const warmUp = warmUps[id];
    if (warmUp === undefined) return [];
    const last = warmUp.mbPerSecond.slice(-3).join(', ');
    const verdict = warmUp.isSteady ? '' : ' (**not steady**)';
    return [`- ${title}: ${warmUp.gigabytes.toFixed(1)} GB, the last runs at ${last} MB/s${verdict}.`];
  });
  return lines.length === 0 ? [] : ['', 'Written to warm the brokers up:', '', ...lines];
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
