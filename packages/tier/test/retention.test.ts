/** Tests what a leader uploads and deletes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  claimManifest,
  deletablePieces,
  divergedRetentionMs,
  localStartOf,
  logStartOf,
  RetentionForecast,
  uploadEndOf,
  withStart,
  type LocalLog,
  type TierSettings,
} from '../src/index.ts';
import { logOf, manifestOf, pieceOf } from './manifests.ts';

const unlimited: TierSettings = {
  retentionMs: -1,
  retentionBytes: -1,
  localRetentionMs: -1,
  localRetentionBytes: -1,
  copyLagMs: 0,
  copyLagBytes: -1,
  isCopyDisabled: false,
};
const settings = (changes: Partial<TierSettings>): TierSettings => ({ ...unlimited, ...changes });
const writer = logOf([0, 0]);

/** Four segments of 100 offsets and 1,000 bytes, which are 400, 300, 200 and 100 ms old. */
const log: LocalLog = {
  startOffset: 0,
  segments: [0, 100, 200, 300].map((baseOffset) => {
    const timeMs = 600 + baseOffset;
    return { baseOffset, endOffset: baseOffset + 100, sizeBytes: 1_000, maxTimestamp: timeMs, lastAppendMs: timeMs };
  }),
  stableEndOffset: 400,
  cleanupLimit: 400,
  nowMs: 1_000,
};

test('closed segments are uploaded, but not beyond an open transaction', () => {
  assert.equal(uploadEndOf(log, unlimited), 300);
  assert.equal(uploadEndOf({ ...log, stableEndOffset: 250 }, unlimited), 200);
  assert.equal(uploadEndOf(log, settings({ isCopyDisabled: true })), 0);
});

test('the active segment is uploaded once local retention has expired it', () => {
  assert.equal(uploadEndOf(log, settings({ localRetentionMs: 100 })), 300);
  assert.equal(uploadEndOf(log, settings({ localRetentionMs: 99 })), 400);
});

test('either copy lag makes a segment due', () => {
  assert.equal(uploadEndOf(log, settings({ copyLagMs: 400 })), 100);
  assert.equal(uploadEndOf(log, settings({ copyLagMs: 400, copyLagBytes: 2_000 })), 200);
  assert.equal(uploadEndOf(log, settings({ copyLagMs: -1 })), 0);
});

test('H1: local retention deletes only segments that the manifest covers, wherever its pieces end', () => {
  const eager = settings({ localRetentionMs: 1, localRetentionBytes: 1 });
  assert.equal(localStartOf(manifestOf(writer), log, eager), 0);
  assert.equal(localStartOf(manifestOf(writer, pieceOf(0, 130), pieceOf(130, 299)), log, eager), 200);
});

test('local retention keeps its size and its time, and does not apply while copying is disabled', () => {
  const manifest = manifestOf(writer, pieceOf(0, 400));
  assert.equal(localStartOf(manifest, log, settings({ localRetentionBytes: 2_001 })), 100);
  assert.equal(localStartOf(manifest, log, settings({ localRetentionMs: 250 })), 200);
  assert.equal(localStartOf(manifest, log, settings({ localRetentionMs: 1, isCopyDisabled: true })), 0);
  assert.equal(localStartOf(withStart(manifest, 42, writer), { ...log, stableEndOffset: 10 }, unlimited), 42);
});

test('total retention counts each record once, in the tier or on disk', () => {
  const manifest = manifestOf(writer, pieceOf(0, 100), pieceOf(100, 200));
  assert.equal(logStartOf(manifest, log, settings({ retentionBytes: 3_001 })), 0);
  assert.equal(logStartOf(manifest, log, settings({ retentionBytes: 3_000 })), 100);
  assert.equal(logStartOf(manifest, log, settings({ retentionBytes: 1_000 })), 300);
  assert.equal(logStartOf(manifest, { ...log, cleanupLimit: 250 }, settings({ retentionMs: 1 })), 200);
});

test('D26: the expiry limit stops retention by time, but not by size', () => {
  const manifest = manifestOf(writer, pieceOf(0, 100), pieceOf(100, 200));
  assert.equal(logStartOf(manifest, log, settings({ retentionMs: 1 }), 199), 100);
  assert.equal(logStartOf(manifest, log, settings({ retentionMs: 1, retentionBytes: 1_000 }), 0), 300);
});

test('a piece with a timestamp in the future expires by the time of its last append', () => {
  const manifest = manifestOf(writer, pieceOf(0, 100, { maxTimestamp: 9_000, lastAppendMs: 100 }));
  assert.equal(logStartOf(manifest, log, settings({ retentionMs: 900 })), 0);
  assert.equal(logStartOf(manifest, log, settings({ retentionMs: 899 })), 100);
});

test('B24: pieces and segments expire by their arrival if that is later than their timestamps', () => {
  const manifest = manifestOf(writer, pieceOf(0, 100, { maxTimestamp: 1, arrivalMs: 600 }));
  assert.equal(logStartOf(manifest, log, settings({ retentionMs: 400 })), 0);
  assert.equal(logStartOf(manifest, log, settings({ retentionMs: 399 })), 100);
  const late = { ...log, segments: log.segments.map((segment) => ({ ...segment, arrivalMs: 950 })) };
  assert.equal(logStartOf(manifest, late, settings({ retentionMs: 50 })), 100);
  assert.equal(logStartOf(manifest, late, settings({ retentionMs: 49 })), 400);
});

test('a time index alone does not expire a segment that the tier lacks', () => {
  const segments = log.segments.map((segment) => ({ ...segment, maxTimestamp: 1 }));
  assert.equal(logStartOf(manifestOf(writer), { ...log, segments }, settings({ retentionMs: 500 })), 0);
});

test('retired pieces are deleted after the delay, and diverged ones after a week', () => {
  const manifest = claimManifest(
    withStart(manifestOf(writer, pieceOf(0, 100), pieceOf(100, 200)), 100, writer),
    logOf([1, 100]),
    100,
  );
  const countAt = (ageMs: number): number => deletablePieces(manifest, 1_000 + ageMs, 60).length;
  assert.deepEqual([59, 60, divergedRetentionMs - 1, divergedRetentionMs].map(countAt), [0, 1, 1, 2]);
});

test('the forecast follows the nearer limit', () => {
  const forecast = new RetentionForecast(manifestOf(writer, pieceOf(0, 100), pieceOf(100, 200)));
  assert.deepEqual(forecast.of(50, log, settings({ retentionMs: 2_000 })), { used: 0.25, expiresInMs: 1_500 });
  assert.deepEqual(forecast.of(50, log, settings({ retentionMs: 2_000, retentionBytes: 6_000 })), {
    used: 0.5,
    expiresInMs: null,
  });
  assert.deepEqual(forecast.of(250, log, settings({ retentionBytes: 4_000 })), { used: 0.25, expiresInMs: null });
});
