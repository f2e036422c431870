/** Compares the operations on offset ranges with the same operations on plain sets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mergeRanges, subtractRanges, type OffsetRange } from '../src/redrive/offset-ranges.ts';

const size = 7;

/** Returns the ranges of the offsets whose bits are set. */
function rangesOf(bits: number): OffsetRange[] {
  const offsets = Array.from({ length: size }, (_unused, offset) => offset).filter((offset) => (bits >> offset) % 2 === 1);
  return mergeRanges(offsets.toReversed().map((from) => ({ from, to: from + 1 })));
}

test('merging sorts ranges, joins those that overlap or touch, and drops empty ones', () => {
  const ranges = [
    [8, 9],
    [0, 4],
    [6, 6],
    [1, 2],
    [4, 5],
  ].map(([from = 0, to = 0]) => ({ from, to }));
  assert.deepEqual(mergeRanges(ranges), [
    { from: 0, to: 5 },
    { from: 8, to: 9 },
  ]);
});

test('subtraction agrees with set difference for all small sets', () => {
  for (let one = 0; one < 2 ** size; one++) {
    for (let other = 0; other < 2 ** size; other++)
      assert.deepEqual(subtractRanges(rangesOf(one), rangesOf(other)), rangesOf(one & ~other));
  }
});
