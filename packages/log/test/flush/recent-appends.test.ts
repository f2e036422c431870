/** Tests that the buffer of recent appends returns either exactly the file's bytes or nothing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { RecentAppends } from '../../src/flush/recent-appends.ts';

const maxBytes = 40;

function bytesAt(position: number, length: number): Uint8Array {
  return Uint8Array.from({ length }, (_, i) => (position + i) % 251);
}

const step = fc.record({
  length: fc.oneof({ weight: 9, arbitrary: fc.integer({ min: 1, max: 12 }) }, fc.integer({ min: 1, max: 2 * maxBytes })),
  /** The fraction of the unsynced bytes that becomes durable after this append. */
  safeShare: fc.constantFrom(0, 0, 0.5, 0.8, 1),
});

test('copied bytes always match the file content', async () => {
  await fc.assert(
    fc.property(fc.nat(100), fc.array(step, { maxLength: 40 }), (start, steps) => {
      const recent = new RecentAppends(maxBytes);
      let end = start;
      let safe = start;
      for (const { length, safeShare } of steps) {
        recent.add(bytesAt(end, length), end);
        end += length;
        const target = new Uint8Array(end - safe);
        const isCopied = recent.copyTo(target, safe);
        if (isCopied) assert.deepEqual(target, bytesAt(safe, end - safe));
        if (end - safe > maxBytes) assert.equal(isCopied, false);
        safe += Math.floor((end - safe) * safeShare);
        recent.forgetBelow(safe);
      }
    }),
  );
});

test('small appends since the last sync are available in memory', () => {
  const recent = new RecentAppends(maxBytes);
  for (let position = 0; position < 100; position += 10) {
    recent.add(bytesAt(position, 5), position);
    recent.add(bytesAt(position + 5, 5), position + 5);
    const target = new Uint8Array(10);
    assert.equal(recent.copyTo(target, position), true);
    assert.deepEqual(target, bytesAt(position, 10));
    recent.forgetBelow(position + 10);
  }
});

test('clear discards the appends of the previous segment', () => {
  const recent = new RecentAppends(maxBytes);
  recent.add(bytesAt(0, 10), 0);
  recent.clear();
  assert.equal(recent.copyTo(new Uint8Array(10), 0), false);
  recent.add(bytesAt(3, 5), 0);
  const target = new Uint8Array(5);
  assert.equal(recent.copyTo(target, 0), true);
  assert.deepEqual(target, bytesAt(3, 5));
});
