/** Tests that offsets outlive their retention unless it is configured, and what happens to them after it (D28). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Limits, ManualClock } from '@jackdaw/base';
import { StateMemory } from '../src/index.ts';
import { run } from './script/run-script.ts';
import { World } from './script/world.ts';

const retentionMs = 60_000;
const stoppedGroup = 'join a; join a; sync a assign=a:@orders/0; commit a orders-0=7; leave a';

function worldAfter(script: string): World {
  const world = new World();
  world.config = {
    ...world.config,
    keepsOffsets: true,
    offsetsRetentionMs: retentionMs,
    offsetsRetentionCheckIntervalMs: 10_000,
  };
  run(world, `config initialRebalanceDelayMs=0; topics orders:2 other:1; ${script}`);
  return world;
}

function pass(world: World, ms: number): World {
  world.advance(ms);
  while (world.shard.continueTasks(world.now()));
  return world;
}

const outdatedAfter = (script: string): World => pass(worldAfter(script), 2 * retentionMs);
const recentGroups = (world: World): string[] => Array.from(world.shard.recentGroups(), ({ groupId }) => groupId);

function recentPartitions(world: World): string[] {
  return [...world.shard.recentOffsetsByTopic('g')].flatMap(([topic, offsets]) =>
    [...offsets.keys()].map((one) => `${topic}-${one}`),
  );
}

function evict(world: World, groupIds: readonly string[], bytes = Infinity): void {
  world.shard.evictOffsets({ groupIds, bytes, mayHaveUnread: true }, world.now(), (freed) => assert.notEqual(freed, null));
}

for (const [kind, script] of [
  ['a classic group', stoppedGroup],
  ['a KIP-848 group', 'beat a topics=orders; beat a epoch=-1; commit - orders-0=7'],
  ['a consumer that uses assign()', 'commit - orders-0=7'],
] as const) {
  test(`the offset of ${kind} outlives its retention, and the group is dormant, also after a failover`, () => {
    const world = outdatedAfter(script);
    assert.deepEqual(recentGroups(world), []);
    assert.match(run(world, 'move; fetch orders-0'), /orders-0=7 /);
    assert.deepEqual(recentGroups(pass(world, 1)), []);
  });
}

test('a dormant group wakes up when a member joins or an offset is committed, but not when it is described', () => {
  for (const [script, expected] of [
    ['join b; join b', ['g']],
    ['commit - orders-1=1', ['g']],
    ['describe g; fetch', []],
  ] as const) {
    const world = outdatedAfter(stoppedGroup);
    run(world, script);
    assert.deepEqual(recentGroups(pass(world, 1_000)), expected, script);
  }
});

test('an offset expires if its commit names a retention, or if the coordinator has missed the deletion of its topic', () => {
  const world = worldAfter('commit - version=2 retention=1000 orders-0=7; commit - other-0=3');
  world.topicIds.delete('other');
  pass(world, 2 * retentionMs);
  assert.deepEqual([world.shard.offsetCount, world.shard.groupCount], [0, 0]);
});

test('the partitions that a running consumer has given up no longer count toward its lag, but keep their offsets', () => {
  const world = outdatedAfter('commit - orders-0=7 orders-1=8 other-0=9');
  run(world, 'commit - orders-0=10');
  assert.deepEqual([recentPartitions(world), world.shard.offsetCount], [['orders-0'], 3]);
});

test('eviction removes only outdated offsets, and stops when it has freed enough', () => {
  const world = outdatedAfter('commit - orders-0=7 other-0=9; commit - group=a orders-0=1; commit - group=b orders-0=1');
  run(world, 'commit - orders-0=10; commit - group=new orders-0=1');
  const left = (): string[] => Array.from(world.shard.committedOffsets(), ({ groupId, topic }) => `${groupId}:${topic}`).sort();
  evict(world, ['new', 'a', 'b'], 1);
  assert.deepEqual(left(), ['b:orders', 'g:orders', 'g:other', 'new:orders']);
  evict(world, ['new', 'b', 'g']);
  assert.deepEqual([left(), world.shard.groupCount], [['g:orders', 'new:orders'], 2]);
});

test('eviction spares a group whose consumer has returned since it was selected', () => {
  const world = outdatedAfter(stoppedGroup);
  assert.equal([...world.shard.outdatedOffsets()].flat().length, 1);
  run(world, 'join b; join b');
  evict(world, ['g']);
  assert.equal(world.shard.offsetCount, 1);
});

test('memory is short before the pool raises a warning, and whenever a request that could fit has been rejected', () => {
  const limits = new Limits({
    clock: new ManualClock(0),
    setting: (key) => (key === 'jackdaw.coordinator.max.bytes' ? 1_000 : null),
  });
  const memory = new StateMemory(limits, () => {});
  memory.pool.ledger.set('alice', 750);
  assert.equal(memory.takeShortage(), 0);
  memory.reject('bob', 300);
  assert.deepEqual([memory.takeShortage(), memory.takeShortage()], [350, 0]);
  memory.reject('bob', 1_001);
  assert.equal(memory.takeShortage(), 0);
  memory.pool.ledger.set('alice', 760);
  assert.equal(memory.takeShortage(), 60);
});
