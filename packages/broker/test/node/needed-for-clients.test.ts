/** Tests which broker is ready while the cluster has not settled. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PingResult } from '../../src/core/quorum/ping-node.ts';
import { NeedForClients, type PeerRegistration } from '../../src/node/needed-for-clients.ts';
import type { Readiness } from '../../src/runtime/rpc/messages.ts';

type Silent = 'silent' | 'shut down' | 'just sidelined' | 'long sidelined' | 'long sidelined for its disk';
type Peer = Readiness | Silent | 'refused' | 'wrong node';

const startMs = 1_000_000;
const sidelines: Partial<Record<Peer, PeerRegistration['sideline']>> = {
  'just sidelined': { reason: 'silent', sinceMs: startMs - 59_999, detail: '', probationMs: 0 },
  'long sidelined': { reason: 'silent', sinceMs: startMs - 60_000, detail: '', probationMs: 0 },
  'long sidelined for its disk': { reason: 'disk', sinceMs: 0, detail: '', probationMs: 0 },
};

function responseOf(nodeId: number, peer: Peer): PingResult {
  const identity = { clusterId: 'c', nodeId, incarnationId: 'i' };
  if (peer === 'ready' || peer === 'stand-in' || peer === 'delayed' || peer === 'unready')
    return { ...identity, readiness: peer };
  if (peer === 'wrong node') return { ...identity, nodeId: 7, readiness: 'unready' };
  return peer === 'refused' ? peer : 'failed';
}

/** Returns a function that decides for broker 1, between brokers 0 and 2, `afterMs` after its previous call. */
function newBroker() {
  let nowMs = startMs;
  let peers: readonly Peer[] = [];
  const need = new NeedForClients({
    nodeId: 1,
    clock: { monotonicMs: () => nowMs - startMs, wallMs: () => nowMs },
    clusterId: () => 'c',
    brokers: () =>
      peers.map((peer, brokerId) => ({
        brokerId,
        inControlledShutdown: peer === 'shut down',
        sideline: sidelines[peer] ?? null,
      })),
    ping: (id) => Promise.resolve(responseOf(id, peers[id] ?? 'silent')),
  });
  return (lower: Peer, higher: Peer, { afterMs = 0, isStandIn = false } = {}): Promise<boolean> => {
    nowMs += afterMs;
    peers = [lower, 'delayed', higher];
    return need.isNeeded(isStandIn);
  };
}

for (const peer of ['unready', 'refused', 'shut down', 'long sidelined'] as const) {
  test(`a broker is needed if no peer counts as ready: ${peer}`, async () => {
    assert.equal(await newBroker()('unready', peer), true);
  });
}

for (const peer of ['ready', 'stand-in'] as const) {
  test(`a broker is not needed while a peer is ready: ${peer}`, async () => {
    const isNeeded = newBroker();
    assert.deepEqual([await isNeeded('unready', peer), await isNeeded('unready', peer, { afterMs: 60_000 })], [false, false]);
  });
}

for (const peer of ['silent', 'wrong node', 'long sidelined for its disk'] as const) {
  test(`a dead peer that was not sidelined for its silence counts as ready for a minute: ${peer}`, async () => {
    const isNeeded = newBroker();
    assert.equal(await isNeeded(peer, 'delayed'), false);
    assert.equal(await isNeeded(peer, 'delayed', { afterMs: 59_999 }), false);
    assert.equal(await isNeeded(peer, 'delayed', { afterMs: 1 }), true);
  });
}

test('the minute of a peer that was sidelined for its silence begins with the sideline', async () => {
  const isNeeded = newBroker();
  assert.equal(await isNeeded('just sidelined', 'delayed'), false);
  assert.equal(await isNeeded('just sidelined', 'delayed', { afterMs: 1 }), true);
});

test('the minute begins again after the peer has responded, even if its sideline is older', async () => {
  const isNeeded = newBroker();
  assert.equal(await isNeeded('long sidelined', 'delayed'), true);
  assert.equal(await isNeeded('ready', 'delayed', { afterMs: 5_000 }), false);
  assert.equal(await isNeeded('long sidelined', 'delayed', { afterMs: 5_000 }), false);
  assert.equal(await isNeeded('long sidelined', 'delayed', { afterMs: 60_000 }), true);
});

test('a silence during an earlier wait does not count', async () => {
  const isNeeded = newBroker();
  await isNeeded('silent', 'delayed');
  assert.equal(await isNeeded('silent', 'delayed', { afterMs: 3_600_000 }), false);
});

test('of two delayed brokers, only the one with the lower id is needed', async () => {
  assert.deepEqual([await newBroker()('refused', 'delayed'), await newBroker()('delayed', 'refused')], [true, false]);
});

test('the stand-in gives way to a ready broker and to a stand-in with a lower id, and to no other', async () => {
  const stays = (lower: Peer, higher: Peer): Promise<boolean> => newBroker()(lower, higher, { isStandIn: true });
  assert.deepEqual([await stays('unready', 'ready'), await stays('stand-in', 'unready')], [false, false]);
  assert.deepEqual([await stays('delayed', 'stand-in'), await stays('silent', 'silent')], [true, true]);
});
