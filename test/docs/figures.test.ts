/** The comparisons with Kafka in the performance page and the README must match the results in bench/, apart from rounding. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { root } from './manual.ts';

/** Maps the label of each published row to its metric in bench/results.md. */
const figures: ReadonlyMap<string, string> = new Map([
  ['produce 1 KiB records', 'produce 1 KiB'],
  ['p99 latency at that rate', 'produce 1 KiB: latency p99 at full load'],
  ['broker CPU for producing', "produce 1 KiB: brokers' CPU"],
  ['produce JSON with lz4', 'produce JSON, lz4'],
  ['produce 100-byte records', 'produce 100 B'],
  ['produce one record per request', 'one record a request'],
  ['produce 1 KiB records in prebuilt batches', 'cheap client, 1 KiB, three replicas'],
  ['the same with 100-byte records and one replica', 'cheap client, 100 B, one replica'],
  ['consume 1 KiB records', 'consume 1 KiB, cached'],
  ['broker CPU for consuming', "consume 1 KiB, cached: brokers' CPU"],
  ['end-to-end latency at low load, p99', 'end to end, p99'],
  ['the same, p99.9', 'end to end, p99.9'],
  ['transaction commit, p99', 'commit every 100 ms, 1,000 records/s: commitTransaction, p99'],
  ['peak memory per broker', 'produce 1 KiB: memory of a node, peak'],
  ['start three brokers', 'start, 3 nodes'],
]);

const roundingTolerance = 0.05;

type Row = readonly string[];

/** Returns the page's tables. Each begins with its header, and lacks the rule below it. */
function tablesOf(path: string): Row[][] {
  const tables = readFileSync(root + path, 'utf8').match(/(?:^\|.*\n)+/gm) ?? [];
  return tables.map((table) => table.trimEnd().split('\n').toSpliced(1, 1).map(cellsOf));
}

function cellsOf(line: string): Row {
  const cells = line.split('|').slice(1, -1);
  return cells.map((cell) => cell.trim());
}

/** Returns the rows of the tables whose value columns are Jackdaw and a release of Kafka. */
function comparisonsOf(path: string): Row[] {
  const isComparison = ([, ours, theirs = '']: Row): boolean => ours === 'Jackdaw' && /Kafka \d/.test(theirs);
  return tablesOf(path).flatMap(([heading = [], ...rows]) => (isComparison(heading) ? rows : []));
}

const [header = [], ...results] = tablesOf('bench/results.md')[0] ?? [];

function resultOf(label: string, column: string): string | undefined {
  const metric = figures.get(label) ?? assert.fail(`"${label}" is not the label of a headline row`);
  const result = results.find((cells) => cells[header.indexOf('metric')] === metric) ?? assert.fail(`no result for "${metric}"`);
  return result[header.indexOf(column)];
}

const faults = comparisonsOf('bench/sick-broker.md');
const faultOf = (row: Row): Row | undefined => faults.find(([label]) => label === row[0]);

const numberOf = (text = ''): number => Number.parseFloat(text.replaceAll(/[,*]/g, ''));

function expectClose(label: string, shown: string | undefined, measured: string | undefined): void {
  const isClose = Math.abs(numberOf(shown) - numberOf(measured)) <= roundingTolerance * numberOf(measured);
  assert.ok(isClose, `${label}: the page says ${shown}, but the result is ${measured}`);
}

function expectCurrent(rows: readonly Row[]): void {
  for (const [label = '', jackdaw, kafka] of rows) {
    expectClose(label, jackdaw, resultOf(label, 'Jackdaw'));
    expectClose(label, kafka, resultOf(label, 'Kafka'));
  }
}

test('the performance page shows the current result of every headline row', () => {
  const rows = comparisonsOf('docs/reference/performance.md').filter((row) => faultOf(row) === undefined);
  assert.deepEqual(
    rows.map(([label]) => label),
    [...figures.keys()],
  );
  expectCurrent(rows);
});

test("every row of the README's benchmark table is a current result", () => {
  const rows = comparisonsOf('README.md');
  assert.ok(rows.length > 0, 'the README has no table with the columns "Jackdaw" and "Kafka VERSION"');
  expectCurrent(rows);
});

test("the performance page's failover times match the results", () => {
  const [, ...rows] = tablesOf('docs/reference/performance.md').find(([heading]) => heading?.[0]?.startsWith('fault ')) ?? [];
  assert.ok(rows.length > 0);
  assert.deepEqual(rows, rows.map(faultOf));
});

test('all headline rows come from one run', () => {
  const runs = new Set([...figures.keys()].map((label) => resultOf(label, 'run') ?? assert.fail('no column "run"')));
  assert.equal(runs.size, 1);
});

test('each table of results is followed by the release that it measured, and the README names the same ones', () => {
  const page = readFileSync(`${root}docs/reference/performance.md`, 'utf8');
  const readme = /^## Performance\n[^#]+/m.exec(readFileSync(`${root}README.md`, 'utf8'))?.[0] ?? '';
  for (const label of figures.keys()) {
    const release = resultOf(label, 'release') ?? assert.fail('no column "release"');
    assert.equal(/Jackdaw (\d+\.\d+\.\d+)/.exec(page.slice(page.indexOf(`| ${label} |`)))?.[1], release, label);
    assert.ok(readme.includes(release), `the README does not name ${release}`);
  }
});

test("the performance page's application workloads match the results", () => {
  const [, ...rows] = tablesOf('docs/reference/performance.md').find(([heading]) => heading?.[0] === 'workload') ?? [];
  assert.ok(rows.length > 0);
  for (const [label = '', ...shown] of rows) {
    const measured = ['ack p99', "brokers' CPU"].flatMap((figure) => {
      const metric = `${/^`(.+?)`/.exec(label)?.[1]}: ${figure}`;
      const result = results.find((cells) => cells[header.indexOf('metric')] === metric);
      return ['Jackdaw', 'Kafka'].map((column) => result?.[header.indexOf(column)]);
    });
    for (const [index, value] of measured.entries()) expectClose(label, shown[index], value);
  }
});
