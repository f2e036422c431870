/** Tests the steps of a handover on the old leader and on its followers (A32). The simulator tests whole clusters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ManualClock } from '@jackdaw/base';
import { handoverStallMs } from '@jackdaw/replication';
import { Handovers } from '../../../src/core/replica/handovers.ts';

/** A replica of a partition that broker 1 leads in epoch 0, with ten records. */
function newReplica(nodeId: number) {
  const clock = new ManualClock();
  const timers: (() => void)[] = [];
  const events: string[] = [];
  const successor = { fetchOffset: 8, hasReported: true, openFetches: 1 };
  const leader = { highWatermark: 8, isUnderMinIsr: false, maximalIsr: new Set([1, 2, 3]), follower: () => successor };
  const replica = {
    leaderId: 1,
    leaderEpoch: 0,
    minLeaderEpoch: -1,
    leader: nodeId === 1 ? leader : null,
    bounds: { logEndOffset: 10 },
  };
  const link = { isOpen: true, isRecent: true };
  const brokers = new Map([1, 2, 3].map((id) => [id, { fenced: false, sideline: null as { reason: string } | null }]));
  const handovers = new Handovers({
    nodeId,
    clock,
    scheduler: { defer: setImmediate, setTimer: (_delayMs: number, callback: () => void) => void timers.push(callback) },
    image: () => ({ brokers, isAdmittedBroker: () => true }),
    replicas: { getById: () => replica, update: () => events.push('new role'), resign: () => events.push('resigned') },
    replication: {
      linkOf: () => ({
        notify: () => events.push('notified'),
        mayReceive: () => link.isOpen,
        quietMs: link.isRecent ? 0 : Infinity,
      }),
    },
    plannedLimitMs: () => 20_000,
    onIncomplete: () => events.push('incomplete'),
  } as never);
  return {
    events,
    replica,
    leader,
    successor,
    link,
    brokers,
    isHolding: (): boolean => handovers.whenWritesResume(replica as never) !== null,
    elect: (isr = [1, 2, 3]): void =>
      handovers.update({} as never, { state: { leader: 2, leaderEpoch: 1, replicas: [1, 2, 3], isr } } as never),
    electAgain: (): void =>
      handovers.update({} as never, { state: { leader: 1, leaderEpoch: 2, replicas: [1, 2, 3], isr: [1, 2, 3] } } as never),
    notifyFrom: (followerId: number, isPlanned: boolean): void =>
      handovers.onElection(replica as never, followerId, { leaderId: 2, leaderEpoch: 1, isPlanned }),
    pass: async (durationMs = 50): Promise<void> => {
      for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 10) {
        clock.advance(10);
        for (const callback of timers.splice(0)) callback();
        await nextTurn();
      }
    },
  };
}

test('A32: a leader that has not seen the election hands over on the notice of its followers', async () => {
  const old = newReplica(1);
  old.notifyFrom(3, false);
  assert.deepEqual([old.replica.minLeaderEpoch, old.isHolding()], [1, true]);
  old.notifyFrom(2, false);
  await old.pass();
  assert.deepEqual([old.events, old.isHolding()], [[], false]);
  old.successor.fetchOffset = 10;
  await old.pass();
  assert.deepEqual(old.events, ['resigned']);
});

test('A32: a snapshot that names the old leader again ends its handover, which then resigns nothing', async () => {
  const old = newReplica(1);
  old.notifyFrom(3, true);
  old.electAgain();
  assert.equal(old.isHolding(), false);
  await old.pass(2 * handoverStallMs);
  assert.deepEqual(old.events, ['new role']);
});

test('A32: in a planned move, the old leader also waits until its last records are committed', async () => {
  const old = newReplica(1);
  old.elect();
  old.notifyFrom(2, true);
  old.successor.fetchOffset = 10;
  await old.pass();
  assert.deepEqual(old.events, []);
  old.leader.highWatermark = 10;
  await old.pass();
  assert.deepEqual(old.events, ['new role']);
});

test('A32: a stopping leader still waits for the commit after the controller has let it go', async () => {
  const old = newReplica(1);
  old.elect();
  old.notifyFrom(2, true);
  Object.assign(old.brokers.get(1) ?? {}, { fenced: true, inControlledShutdown: true });
  old.successor.fetchOffset = 10;
  await old.pass();
  assert.deepEqual(old.events, []);
});

test("A32: a planned move does not wait for a sidelined follower's disk", async () => {
  const old = newReplica(1);
  old.brokers.set(3, { fenced: false, sideline: { reason: 'disk' } });
  old.elect();
  old.notifyFrom(2, true);
  old.successor.fetchOffset = 10;
  await old.pass();
  assert.deepEqual(old.events, ['new role']);
});

test('A32: the old leader gives up on a successor that makes no progress, and reports the records at risk', async () => {
  const old = newReplica(1);
  old.elect();
  await old.pass(handoverStallMs - 100);
  old.successor.fetchOffset = 9;
  await old.pass(handoverStallMs - 100);
  assert.deepEqual(old.events, []);
  await old.pass(200);
  assert.deepEqual(old.events, ['incomplete', 'new role']);
});

test('A32: the successor holds writes until the old leader has ended its fetch', async () => {
  const next = newReplica(2);
  next.elect();
  await next.pass(100);
  assert.deepEqual([next.events, next.isHolding()], [['notified'], true]);
  next.link.isOpen = false;
  await next.pass();
  assert.deepEqual([next.events, next.isHolding()], [['notified', 'new role'], false]);
});

test('A32: no replica waits for a leader that is being fenced and has gone quiet, even before its fencing is recorded', () => {
  for (const follower of [newReplica(2), newReplica(3)]) {
    follower.link.isRecent = false;
    follower.elect([2, 3]);
    assert.deepEqual(follower.events, ['notified', 'new role']);
  }
});
