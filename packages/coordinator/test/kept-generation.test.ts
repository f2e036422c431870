/** Tests the rejoin of a classic group's leader that is allowed to keep the generation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import type { JoinGroupResponse } from '../src/messages.ts';
import { protocolsOf } from './script/group-commands.ts';
import { World } from './script/world.ts';

function stableGroup() {
  const world = new World();
  let joined: JoinGroupResponse | undefined;
  const context = () => ({ ...world.context('app', 3), shouldKeepGeneration: () => true, mayHaveKeptGeneration: true });
  const member = () => ({ groupId: 'g', memberId: joined?.memberId ?? '', groupInstanceId: null, protocolType: 'consumer' });
  const join = (protocols = 'range:orders'): number | undefined => {
    const timeouts = { sessionTimeoutMs: 10_000, rebalanceTimeoutMs: 30_000 };
    const request = { ...member(), ...timeouts, protocols: protocolsOf(protocols), reason: null };
    world.shard.joinGroup(request, context(), (response) => (joined = response));
    world.advance(4_000);
    assert.equal(joined?.members.length, 1);
    return joined.generationId;
  };
  const sync = (assignment: number): number | undefined => {
    const assignments = [{ memberId: member().memberId, assignment: Uint8Array.of(assignment) }];
    const request = { ...member(), generationId: joined?.generationId ?? 0, protocolName: 'range', assignments };
    let errorCode: number | undefined;
    world.shard.syncGroup(request, context(), (response) => (errorCode = response.errorCode));
    return errorCode;
  };
  assert.deepEqual([join(), sync(1)], [1, ErrorCode.NONE]);
  return { join, sync };
}

test('a leader that rejoins and computes the same assignment causes no rebalance', () => {
  const { join, sync } = stableGroup();
  assert.deepEqual([join(), sync(1), join(), sync(1)], [1, ErrorCode.NONE, 1, ErrorCode.NONE]);
});

test('a leader that rejoins and computes another assignment starts a rebalance', () => {
  const { join, sync } = stableGroup();
  assert.deepEqual([join(), sync(2), join(), sync(2)], [1, ErrorCode.REBALANCE_IN_PROGRESS, 2, ErrorCode.NONE]);
});

test('a leader that rejoins with another subscription starts a rebalance', () => {
  assert.equal(stableGroup().join('range:orders,payments'), 2);
});
