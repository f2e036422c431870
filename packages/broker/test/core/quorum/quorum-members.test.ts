/** Tests when a node without a leader asks other nodes for the current voters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorumMembers } from '../../../src/core/quorum/quorum-members.ts';
import type { RpcNetwork } from '../../../src/runtime/rpc/rpc-network.ts';
import { ManualTimers } from '../../runtime/time/manual-timers.ts';

function membersWithoutLeader() {
  const timers = new ManualTimers();
  const pinged: string[] = [];
  const rpc = {
    channel: (address: string) => {
      pinged.push(address);
      return { call: () => Promise.resolve('refused'), close: () => undefined };
    },
  } as unknown as RpcNetwork;
  const members = new QuorumMembers({
    nodeId: 4,
    rpc,
    timers,
    clusterId: () => 'c',
    configured: [],
    listenerName: 'CONTROLLER',
    bootstrapServers: ['node1:9093'],
    searchDelayMs: 1_000,
    onForgotten: () => undefined,
  });
  members.onLeader(false);
  return { members, timers, pinged };
}

test('lost elections do not postpone the search for the voters', () => {
  const { members, timers, pinged } = membersWithoutLeader();
  timers.pass(600);
  members.onLeader(false);
  assert.deepEqual(pinged, []);
  timers.pass(400);
  assert.deepEqual(pinged, ['node1:9093']);
});

test('the delay of the search starts again after a leader was known', () => {
  const { members, timers, pinged } = membersWithoutLeader();
  timers.pass(600);
  members.onLeader(true);
  members.onLeader(false);
  timers.pass(999);
  assert.deepEqual(pinged, []);
  timers.pass(1);
  assert.deepEqual(pinged, ['node1:9093']);
});
