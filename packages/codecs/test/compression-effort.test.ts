/** Tests that the compression level is lowered as the input grows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codecGzip, codecZstd } from '@jackdaw/protocol';
import { nodeCodecs } from '../src/codecs.ts';
import { compressionEffort } from '../src/compression-effort.ts';

const mebibyte = 1024 * 1024;
const sizes = [16 * 1024, 256 * 1024, mebibyte, 4 * mebibyte, 100 * mebibyte];

test('the level falls as the input grows, and never exceeds the requested one', () => {
  const levelsOf = (codec: 1 | 4, level?: number): number[] => sizes.map((size) => compressionEffort(codec, size, level).level);
  assert.deepEqual(levelsOf(codecGzip, 9), [9, 7, 6, 4, 1]);
  assert.deepEqual(levelsOf(codecGzip, -1), [6, 6, 6, 4, 1]);
  assert.deepEqual(levelsOf(codecGzip), [6, 6, 6, 4, 1]);
  assert.deepEqual(levelsOf(codecGzip, 2), [2, 2, 2, 2, 1]);
  assert.deepEqual(levelsOf(codecZstd, 22), [22, 15, 9, 3, 3]);
  assert.deepEqual(levelsOf(codecZstd), [3, 3, 3, 3, 3]);
  assert.deepEqual(levelsOf(codecZstd, -5), [-5, -5, -5, -5, -5]);
});

test('the codecs compress a large input at the lowered level', () => {
  const bytes = Buffer.alloc(8 * mebibyte, 'a line of text that repeats');
  const isSame = (codec: 1 | 4, level: number, lowered: number): boolean =>
    Buffer.compare(nodeCodecs.compress(codec, bytes, level), nodeCodecs.compress(codec, bytes, lowered)) === 0;
  assert.ok(isSame(codecGzip, 9, 1));
  assert.ok(isSame(codecZstd, 22, 3));
});
