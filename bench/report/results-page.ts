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

The newest result of each metric, from this release or the previous one. [Performance](../docs/reference/performance.md) has
the main figures, and [Benchmarks](../docs/internals/benchmarks.md#rows) describes each row and the method.
\`npm run bench -- report\` generates this page from the files in [results](results).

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

/** A run is flagged as noisy if other processes used more cores than this. */
const quietCores = 0.15;

/** Writes results.md, and the charts if any run includes a load sweep. Returns the written paths. */
export function writeResultsPage(): string[] {
  const records = readRecords(resultsDirectory);
  const page = join(benchDirectory, 'results.md');
  writeFileSync(page, resultsPage(records));
  const withSweep = records.find(({ figures }) => figures.some(({ row }) => row === 'load'));
  return withSweep === undefined ? [page] : [page, ...writeCharts(withSweep)];
}

/** `records` must be sorted newest first. */
export function resultsPage(records: readonly BenchRecord[]): string {
  return [preamble, currentResults(newestOf(records))].join('\n');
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

/** One table of all metrics in row order, followed by the conditions of the runs that they come from. */
export function currentResults(records: readonly BenchRecord[]): string {
  const runs = records.filter(({ figures }) => figures.length > 0);
  const shown = runs
    .flatMap((record, index) => record.figures.map((figure) => ({ record, figure, run: String(index + 1) })))
    .toSorted((a, b) => rowNumber(a.figure) - rowNumber(b.figure));
  const extraSides = optionalSides.filter(({ id }) => shown.some(({ figure }) => (figure.values[id] ?? []).length > 0));
  const extraHeadings = extraSides.map(({ heading }) => heading);
  const header = ['row', 'metric', 'unit', 'Jackdaw', 'Kafka', 'ratio', ...extraHeadings, 'release', 'run'];
  const lines = shown.map(({ record, figure, run }) => {
    const extraCells = extraSides.map(({ id }) => cell(figure.values[id] ?? []));
    return [figure.row, figure.label, figure.unit, ...resultCells(record, figure), ...extraCells, record.release, run];
  });
  const conditions = runs.map((record, index) => [String(index + 1), ...runCells(record)]);
  const microSections = records.flatMap(({ micro, release }) =>
    micro.length === 0 ? [] : [`## Micro-benchmarks of ${release}`, microTable(micro)],
  );
  return `${[
    markdown([header, ...lines]),
    '## Runs',
    markdown([['run', 'machine', 'peer', 'command', 'warm-up', 'caveats'], ...conditions]),
    ...microSections,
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
  const busyCores = Math.max(0, ...record.otherBusyCores);
  return [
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
    warmUpsOf(record).join('; ') || fixedWarmUpOf(record),
    caveatsOf(record).join('; '),
  ];
}

/** Describes the warm-up of the workloads that do not wait for the CPU time to level off. */
function fixedWarmUpOf({ figures }: BenchRecord): string {
  if (figures.some(({ row }) => row === 'P26')) return 'a minute of mixed load';
  if (figures.some(({ row, key }) => row === 'P25' && key.endsWith('.p50'))) return 'five minutes of keyed records';
  return 'new clusters';
}

/** The report that a run prints when it finishes. */
export function entry(record: BenchRecord): string {
  const { machine } = record;
  const dirty = record.isDirty ? ' with changes' : '';
  const java = machine.java === '' ? '' : `, Java ${machine.java}`;
  const rounds = record.rounds === 0 ? '' : `; ${record.rounds} rounds, scale ${record.scale}`;
  return [
    `## ${record.startedAt.slice(0, 10)}, Jackdaw ${record.release}, commit ${record.commit}${dirty}`,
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

/** Says for each side how much was written to warm it up, and whether that was enough. */
export function warmUpsOf({ sides, warmUps }: BenchRecord): string[] {
  return sides.flatMap(({ id, title }) => {
    const warmUp = warmUps[id];
    if (warmUp === undefined) return [];
    const measure = warmUp.cpuSecondsPerGb === undefined ? 'throughput' : 'CPU time per GB';
    return [`${title}: ${warmUp.gigabytes.toFixed(1)} GB, ${measure} had ${warmUp.isSteady ? '' : 'not '}levelled off`];
  });
}

function warmUpLines(record: BenchRecord): string[] {
  const lines = warmUpsOf(record).map((text) => `- ${text}.`);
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
