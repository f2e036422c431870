/** Tests which offsets count as missing from a tier. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lastGapOf, withStart } from '../src/index.ts';
import { logOf, manifestOf, pieceOf } from './manifests.ts';

const log = logOf([1, 0]);

test('a tier that reaches the local log has no gap', () => {
  const manifest = manifestOf(log, pieceOf(0, 10), pieceOf(10, 20));
  for (const localStartOffset of [0, 5, 10, 20]) assert.equal(lastGapOf(manifest, localStartOffset), null);
});

test('H4: offsets before, between and after the pieces are gaps until they are deleted', () => {
  const manifest = manifestOf(log, pieceOf(5, 10), pieceOf(15, 20));
  assert.deepEqual(lastGapOf(manifest, 30), { startOffset: 20, endOffset: 30 });
  assert.deepEqual(lastGapOf(manifest, 20), { startOffset: 10, endOffset: 15 });
  assert.deepEqual(lastGapOf(manifest, 10), { startOffset: 0, endOffset: 5 });
  assert.deepEqual(lastGapOf(withStart(manifest, 12, log), 20), { startOffset: 12, endOffset: 15 });
  assert.equal(lastGapOf(withStart(manifest, 15, log), 20), null);
});
