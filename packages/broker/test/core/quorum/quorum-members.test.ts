/** Tests when a node without a leader asks other nodes for the current voters, and which of their addresses it keeps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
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

test("a voter that was found at another voter's name gets its own back when DNS is right again", async () => {
  const timers = new ManualTimers();
  const nodeAt = new Map([
    ['node1:9093', 2],
    ['node2:9093', 1],
  ]);
  let pings = 0;
  const channel = (address: string) => {
    pings++;
    return { call: () => Promise.resolve({ clusterId: 'c', nodeId: nodeAt.get(address) }), close: () => undefined };
  };
  const members = new QuorumMembers({
    nodeId: 3,
    rpc: { channel } as unknown as RpcNetwork,
    timers,
    clusterId: () => 'c',
    configured: [1, 2].map((id) => ({ id, host: `node${id}`, port: 9093 })),
    listenerName: 'CONTROLLER',
    bootstrapServers: [],
    searchDelayMs: 1_000,
    onForgotten: () => undefined,
  });
  const passSecond = async (): Promise<void> => {
    timers.pass(1_000);
    await nextTurn();
  };
  members.onLeader(false);
  await passSecond();
  assert.deepEqual(members.addressesOf(1), ['node1:9093', 'node2:9093']);
  members.onReached(1, 'node2:9093');
  members.onLeader(true);
  await passSecond();
  assert.equal(members.addresses.get(1), 'node2:9093');

  nodeAt.set('node1:9093', 1).set('node2:9093', 2);
  await passSecond();
  assert.deepEqual([...members.addresses.values()], ['node1:9093', 'node2:9093']);
  assert.deepEqual(members.addressesOf(1), ['node1:9093']);
  pings = 0;
  await passSecond();
  assert.equal(pings, 0);
});
