/** Tests that only a few reassigned replicas start copying at once, and that none is starved. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import {
  incomingStallTimeoutMs,
  IncomingReplicaLimiter,
  maxIncomingReplicas,
  maxUrgentIncomingReplicas,
} from '../../../src/core/replica/incoming-replicas.ts';

const nodeId = 4;

function arriving() {
  const state = { adding: [nodeId], isr: [1, 2], leader: 1 };
  return {
    isRemoved: false,
    storageFailure: null as Error | null,
    log: null as { logEndOffset: number } | null,
    desired: { state },
  };
}

type Replica = ReturnType<typeof arriving>;

function begin(count: number, haveReassignmentsPriority = () => false) {
  const clock = new ManualClock(0, 0);
  const arrivals = new IncomingReplicaLimiter({ nodeId, clock, haveReassignmentsPriority });
  const begun: Replica[] = [];
  const replicas = Array.from({ length: count }, arriving);
  for (const replica of replicas) {
    const turn = arrivals.turnOf(replica);
    if (turn === null) begun.push(replica);
    else void turn.then(() => begun.push(replica));
  }
  return { clock, arrivals, begun, replicas };
}

test('a queued replica starts whenever another one joins the ISR', async () => {
  const { arrivals, begun, replicas } = begin(3 * maxIncomingReplicas);
  assert.deepEqual(begun, replicas.slice(0, maxIncomingReplicas));
  for (const [i, replica] of replicas.entries()) {
    assert.equal(begun.length, Math.min(replicas.length, maxIncomingReplicas + i));
    replica.desired.state = { adding: [nodeId], isr: [1, 2, nodeId], leader: 1 };
    arrivals.onUpdate(replica);
    await Promise.resolve();
  }
  assert.deepEqual(begun, replicas);
});

test('stalled replicas lose their slots, and a progressing one keeps its slot', async () => {
  const { clock, arrivals, begun } = begin(2 * maxIncomingReplicas);
  const [first] = begun;
  clock.advance(incomingStallTimeoutMs);
  (first as Replica).log = { logEndOffset: 7 };
  arrivals.releaseStalled();
  await Promise.resolve();
  assert.equal(begun.length, 2 * maxIncomingReplicas - 1);
});

test('a queued replica stops waiting if it is cancelled, removed or elected leader', async () => {
  const { arrivals, begun, replicas } = begin(maxIncomingReplicas + 3);
  const [calledOff, removed, elected] = replicas.slice(maxIncomingReplicas) as [Replica, Replica, Replica];
  calledOff.desired.state.adding = [];
  removed.isRemoved = true;
  elected.desired.state.leader = nodeId;
  for (const replica of [calledOff, removed, elected]) arrivals.onUpdate(replica);
  await Promise.resolve();
  assert.deepEqual(begun, replicas);
});

test('replicas that are not being added by a reassignment never wait', () => {
  const { arrivals } = begin(maxIncomingReplicas);
  const needed = arriving();
  needed.desired.state.adding = [];
  assert.equal(arrivals.turnOf(needed), null);
  assert.notEqual(arrivals.turnOf(arriving()), null);
});

test('more queued replicas start once reassignments are given priority', async () => {
  let havePriority = false;
  const { arrivals, begun } = begin(100, () => havePriority);
  assert.equal(begun.length, maxIncomingReplicas);
  havePriority = true;
  arrivals.releaseStalled();
  await Promise.resolve();
  assert.equal(begun.length, maxUrgentIncomingReplicas);
});
