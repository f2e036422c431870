/**
 * Tests how a leader handles rejected appends.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Progress } from '../src/progress.ts';

test('a peer that rejects entries it had acknowledged is probed at a lower index', () => {
  const progress = new Progress(21, { maxInflightMessages: 8, maxInflightBytes: 1_000 });
  progress.onContact('disk', 20);
  assert.equal(progress.onAccepted(20, 1), true);
  // The peer's disk was restored from an old backup, and its stream was interrupted.
  progress.becomeProbe();
  assert.equal(progress.nextIndex, 21);
  assert.equal(progress.onRejected(20, 12), true);
  assert.equal(progress.matchIndex, 12);
  assert.equal(progress.nextIndex, 13);
});

test('a rejection of an earlier probe is ignored', () => {
  const progress = new Progress(21, { maxInflightMessages: 8, maxInflightBytes: 1_000 });
  progress.onContact('disk', 20);
  progress.onAccepted(20, 1);
  progress.becomeProbe();
  assert.equal(progress.onRejected(15, 12), false);
  assert.equal(progress.matchIndex, 20);
});

test('a rejection at index 0 is ignored', () => {
  const progress = new Progress(1, { maxInflightMessages: 8, maxInflightBytes: 1_000 });
  progress.onContact('disk', 0);
  assert.equal(progress.onRejected(0, 0), false);
  assert.equal(progress.matchIndex, 0);
  assert.equal(progress.nextIndex, 1);
});
