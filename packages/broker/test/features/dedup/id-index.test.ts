/** Tests the expiry and the memory of the deduplication index. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Limits } from '@jackdaw/base';
import { bytesOfId, IdIndex } from '../../../src/features/dedup/id-index.ts';

const windowMs = 600_000;

test('an id is known for at least the window, and its memory is freed in bounded steps', () => {
  const index = new IdIndex(windowMs);
  for (let i = 0; i < 100; i++) index.add(`id-${i}`, 1);
  index.add('id-0', 5_000);
  assert.equal(index.has('id-1', 1 + windowMs), true);
  const nowMs = 1_001 + windowMs;
  assert.deepEqual([index.has('id-1', nowMs), index.has('id-0', nowMs)], [false, true]);
  assert.deepEqual([index.expire(nowMs, 60), index.expire(nowMs, 60)], [true, false]);
  assert.equal(index.bytes, bytesOfId('id-0'));
});

test("1,000 ids per second of 200 characters fit a queue's default window in a broker with 1 GiB", () => {
  const limits = new Limits({ clock: { monotonicMs: () => 0, wallMs: () => 0 }, memoryBytes: 2 ** 30, heapBytes: 2 ** 29 });
  assert.ok((windowMs + 2_000) * bytesOfId('x'.repeat(200)) <= limits.ledgerOf('dedupIds').capacity);
});
