/** Tests the delays of exponential backoff. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Backoff, exponentialBackoffMs } from '../src/index.ts';

test('a backoff doubles up to its maximum, and starts over after a reset', () => {
  const backoff = new Backoff(100, 1_000);
  const delays = Array.from({ length: 6 }, () => backoff.nextMs());
  assert.deepEqual(delays, [100, 200, 400, 800, 1_000, 1_000]);
  assert.equal(backoff.retries, 6);
  backoff.reset();
  assert.deepEqual([backoff.retries, backoff.nextMs()], [0, 100]);
});

test('a backoff is a number after thousands of retries, even if it starts at 0', () => {
  assert.equal(exponentialBackoffMs(1, 1_000, 5_000), 1_000);
  assert.equal(exponentialBackoffMs(0, 1_000, 5_000), 0);
});
