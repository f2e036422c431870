/** Tests the time limits of a handover, the drain before a stop, and the estimate of a follower's backlog (A32). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BacklogDrain, CatchUpEstimate, Handover, type HandoverCause, type HandoverStep } from '../src/index.ts';

const pollMs = 50;
const plannedLimitMs = 20_000;

/** Polls until the handover ends. The successor receives one record per millisecond. */
function run(poll: (fetchOffset: number) => HandoverStep): [elapsedMs: number, step: HandoverStep] {
  for (let elapsedMs = pollMs; ; elapsedMs += pollMs) {
    const step = poll(elapsedMs);
    if (step.kind !== 'wait') return [elapsedMs, step];
  }
}

function asOldLeader(logEndOffset: number, isPlanned: boolean): ReturnType<typeof run> {
  const handover = new Handover(plannedLimitMs);
  handover.onElection({ leaderId: 2, leaderEpoch: 1, isPlanned });
  handover.onNotice(2);
  return run((fetchOffset) => {
    const successor = { fetchOffset, hasReported: true, openFetches: 1 };
    return handover.pollAsOldLeader({ logEndOffset, highWatermark: fetchOffset, successor, canCommit: true }, pollMs);
  });
}

test('A32: a planned handover continues while it makes progress, up to the configured limit', () => {
  assert.deepEqual(asOldLeader(12_000, true), [12_000, { kind: 'finish' }]);
  assert.deepEqual(asOldLeader(30_000, true), [20_000, { kind: 'abandon', receivedOffset: 20_000 }]);
});

test('A32: a sick leader gives up after 5 s', () => {
  assert.deepEqual(asOldLeader(12_000, false), [5_000, { kind: 'abandon', receivedOffset: 5_000 }]);
});

test('A32: a successor waits longer than 5 s only if every election was planned', () => {
  const waitedMs = (...causes: HandoverCause[]): number => {
    const handover = new Handover(plannedLimitMs);
    for (const cause of causes) handover.onNotified(cause);
    return run((logEndOffset) => handover.pollAsFollower({ logEndOffset, mayReceive: true }, pollMs))[0];
  };
  assert.deepEqual([waitedMs('planned'), waitedMs('sick'), waitedMs('silent', 'planned')], [20_000, 5_000, 5_000]);
});

/** Returns when writes were first held and when the election could begin. Producers add one record per millisecond. */
function drain(backlog: number, recordsPerMs: number): { heldMs: number | null; readyMs: number | null } {
  const machine = new BacklogDrain(backlog, false);
  const times = { heldMs: null as number | null, readyMs: null as number | null };
  for (let nowMs = pollMs, endOffset = backlog, receivedOffset = 0; nowMs < 20_000; nowMs += pollMs) {
    receivedOffset = Math.min(endOffset, receivedOffset + recordsPerMs * pollMs);
    if (!machine.isHolding) endOffset += pollMs;
    machine.poll({ endOffset, receivedOffset }, pollMs);
    if (machine.isHolding) times.heldMs ??= nowMs;
    if (machine.isReady) times.readyMs ??= nowMs;
  }
  return times;
}

test('A32: a stopping leader whose successor keeps pace holds no write', () => {
  assert.deepEqual(drain(10, 5), { heldMs: null, readyMs: 50 });
});

test('A32: a stopping leader holds writes until its successor has the backlog', () => {
  assert.deepEqual(drain(9_750, 1), { heldMs: 250, readyMs: 10_000 });
});

test('A32: a stopping leader waits 3 s for a successor that makes no progress', () => {
  assert.deepEqual(drain(100, 0), { heldMs: 250, readyMs: 3_050 });
});

/** The leader appends four records per millisecond. */
function catchUpMsAfter(durationMs: number, fetchOffsetAt: (nowMs: number) => number): number {
  const estimate = new CatchUpEstimate();
  for (let nowMs = 250; nowMs <= durationMs; nowMs += 250) estimate.observe(fetchOffsetAt(nowMs), 4 * nowMs, nowMs);
  return estimate.catchUpMs;
}

test("the time to catch up is the backlog at the follower's recent pace", () => {
  const keepingPace = (nowMs: number): number => 4 * nowMs - 100;
  const slow = (nowMs: number): number => nowMs;
  const slowLater = (nowMs: number): number => (nowMs < 10_000 ? 4 * nowMs : 30_000 + nowMs);
  assert.equal(catchUpMsAfter(10_000, keepingPace), 0);
  assert.equal(catchUpMsAfter(10_000, slow), 30_000);
  assert.equal(catchUpMsAfter(12_000, slowLater), 6_000);
});

test('a follower that confirms nothing counts as stalled only after 3 s', () => {
  assert.deepEqual([catchUpMsAfter(2_000, () => 0), catchUpMsAfter(4_000, () => 0)], [0, Infinity]);
});
