/** Tests the storage of chart history: its range, precision, gaps and limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expectDefined } from '@jackdaw/base';
import { SeriesTable } from '../../../src/features/lag/series-table.ts';

const minute = 60_000;
const startMs = 1_800_000_000_000;

function tableWithSeries() {
  const table = new SeriesTable(['mean', 'last'], () => 2);
  const series = expectDefined(table.allocate(), 'the table has room');
  const sample = (afterMs: number, values: readonly number[]): void => {
    table.beginSample(startMs + afterMs);
    table.write(series, values);
  };
  const read = (isLong: boolean, afterMs: number): number[][] =>
    table
      .read(series, isLong, startMs + afterMs)
      .map(({ atMs, values }) => [(atMs - startMs) / minute, ...values.map(Math.round)]);
  return { table, series, sample, read };
}

test('after a day of samples, a series has the last six hours and the last 30 minutes', () => {
  const { sample, read } = tableWithSeries();
  for (let minutes = 0; minutes <= 1_440; minutes++) sample(minutes * minute, [7, minutes % 1_000]);
  const [long, short] = [read(true, 1_440 * minute), read(false, 1_440 * minute)];
  assert.deepEqual([long.length, long[0], long.at(-1)], [73, [1_080, 7, 84], [1_440, 7, 440]]);
  assert.deepEqual([short.length, short[0]], [31, [1_410, 7, 410]]);
});

test('a step holds the mean of rates and the last of other values', () => {
  const { sample, read } = tableWithSeries();
  for (const [i, value] of [10, 20, 60].entries()) sample(i * 10_000, [value, value]);
  assert.deepEqual(read(false, 30_000), [[0, 30, 60]]);
});

test('unknown values and steps without a sample are not zero', () => {
  const { sample, read } = tableWithSeries();
  sample(0, [0, Number.NaN]);
  sample(2 * minute, [Number.NaN, 0]);
  assert.deepEqual(read(false, 3 * minute), [
    [0, 0, Number.NaN],
    [2, Number.NaN, 0],
  ]);
  assert.deepEqual(read(false, 40 * minute), []);
});

test('large values are accurate to 0.04 %', () => {
  const { table, series, sample } = tableWithSeries();
  for (const value of [123_456, 9.87e12, Number.MAX_SAFE_INTEGER]) {
    sample(0, [0, value]);
    assert.ok(Math.abs((table.read(series, true, startMs)[0]?.values[1] ?? 0) / value - 1) < 0.0004, String(value));
  }
});

test('a full table reuses a released series without its values', () => {
  const { table, series, sample, read } = tableWithSeries();
  sample(0, [1, 1]);
  assert.deepEqual([table.allocate(), table.allocate()], [1, null]);
  table.release(series);
  assert.equal(table.allocate(), series);
  assert.deepEqual(read(true, 0), []);
});
