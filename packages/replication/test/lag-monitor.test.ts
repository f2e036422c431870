/** Tests which replicas a leader reports as lagging, given how long each takes to store its writes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lagLevels } from '@jackdaw/protocol';
import { LagMonitor } from '../src/index.ts';
import { leaderFixture } from './partition-fixture.ts';

interface Load {
  /** For each partition, the milliseconds that brokers 1 (the leader), 2 and 3 take to store a write that is made at `nowMs`. */
  readonly waitsMs: (nowMs: number) => number[][];
  readonly reportedFromMs?: number;
  readonly seconds?: number;
  readonly acks?: 1 | -1;
  readonly isOverloaded?: boolean;
  readonly isWritten?: (nowMs: number) => boolean;
}

/** Runs the load, with each partition on a disk of its own. Returns the distinct reports, as "broker level". */
function reportsOf({
  waitsMs,
  seconds = 6,
  reportedFromMs = 0,
  acks = -1,
  isOverloaded = false,
  isWritten = (ms) => ms % 200 === 0,
}: Load): string[] {
  const lagMonitor = new LagMonitor();
  const partitions = waitsMs(0).map((_, index) => {
    const fixture = leaderFixture({ lagMonitor });
    for (const [id, state] of fixture.brokers) fixture.brokers.set(id, { ...state, directoryId: `disk ${index}` });
    for (const id of [2, 3]) fixture.report(id, 0);
    return fixture;
  });
  const due = new Map<number, (() => void)[]>();
  const reports = new Set<string>();
  for (let nowMs = 0; nowMs <= seconds * 1_000; nowMs += 10) {
    for (const store of due.get(nowMs) ?? []) store();
    for (const [index, { log, leader, report }] of isWritten(nowMs) ? partitions.entries() : []) {
      log.append(5, log.logEndOffset);
      const end = log.logEndOffset;
      leader.onLocalProgress(nowMs);
      if (acks === -1) leader.whenReplicated(end, () => undefined);
      for (const [replica, waitMs] of (waitsMs(nowMs)[index] ?? []).entries()) {
        const atMs = nowMs + waitMs;
        const store = (): void => {
          if (replica > 0) return report(replica + 1, end, { nowMs: atMs });
          log.flush();
          leader.onLocalProgress(atMs);
        };
        due.set(atMs, [...(due.get(atMs) ?? []), store]);
      }
    }
    if (nowMs % 1_000 !== 0) continue;
    for (const { leader } of partitions) leader.maybeProposeIsr(nowMs);
    for (const { brokerId, level } of lagMonitor.closeWindow({ nowMs, lagMs: 250, diskLagMs: 100, isOverloaded })) {
      if (nowMs >= reportedFromMs) reports.add(`${brokerId} ${Object.keys(lagLevels)[level]}`);
    }
  }
  return [...reports];
}

const fast = [10, 10, 10];

test('a follower that is much slower than the other replicas is late', () => {
  assert.deepEqual(reportsOf({ waitsMs: () => [[10, 10, 400]] }), ['3 late']);
});

test('a leader reports its own hung disk, and followers that it cannot reach', () => {
  assert.deepEqual(reportsOf({ waitsMs: () => [[Infinity, 10, 10]] }), ['1 late', '1 stalled']);
  assert.deepEqual(reportsOf({ waitsMs: () => [[10, Infinity, Infinity]] }), ['2 behind', '3 behind', '2 stalled', '3 stalled']);
});

test('one slow disk is found among several fast ones', () => {
  assert.deepEqual(reportsOf({ waitsMs: () => [fast, fast, [10, 400, 10], fast] }), ['2 late']);
});

test('a hung write is found although it was not sampled and no other follows it', () => {
  const load = {
    waitsMs: (ms: number) => [ms === 0 ? fast : [10, 10, Infinity]],
    isWritten: (ms: number) => ms === 0 || ms === 50,
  };
  assert.deepEqual(reportsOf(load), ['3 behind', '3 stalled']);
});

test('the first writes to a large topic may queue for seconds on a healthy follower', () => {
  const topicOf = (partitions: number, waitsMs: number[]): Load => ({
    waitsMs: () => Array.from({ length: partitions }, () => waitsMs),
    isWritten: (ms) => ms === 0,
    seconds: 20,
  });
  assert.deepEqual(reportsOf(topicOf(100, [10, 10, 8_000])), ['3 behind']);
  assert.deepEqual(reportsOf(topicOf(100, [10, 10, Infinity])), ['3 behind', '3 stalled']);
  assert.deepEqual(reportsOf({ ...topicOf(4, [10, 10, Infinity]), seconds: 4 }), ['3 late', '3 stalled']);
});

test('a follower that stops is found at once in the partitions that it had been storing, although they are new', () => {
  const waitsMs = (ms: number): number[][] => Array.from({ length: 100 }, () => (ms === 0 ? fast : [10, 10, Infinity]));
  assert.ok(reportsOf({ waitsMs, isWritten: (ms) => ms === 0 || ms === 200, seconds: 4 }).includes('3 stalled'));
});

test('no replica lags if all are slow', () => {
  assert.deepEqual(reportsOf({ waitsMs: () => [[2_000, 600, 1_200]], isWritten: (ms) => ms % 2_000 === 0, seconds: 20 }), []);
});

test('distance, a saturated leader and acks=1 make a follower no more than behind', () => {
  assert.deepEqual(reportsOf({ waitsMs: () => [[10, 10, 170]] }), ['3 behind']);
  assert.deepEqual(reportsOf({ waitsMs: () => [[10, 300, 1_400]] }), ['2 behind', '3 behind']);
  assert.deepEqual(reportsOf({ waitsMs: () => [[10, 10, 400]], isOverloaded: true }), ['3 behind']);
  assert.deepEqual(reportsOf({ waitsMs: () => [[10, 10, 400]], acks: 1 }), ['3 behind']);
});

test('a short stall is reported only if it keeps recurring', () => {
  const waitsMs = (ms: number): number[][] => [[10, 10, Math.max(10, 2_100 - (ms % 5_000))]];
  assert.deepEqual(reportsOf({ waitsMs, seconds: 10 }), []);
  assert.deepEqual(reportsOf({ waitsMs, seconds: 30 }), ['3 late']);
});

test('A31: a spared follower neither holds the high watermark nor joins the ISR, until the partition needs it', () => {
  const { leader, brokers, append, report } = leaderFixture({ state: { isr: [1, 2] } });
  const third = { brokerEpoch: 103, isFenced: false, isShuttingDown: false };
  brokers.set(3, { ...third, isSpared: true });
  report(3, 0);
  append(2);
  report(2, 2);
  assert.equal(leader.highWatermark, 2);
  assert.ok(leader.isFollowingClosely(3, 0));
  report(3, 2);
  assert.equal(leader.maybeProposeIsr(0), null);
  brokers.set(3, third);
  assert.equal(leader.maybeProposeIsr(0)?.isr.length, 3);
});

test('a lag that has ended is not reported again when writes resume after a break', () => {
  const waitsMs = (ms: number): number[][] => [ms < 8_000 ? [10, 10, 400] : fast];
  const isWritten = (ms: number): boolean => ms % 200 === 0 && (ms < 7_500 || ms > 15_000);
  assert.deepEqual(reportsOf({ waitsMs, isWritten, seconds: 20, reportedFromMs: 15_000 }), []);
});
