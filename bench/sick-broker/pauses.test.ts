/** Tests how the sick-broker benchmark finds stalls and gaps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { longestGapMs, stallsOf } from './pauses.ts';

test('consecutive slow writes are one stall, and a single slow write is none', () => {
  const writes = [0, 400, 800, 5_000].map((startMs) => ({ startMs, endMs: startMs + 300 }));
  assert.deepEqual(stallsOf(writes), [{ startMs: 0, endMs: 1_100 }]);
});

test('a load that has not resumed has an infinite gap', () => {
  assert.equal(longestGapMs([500, 1_200, 8_200, 9_000], 1_000, 10_000), 7_000);
  assert.equal(longestGapMs([500, 1_200, 11_000], 1_000, 10_000), Infinity);
});
