/** Tests how the brokers' series are combined into a chart. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chartPoints } from '../src/stats/chart-points.ts';

const stepMs = 60_000;
const traffic = (step: number, bytes: number) => ({ atMs: step * stepMs, values: [1, 2, bytes] });
const lag = (step: number, lagRecords: number) => ({ atMs: step * stepMs, lagRecords, lagMs: 0, consumeRate: 0 });

test('sizes are summed, the highest lag wins, and gaps and unknown values are null', () => {
  const sources = {
    traffic: [[traffic(0, 10), traffic(2, 10)], [traffic(0, 5)]],
    lag: [
      [lag(0, 3), lag(2, 3)],
      [lag(0, 7), lag(2, Number.NaN)],
    ],
  };
  assert.deepEqual(
    chartPoints(sources, stepMs, 2.9 * stepMs).map((point) => [point.bytes, point.lag]),
    [
      [15, 7],
      [null, null],
      [10, null],
    ],
  );
});

test('a new step is omitted while a broker may still report it', () => {
  const sources = { traffic: [[traffic(0, 10), traffic(1, 10)], [traffic(0, 5)]] };
  assert.equal(chartPoints(sources, stepMs, stepMs + 5_000).length, 1);
  assert.equal(chartPoints(sources, stepMs, stepMs + 40_000).length, 2);
  assert.deepEqual(chartPoints({}, stepMs, stepMs), []);
});
