/** Tests merging of share state batches. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { applyBatches, combineBatches } from '../../src/share-state/state-batches.ts';
import type { StateBatch } from '../../src/share-state/types.ts';

const available = 0;
const acknowledged = 2;

/** `10-20:2x3`: the records 10 to 20 are in state 2 and were delivered three times. */
function parse(text: string): StateBatch[] {
  return text.split(' ').map((part) => {
    const [firstOffset = 0, lastOffset = 0, deliveryState = 0, deliveryCount = 0] = part.split(/[-:x]/).map(Number);
    return { firstOffset, lastOffset, deliveryState, deliveryCount, dueMs: 0, backoffMs: 0, postponements: 0, lastError: null };
  });
}

function format(batches: readonly StateBatch[]): string {
  return batches
    .map(({ firstOffset, lastOffset, deliveryState, deliveryCount }) => {
      return `${firstOffset}-${lastOffset}:${deliveryState}x${deliveryCount}`;
    })
    .join(' ');
}

function combined(text: string, startOffset = -1): string {
  return format(combineBatches(parse(text), startOffset));
}

test('batches are sorted by offset, and adjacent equal batches are merged', () => {
  assert.equal(combined('110-119:0x1 100-109:0x1'), '100-119:0x1');
  assert.equal(combined('100-109:0x1 111-119:0x1'), '100-109:0x1 111-119:0x1');
  assert.equal(combined('100-109:0x1 110-119:0x2'), '100-109:0x1 110-119:0x2');
});

test('the higher delivery count wins an overlap, then the higher state', () => {
  assert.equal(combined('100-119:0x1 105-109:0x2'), '100-104:0x1 105-109:0x2 110-119:0x1');
  assert.equal(combined('105-109:2x1 100-119:0x1'), '100-104:0x1 105-109:2x1 110-119:0x1');
  assert.equal(combined('100-110:0x1 100-110:0x1'), '100-110:0x1');
});

test('records below the start offset are dropped', () => {
  assert.equal(combined('90-99:2x1 95-104:2x1 105-110:0x1', 100), '100-104:2x1 105-110:0x1');
  assert.equal(combined('90-99:2x1', 100), '');
});

const batch = fc
  .record({
    firstOffset: fc.integer({ min: 0, max: 40 }),
    length: fc.integer({ min: 1, max: 12 }),
    deliveryState: fc.constantFrom(available, acknowledged, 4),
    deliveryCount: fc.integer({ min: -1, max: 4 }),
  })
  .map(({ length, ...rest }) => ({
    ...rest,
    dueMs: 0,
    backoffMs: 0,
    postponements: 0,
    lastError: null,
    lastOffset: rest.firstOffset + length - 1,
  }));

function winnerAt(batches: readonly StateBatch[], offset: number): string | null {
  const there = batches.filter(({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset);
  const [first] = there.toSorted((a, b) => b.deliveryCount - a.deliveryCount || b.deliveryState - a.deliveryState);
  return first === undefined ? null : `${first.deliveryState}x${first.deliveryCount}`;
}

test('each offset gets the winning state, regardless of batch order', async () => {
  await fc.assert(
    fc.property(fc.array(batch, { maxLength: 8 }), fc.integer({ min: -1, max: 30 }), (batches, startOffset) => {
      const result = combineBatches(batches, startOffset);
      for (let offset = 0; offset < 60; offset++) {
        assert.equal(winnerAt(result, offset), offset < startOffset ? null : winnerAt(batches, offset), `offset ${offset}`);
      }
      for (const [i, { firstOffset }] of result.entries()) assert.ok(i === 0 || firstOffset > (result[i - 1]?.lastOffset ?? 0));
      assert.deepEqual(combineBatches(batches.toReversed(), startOffset), result);
      assert.deepEqual(applyBatches(batches.slice(0, 4), batches.slice(4), startOffset), result);
    }),
  );
});

test('150,000 nested batches in different states are combined', () => {
  const count = 150_000;
  const nested = Array.from({ length: count }, (_, i) => {
    return {
      firstOffset: i,
      lastOffset: 2 * count - i,
      deliveryState: i % 5,
      deliveryCount: Math.floor(i / 5),
      dueMs: 0,
      backoffMs: 0,
      postponements: 0,
      lastError: null,
    };
  });
  assert.equal(combineBatches(nested, -1).length, 2 * count - 1);
});
