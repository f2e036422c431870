/** Tests which broker becomes ready while the cluster has not settled. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MetadataImage } from '@jackdaw/metadata';
import type { PingResult } from '../../src/core/quorum/ping-node.ts';
import { isNeededForClients } from '../../src/node/needed-for-clients.ts';
import type { Readiness } from '../../src/runtime/rpc/messages.ts';

type Peer = Readiness | 'old release' | 'refused' | 'failed' | 'wrong node' | 'fenced' | 'stopping' | 'just died' | 'long dead';

const wallMs = 1_000_000;
const silentSinceMs: Partial<Record<Peer, number>> = { 'just died': wallMs - 59_999, 'long dead': wallMs - 60_000 };

function responseOf(nodeId: number, peer: Peer): PingResult {
  const identity = { clusterId: 'c', nodeId, incarnationId: 'i' };
  if (peer === 'ready' || peer === 'delayed' || peer === 'unready') return { ...identity, readiness: peer };
  if (peer === 'old release') return { ...identity, readiness: '' };
  if (peer === 'wrong node') return { ...identity, nodeId: 7, readiness: 'unready' };
  return peer === 'refused' ? peer : 'failed';
}

/** Asks for broker 1, between brokers 0 and 2. */
function isNeededBetween(lower: Peer, higher: Peer): Promise<boolean> {
  const peers = [lower, 'delayed', higher] as const;
  const registrations = peers.map((peer, brokerId) => {
    const sinceMs = silentSinceMs[peer];
    const sideline = sinceMs === undefined ? null : { reason: 'silent', sinceMs };
    return { brokerId, fenced: peer === 'fenced' || sideline !== null, inControlledShutdown: peer === 'stopping', sideline };
  });
  const brokers = new Map(registrations.entries()) as unknown as MetadataImage['brokers'];
  const ping = (id: number): Promise<PingResult> => Promise.resolve(responseOf(id, peers[id] ?? 'failed'));
  return isNeededForClients({ nodeId: 1, clusterId: 'c', brokers, wallMs, ping });
}

for (const peer of ['unready', 'refused', 'fenced', 'stopping', 'long dead'] as const) {
  test(`a broker is needed if one peer is fenced and the other is: ${peer}`, async () => {
    assert.equal(await isNeededBetween('fenced', peer), true);
  });
}

for (const peer of ['ready', 'old release', 'failed', 'wrong node', 'just died'] as const) {
  test(`a broker is not needed while a peer may count as ready: ${peer}`, async () => {
    assert.equal(await isNeededBetween('fenced', peer), false);
  });
}

test('of two delayed brokers, only the one with the lower id is needed', async () => {
  assert.deepEqual([await isNeededBetween('fenced', 'delayed'), await isNeededBetween('delayed', 'fenced')], [true, false]);
});
