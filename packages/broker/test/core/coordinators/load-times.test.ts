/** Tests that coordinator load time statistics cover only the last minute. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LoadTimes } from '../../../src/core/coordinators/load-times.ts';

test('load times are reported for one minute', () => {
  const times = new LoadTimes();
  assert.equal(times.stats(0), null);
  times.add(1_000, 40);
  times.add(2_000, 20);
  times.add(40_000, 60);
  assert.deepEqual(times.stats(40_000), { longestMs: 60, meanMs: 40 });
  assert.deepEqual(times.stats(61_000), { longestMs: 60, meanMs: 60 });
  assert.equal(times.stats(100_000), null);
});
