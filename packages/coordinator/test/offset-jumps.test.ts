/** Tests how the coordinator attributes a consumer's jump to its group, and when it forgets the skipped records (D29). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from './script/run-script.ts';
import { World } from './script/world.ts';

const logStartOffset = 10;

/** The groups g and h are at offset 5, which has been deleted. */
function newWorld(): World {
  const world = new World();
  run(world, 'topics orders:1; commit - orders-0=5; commit - group=h orders-0=5');
  return world;
}

function jump(world: World, toOffset: number, { clientId = 'app', clientHost = '/10.0.0.1' } = {}): World {
  const topicId = world.topicIds.get('orders') ?? '';
  const reported = { topicId, partition: 0, fromOffset: 5, toOffset, isSkip: toOffset > logStartOffset };
  world.jumps.add(reported, { clientId, clientHost }, world.now().wallMs);
  return world;
}

/** Runs the script, and returns the group's `skippedBelow`. */
function skippedAfter(world: World, script: string, groupId = 'g'): number | undefined {
  run(world, script);
  return world.shard.offsetsByTopic(groupId).get('orders')?.get(0)?.committed?.skippedBelow;
}

const commit = (offset: number, groupId = 'g'): string => `commit - client=app group=${groupId} orders-0=${offset}`;

test('a skip survives later commits, the packing of an idle group and a failover', () => {
  const world = jump(newWorld(), 100);
  assert.equal(skippedAfter(world, commit(101)), 100);
  assert.equal(skippedAfter(world, `${commit(200)}; advance 1000`), 100);
  assert.equal(skippedAfter(world, 'move'), 100);
});

test('a consumer that continues at the oldest record has skipped nothing, however far its first commit goes', () => {
  assert.equal(skippedAfter(jump(newWorld(), logStartOffset), commit(101)), undefined);
});

test("a commit that does not cross the jump, or is another client's, is no skip", () => {
  assert.equal(skippedAfter(jump(newWorld(), 100), `${commit(50)}; ${commit(101)}`), undefined);
  assert.equal(skippedAfter(jump(newWorld(), 100, { clientId: 'other' }), commit(101)), undefined);
});

test("an operator's reset is no skip, and ends an earlier one", () => {
  const toLatest = 'commit - client=jackdaw-cli orders-0=101';
  assert.equal(skippedAfter(jump(newWorld(), 100, { clientId: 'jackdaw-cli' }), toLatest), undefined);
  for (const reset of [toLatest, 'live-reset orders-0=101']) {
    assert.equal(skippedAfter(jump(newWorld(), 100), `${commit(101)}; ${reset}; ${commit(102)}`), undefined);
  }
});

test('a group that seeks back into the skipped records has skipped only those before its new position', () => {
  assert.equal(skippedAfter(jump(newWorld(), 100), `${commit(101)}; ${commit(40)}; ${commit(101)}`), 40);
});

test('a jump counts for one group', () => {
  assert.equal(skippedAfter(jump(newWorld(), 100), `${commit(101)}; ${commit(101, 'h')}`, 'h'), undefined);
});

test('clients with the same id are told apart by their address, and by when they connected', () => {
  const elsewhere = jump(jump(newWorld(), logStartOffset), 100, { clientHost: '/10.0.0.2' });
  assert.equal(skippedAfter(elsewhere, commit(101)), undefined);
  const restarted = jump(newWorld(), 100);
  restarted.advance(1);
  restarted.connection = { connectedAtMs: restarted.now().wallMs };
  assert.equal(skippedAfter(jump(restarted, logStartOffset), commit(101)), undefined);
});

test('if clients cannot be told apart, all of their groups are reported', () => {
  const world = jump(jump(newWorld(), 100), logStartOffset);
  assert.deepEqual([skippedAfter(world, commit(101)), skippedAfter(world, commit(101, 'h'), 'h')], [100, 100]);
});
