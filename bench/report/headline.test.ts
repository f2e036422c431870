/** Tests the tables of a headline run. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { headlineWorks } from '../rows/headline.ts';
import { headlineReport } from './headline.ts';
import { recordOf } from './record-fixture.ts';

/** Returns the report of a run in which every metric has these values. */
function reportOf(jackdaw: readonly number[], kafka: readonly number[]): string {
  const roundRatios = kafka.map((theirs, round) => (jackdaw[round] ?? 0) / theirs);
  const specs = headlineWorks.flatMap(({ figures }) => figures);
  return headlineReport(recordOf({ figures: specs.map((spec) => ({ ...spec, values: { jackdaw, kafka }, roundRatios })) }));
}

test('the headline workloads declare every metric that the tables show', () => {
  assert.doesNotMatch(reportOf([2], [1]), /\| – /);
});

test('a ratio has the range of the rounds, its goal and a verdict', () => {
  assert.match(
    reportOf([110, 120, 130], [100, 100, 100]),
    /produce 1 KiB .*\| 1\.20 × \(1\.10–1\.30\) +\| ≥ 1\.15 ×: met +\| 1\.20 × \(1\.10–1\.30\) +\| ≤ 0\.55 ×: missed/,
  );
});

test('the published values are rounded, and the better one is bold', () => {
  const report = reportOf([125_794], [25.94]);
  assert.ok(report.includes('| produce 100-byte records | **126,000/s** | 26/s |'));
  assert.ok(report.includes('| peak memory per broker | 126,000 MB | **26 MB** |'));
});

test('no value is bold if the rounds disagree or the medians are close', () => {
  assert.doesNotMatch(reportOf([90, 120, 130], [100, 100, 100]), /\*\*/);
  assert.doesNotMatch(reportOf([102, 103, 104], [100, 100, 100]), /\*\*/);
});

test('an interrupted run shows what it has measured', () => {
  assert.ok(reportOf([30], []).includes('| produce 1 KiB records | 30 MB/s | – |'));
});

test('a run without a peer is rejected', () => {
  assert.throws(() => headlineReport(recordOf({ sides: recordOf().sides.slice(0, 1) })), /does not compare/);
});
