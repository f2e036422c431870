/** The README's figures must match bench/results.md and docs/reliability.md, apart from rounding. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { root } from './manual.ts';

/** Maps each README row to its metric, and to the columns of bench/results.md that hold its two values. */
const figures: ReadonlyMap<string, readonly [metric: string, ours?: string, kafka?: string]> = new Map([
  ['produce 1 KiB records', ['produce 1 KiB']],
  ['p99 latency at that rate', ['produce 1 KiB: latency p99 at full load']],
  ['produce 100-byte records', ['produce 100 B']],
  ['produce one record per request', ['one record a request']],
  ['consume 1 KiB records', ['consume 1 KiB, cached']],
  ['broker CPU for consuming', ["consume 1 KiB, cached: brokers' CPU"]],
  ['peak memory per broker', ['produce 1 KiB: memory of a node, peak']],
  ['both fsync', ['produce 1 KiB', 'Jackdaw', 'Kafka, fsync']],
  ['neither fsyncs', ['produce 1 KiB', 'Jackdaw, page cache', 'Kafka']],
]);

/** Maps each README row to a fault in docs/reliability.md. */
const failovers: ReadonlyMap<string, string> = new Map([
  ["the leader's process is killed", "kill a partition's leader"],
  ['the leader stops responding, like a dead machine', 'pause a leader for 12 s'],
]);

const roundingTolerance = 0.05;

function rowsOf(path: string): string[][] {
  const lines = readFileSync(root + path, 'utf8').split('\n');
  return lines.filter((line) => line.startsWith('|')).map((line) => line.split('|').map((cell) => cell.trim()));
}

const numberOf = (text = ''): number => Number.parseFloat(text.replaceAll(/[,*]/g, ''));

function expectClose(label: string, shown: string | undefined, measured: string | undefined): void {
  const isClose = Math.abs(numberOf(shown) - numberOf(measured)) <= roundingTolerance * numberOf(measured);
  assert.ok(isClose, `${label}: the README says ${shown}, but the result is ${measured}`);
}

const readme = rowsOf('README.md').filter(([, , ours]) => ours !== 'Jackdaw');
const readmeRow = (label: string): string[] => readme.find((cells) => cells[1] === label) ?? assert.fail(label);

test("the README's benchmark figures are the current results, all from one run", () => {
  const [header = [], ...results] = rowsOf('bench/results.md');
  const runs = new Set<string | undefined>();
  for (const [label, [metric, ours = 'Jackdaw', kafka = 'Kafka']] of figures) {
    const result = results.find((cells) => cells[2] === metric) ?? assert.fail(metric);
    expectClose(label, readmeRow(label)[2], result[header.indexOf(ours)]);
    expectClose(label, readmeRow(label)[3], result[header.indexOf(kafka)]);
    runs.add(result[header.indexOf('run')]);
  }
  assert.equal(runs.size, 1);
});

test("the README's failover times are those of the fault injection results", () => {
  for (const [label, fault] of failovers) {
    const result = rowsOf('docs/reliability.md').find((cells) => cells[1] === fault) ?? assert.fail(fault);
    expectClose(label, readmeRow(label)[2], result[3]);
    expectClose(label, readmeRow(label)[3], result[5]);
  }
});
