/** Tests which pieces a manifest keeps when its deletions are taken back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lastGapOf, rewindManifest, tierEndOf, type Manifest, type Piece } from '../src/index.ts';

const sizes = { uploadId: 1, dataBytes: 9, footerBytes: 1 };
const times = { maxTimestamp: 0, lastAppendMs: 0 };
const pieceAt = (baseOffset: number): Piece => ({
  baseOffset,
  endOffset: baseOffset + 10,
  ...sizes,
  ...times,
  lastBatchCrc: 0,
  isTruncated: false,
});

const trimmed: Manifest = {
  quorumGeneration: 0,
  leaderEpoch: 1,
  revision: 9,
  startOffset: 20,
  copiedEndOffset: 30,
  epochs: [],
  pieces: [pieceAt(20)],
  retired: [{ baseOffset: 10, uploadId: 1, sizeBytes: 10, retiredAtMs: 0, isDiverged: false }],
};
const rewind = (localStartOffset: number): Manifest =>
  rewindManifest(trimmed, { startOffset: 0, localStartOffset, stored: [10, 20].map(pieceAt), nowMs: 5 });

test('H12: a stored piece is no longer retired, and a missing one is a gap', () => {
  const manifest = rewind(30);
  assert.deepEqual([manifest.pieces, manifest.retired], [[10, 20].map(pieceAt), []]);
  assert.deepEqual(lastGapOf(manifest, 30), { startOffset: 0, endOffset: 10 });
});

test('H1: missing records that are still on disk are uploaded again', () => {
  const manifest = rewind(0);
  assert.deepEqual([tierEndOf(manifest), manifest.retired.map(({ isDiverged }) => isDiverged)], [0, [true, true]]);
});
