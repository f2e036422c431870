/**
 * Tests when a follower counts as caught up. Lag is measured in time, not in records (A16).
 *
 * Position reports are pipelined, so a busy partition has several per round trip and an idle one has none.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FollowerProgress, type FollowerPosition } from '../src/index.ts';

const lagTimeMaxMs = 1_000;

function positionAt(fetchOffset: number, durableOffset = fetchOffset): FollowerPosition {
  return { brokerEpoch: 102, fetchOffset, durableOffset, logStartOffset: 0 };
}

test('A16: the lag timer of an ISR member starts at the election', () => {
  const progress = new FollowerProgress(2, 100);
  assert.equal(progress.hasReported, false);
  assert.equal(progress.isCaughtUp(10, 1_100, lagTimeMaxMs), true);
  assert.equal(progress.isCaughtUp(10, 1_101, lagTimeMaxMs), false);
});

test('A16: a burst of appends does not make a caught-up follower lag', () => {
  const progress = new FollowerProgress(2, 0);
  progress.onReport(positionAt(10), 10, 5_000);
  assert.equal(progress.isCaughtUp(1_000_000, 5_500, lagTimeMaxMs), true);
});

test('A16: a follower of an idle partition is not lagging right after the next append', () => {
  const progress = new FollowerProgress(2, 0);
  progress.onReport(positionAt(10), 10, 0);
  progress.observe(10, 60_000);
  assert.equal(progress.isCaughtUp(11, 60_500, lagTimeMaxMs), true);
  progress.observe(11, 60_500);
  assert.equal(progress.isCaughtUp(11, 61_001, lagTimeMaxMs), false);
});

test('A16: a follower stays caught up under steady load with pipelined reports', () => {
  const progress = new FollowerProgress(2, 0);
  // The leader appends ten records per millisecond. The follower is always 20 ms behind, so it never reaches the log end.
  for (let nowMs = 1; nowMs < 10_000; nowMs++) {
    const leaderEnd = nowMs * 10;
    progress.onReport(positionAt(Math.max(0, leaderEnd - 200)), leaderEnd, nowMs);
    assert.equal(progress.isCaughtUp(leaderEnd, nowMs, lagTimeMaxMs), true, `after ${nowMs} ms`);
    assert.ok(nowMs < 100 || nowMs - progress.lastCaughtUpMs <= 50, 'the lag is about one round trip');
  }
});

test('A16: a follower that keeps falling further behind is lagging after the lag time', () => {
  const progress = new FollowerProgress(2, 0);
  let isCaughtUp = true;
  for (let nowMs = 1; nowMs < 10_000; nowMs++) {
    progress.onReport(positionAt(nowMs), nowMs * 10, nowMs);
    isCaughtUp = progress.isCaughtUp(nowMs * 10, nowMs, lagTimeMaxMs);
  }
  assert.equal(isCaughtUp, false);
});

test('B1: records that a follower has written but not synced do not count', () => {
  const progress = new FollowerProgress(2, 0);
  progress.onReport(positionAt(10, 4), 10, 5_000);
  assert.equal(progress.isCaughtUp(10, 5_000, lagTimeMaxMs), false);
  progress.onReport(positionAt(10, 10), 10, 5_001);
  assert.equal(progress.isCaughtUp(10, 5_001, lagTimeMaxMs), true);
});
