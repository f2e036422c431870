/**
 * Tests parsing and validation of the `--range` option of `consume`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseOffsetRanges } from '../../src/input/offset-ranges.ts';

const others = { offset: undefined, partition: undefined, group: undefined, 'from-beginning': false };

test('ranges are parsed into partitions with start and exclusive end offsets', () => {
  assert.deepEqual(parseOffsetRanges({ ...others, range: ['0:17-42,2:5', '1:0'] }), [
    { partition: 0, from: 17, to: 43 },
    { partition: 2, from: 5, to: 6 },
    { partition: 1, from: 0, to: 1 },
  ]);
  assert.equal(parseOffsetRanges({ ...others, range: undefined }), null);
});

test('malformed ranges, duplicate partitions and conflicting options are rejected', () => {
  for (const wrong of ['5', '0:', '0:9-3', '-1:3', '0:1-2-3', '']) {
    assert.throws(() => parseOffsetRanges({ ...others, range: [wrong] }), /is not a valid range/, wrong);
  }
  assert.throws(() => parseOffsetRanges({ ...others, range: ['0:1,0:2'] }), /partition 0 twice/);
  assert.throws(() => parseOffsetRanges({ ...others, range: ['0:1'], group: 'g' }), /cannot be combined with --group/);
  assert.throws(() => parseOffsetRanges({ ...others, range: ['0:1'], 'from-beginning': true }), /--from-beginning/);
});
