/**
 * Scenario tests of consumer groups (KIP-848), most of them based on bugs in real systems.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assignmentBytes } from '../src/consumer-protocol.ts';
import { consumerCommands } from './script/consumer-commands.ts';
import { groupCommands } from './script/group-commands.ts';
import { offsetCommands } from './script/offset-commands.ts';
import { parseCommand } from './script/parse.ts';
import { World } from './script/world.ts';
import { worldCommands } from './script/world-commands.ts';

function newWorld(): World {
  const world = new World();
  world.config = { ...world.config, initialRebalanceDelayMs: 0 };
  run(world, 'topics orders:4');
  return world;
}

/** Runs script commands and returns their output, without the lines about log appends. */
function run(world: World, ...commands: string[]): string[] {
  world.output = [];
  for (const line of commands) {
    const command = parseCommand(line);
    const tables = [consumerCommands, groupCommands, offsetCommands, worldCommands];
    const action = tables.map((table) => table.get(command.verb)).find((one) => one !== undefined);
    assert(action !== undefined, `no such command: ${line}`);
    action(world, command);
  }
  return world.output.filter((line) => !line.startsWith('  log'));
}

/** Returns a stable group in epoch 3, in which a owns orders 0 and 1, and b owns 2 and 3. */
function stableGroup(): World {
  const world = newWorld();
  run(world, 'beat a', 'beat b', 'beat a', 'beat a', 'beat b', 'beat b');
  return world;
}

/** Returns a classic group in which a owns orders 0 and 1, and b owns 2 and 3. */
function classicGroup(): World {
  const world = newWorld();
  run(world, 'join a', 'join a', 'join b', 'join b', 'join a', 'sync a assign=a:@orders/0+1,b:@orders/2+3', 'sync b');
  return world;
}

test('D5: a partition is not reassigned until its owner has revoked it', () => {
  const world = newWorld();
  run(world, 'beat a');
  assert.deepEqual(run(world, 'beat b', 'beat a slow', 'beat b'), [
    'b: epoch=3 [] in 1000 ms',
    'a: epoch=2 [orders:0,1]',
    'b: epoch=3 in 1000 ms',
  ]);
  assert.deepEqual(run(world, 'beat a own=silent slow', 'beat b'), ['a: epoch=2', 'b: epoch=3 in 1000 ms']);
  assert.deepEqual(run(world, 'beat a own=orders:0,1', 'beat b'), ['a: epoch=3', 'b: epoch=3 [orders:2,3]']);
});

test('D5: a member keeps a partition that is assigned back to it during revocation', () => {
  const world = newWorld();
  run(world, 'beat a', 'beat b', 'beat a slow', 'beat b epoch=-1');
  // Member a revokes nothing, because it has been assigned all partitions again.
  assert.deepEqual(run(world, 'beat a slow'), ['a: epoch=4 [orders:0,1,2,3]']);
  assert.deepEqual(run(world, 'beat c', 'beat c'), ['c: epoch=5 [] in 1000 ms', 'c: epoch=5 in 1000 ms']);
});

test('D11: a member immediately regains a revoked partition that is assigned back to it', () => {
  const world = newWorld();
  run(world, 'beat a', 'beat b', 'beat a', 'beat b epoch=-1');
  assert.deepEqual(run(world, 'beat a own=orders:0,1'), ['a: epoch=4 [orders:0,1,2,3]']);
});

test('D11: a fenced dynamic or static member can rejoin with the same id', () => {
  const world = stableGroup();
  run(world, 'beat s member=s1 instance=i', 'beat a', 'beat a', 'beat b', 'beat b', 'beat s', 'beat s');
  assert.deepEqual(run(world, 'beat a epoch=99', 'beat a'), ['a: FENCED_MEMBER_EPOCH', 'a: epoch=4 [orders:0,1]']);
  assert.deepEqual(run(world, 'beat s epoch=99', 'beat s'), ['s: FENCED_MEMBER_EPOCH', 's: epoch=4 [orders:3]']);
});

test('D6: a static member can rejoin a full group', () => {
  const world = newWorld();
  run(world, 'beat s member=s1 instance=i', 'beat s epoch=-2', 'consumer-config maxSize=1');
  assert.deepEqual(run(world, 'beat t member=s2 instance=i', 'beat a'), [
    't: epoch=2 [orders:0,1,2,3]',
    'a: GROUP_MAX_SIZE_REACHED',
  ]);
});

test('D11: the assignment is recomputed when the preferred assignor changes', () => {
  const world = stableGroup();
  const epochs = (): string[] => run(world, 'describe-consumer g').slice(0, 1);
  run(world, 'beat a assignor=range', 'beat a', 'beat b', 'beat a');
  assert.deepEqual(epochs(), ['g: Stable epoch=4/4 range']);
  run(world, 'beat b assignor=uniform', 'beat b', 'beat a', 'beat b', 'beat a');
  assert.deepEqual(epochs(), ['g: Stable epoch=5/5 uniform']);
  run(world, 'beat a', 'beat b', 'beat a');
  assert.deepEqual(epochs(), ['g: Stable epoch=5/5 uniform']);
});

test('D3: replaying tombstones of a missing group does not create it', () => {
  const world = stableGroup();
  run(world, 'beat a epoch=-1', 'beat b epoch=-1', 'delete g');
  // The group's own tombstone is the last one.
  const tombstones = world.log.filter(({ value }) => value === null).slice(0, 3);
  world.log.splice(0, world.log.length, ...tombstones);
  assert.deepEqual(run(world, 'move', 'list'), ['groups:']);
});

test('D2: a response that writes nothing waits for the changes that it depends on', () => {
  const world = newWorld();
  run(world, 'beat a', 'log hold');
  assert.deepEqual(run(world, 'beat b', 'beat b epoch=3 own=silent'), []);
  assert.deepEqual(run(world, 'log commit'), ['b: epoch=3 [] in 1000 ms', 'b: epoch=3 in 1000 ms']);
});

test('D11: topic changes during failed appends are picked up by the next heartbeat', () => {
  const world = stableGroup();
  run(world, 'topics orders:6');
  world.rejectsWith = 19;
  assert.deepEqual(run(world, 'beat a'), ['a: COORDINATOR_NOT_AVAILABLE']);
  world.rejectsWith = null;
  assert.deepEqual(run(world, 'beat a', 'describe-consumer g')[1], 'g: Reconciling epoch=4/4 uniform');
});

test("D7: if a member's removal cannot be written, it expires after another session timeout", () => {
  const world = newWorld();
  run(world, 'beat a');
  world.rejectsWith = 19;
  run(world, 'advance 46000');
  world.rejectsWith = null;
  assert.equal(run(world, 'describe-consumer g').length, 2);
  run(world, 'advance 46000');
  assert.equal(run(world, 'describe-consumer g').length, 1);
});

test('D11: members that join together share one assignment and get a short heartbeat interval', () => {
  const world = newWorld();
  run(world, 'consumer-config assignmentIntervalMs=1000', 'beat a');
  assert.deepEqual(run(world, 'beat b', 'beat c'), ['b: epoch=2 [] in 1000 ms', 'c: epoch=2 [] in 1000 ms']);
  run(world, 'advance 1000', 'beat c');
  assert.equal(run(world, 'describe-consumer g')[0], 'g: Reconciling epoch=4/4 uniform');
});

test('D11: a classic member without an assignment does not block the upgrade', () => {
  const world = newWorld();
  run(world, 'join a', 'join a');
  assert.deepEqual(run(world, 'beat n'), ['n: epoch=3 [orders:2,3]']);
  assert.deepEqual(run(world, 'sync a'), ["a synced: REBALANCE_IN_PROGRESS assignment=''"]);
  assert.deepEqual(run(world, 'join a', 'sync a protocol=range')[1], "a synced: assignment='orders:0,1'");
});

test('D11: unassigned partitions are assigned when a static member upgrades a classic group', () => {
  const world = newWorld();
  run(world, 'join a instance=i', 'sync a instance=i assign=a:@orders/0+1+2+3', 'topics orders:6');
  assert.deepEqual(run(world, 'beat n member=n1 instance=i'), ['n: epoch=2 [orders:0,1,2,3,4,5]']);
  const settled = newWorld();
  run(settled, 'join a instance=i', 'sync a instance=i assign=a:@orders/0+1+2+3');
  assert.deepEqual(run(settled, 'beat n member=n1 instance=i'), ['n: epoch=1 [orders:0,1,2,3]']);
});

test('a classic group with a custom assignor is not upgraded', () => {
  const world = classicGroup();
  const members = world.shard.describeGroups(['g'], world.context('admin', 6))[0]?.members ?? [];
  run(world, 'join a');
  const assignment = Uint8Array.from([...assignmentBytes(1, []).slice(0, -4), 0, 0, 0, 1, 7]);
  const request = { groupId: 'g', generationId: 3, groupInstanceId: null, protocolType: 'consumer', protocolName: 'range' };
  run(world, 'join b');
  const assignments = members.map(({ memberId }) => ({ memberId, assignment }));
  world.shard.syncGroup({ ...request, memberId: members[0]?.memberId ?? '', assignments }, world.context('a', 5), () => {});
  assert.deepEqual(run(world, 'beat n'), ['n: GROUP_ID_NOT_FOUND']);
});

test('D5: a classic member keeps its owned partitions when the group is upgraded during a rebalance', () => {
  const world = classicGroup();
  // Both members have rejoined and are waiting for the leader's assignment. The previous one has been discarded.
  run(world, 'join a own=orders:0,1', 'join b own=orders:2,3', 'join b own=orders:2,3 protocols=range:orders,payments');
  const response = run(world, 'beat n').find((line) => line.startsWith('n:'));
  assert.equal(response, 'n: epoch=5 [] in 1000 ms');
});

test('D5: a removed classic member that still owns partitions gets UNKNOWN_MEMBER_ID on joining', () => {
  const world = newWorld();
  run(world, 'beat n');
  assert.deepEqual(run(world, 'join k member=k1 own=orders:0,1'), ['k joined: UNKNOWN_MEMBER_ID member=']);
});

test('D11: a consumer group with only classic members rebalances for new partitions', () => {
  const world = classicGroup();
  run(world, 'consumer-config migrationPolicy=upgrade', 'beat n', 'beat n epoch=-1');
  assert.deepEqual(run(world, 'heartbeat a'), ['a heartbeat: REBALANCE_IN_PROGRESS']);
  run(world, 'join a own=orders:0,1', 'sync a protocol=range', 'join b own=orders:2,3', 'sync b protocol=range');
  assert.deepEqual(run(world, 'heartbeat a', 'topics orders:6', 'heartbeat a'), [
    'a heartbeat: ok',
    'a heartbeat: REBALANCE_IN_PROGRESS',
  ]);
});

test('the group is downgraded when a classic member replaces the last static member of the new protocol', () => {
  const world = newWorld();
  run(world, 'beat s member=s1 instance=i', 'join t instance=i', 'sync t instance=i assign=t:@orders/0+1+2+3');
  assert.deepEqual(run(world, 'list'), ['groups:', "  g Stable type='consumer' classic"]);
  const mixed = classicGroup();
  run(mixed, 'beat s member=s1 instance=i', 'join t instance=i', 'join a', 'join b');
  assert.deepEqual(run(mixed, 'list'), ['groups:', "  g CompletingRebalance type='consumer' classic"]);
});
