/** Tests where a group starts in the partitions that are added to a topic (D20). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode, zeroUuid } from '@jackdaw/protocol';
import type { AddedPartitionsMode } from '../src/index.ts';
import { groupCommands } from './script/group-commands.ts';
import { offsetCommands } from './script/offset-commands.ts';
import { parseCommand } from './script/parse.ts';
import { worldCommands } from './script/world-commands.ts';
import { World } from './script/world.ts';

const commands = new Map([...groupCommands, ...offsetCommands, ...worldCommands]);
const producer = { producerId: 7, producerEpoch: 0 };

/** Runs script commands that are separated by semicolons. */
function run(world: World, script: string): World {
  world.output = [];
  for (const command of script.split('; ').map(parseCommand)) (commands.get(command.verb) ?? assert.fail())(world, command);
  return world;
}

function worldAfter(script: string, mode: AddedPartitionsMode = 'from-start'): World {
  const world = new World();
  world.addedPartitions = mode;
  return run(world, `config offsetsRetentionMs=60000 offsetsRetentionCheckIntervalMs=1000; topics t:2; ${script}`);
}

/** Returns the offsets of t-0 to t-4. */
function fetched(world: World): string {
  const output = run(world, 'fetch t-0 t-1 t-2 t-3 t-4').output.join();
  return Array.from(output.matchAll(/t-\d=(-?\d+)/g), ([, offset]) => offset).join(' ');
}

function listed(world: World): string {
  return (
    run(world, 'fetch')
      .output.join()
      .match(/t-\d=-?\d+/g) ?? []
  ).join(' ');
}

function commitInTransaction(world: World, committedOffset: number): () => void {
  const partitions = [{ partitionIndex: 0, committedOffset, committedLeaderEpoch: -1, committedMetadata: '' }];
  const member = { groupId: 'g', generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null };
  const request = { ...member, ...producer, transactionalId: 'x', topics: [{ name: 't', topicId: zeroUuid, partitions }] };
  world.shard.transactionalCommit(request, world.context('app', 5), () => undefined);
  const marker = { ...producer, coordinatorEpoch: 0, transactionVersion: 0, isCommit: true };
  return () => world.shard.endTransaction(marker, world.now(), (error) => assert.equal(error, ErrorCode.NONE));
}

const grown = 'commit - t-0=5; topics t:4';
const cases: readonly (readonly [name: string, script: string, offsets: string])[] = [
  ['only the added partitions start at 0', grown, '5 -1 0 0 -1'],
  ['later commits do not hide the added partitions', `${grown}; commit - t-0=6 t-3=1; topics t:5`, '6 -1 0 1 0'],
  ['a topic may grow while the group has no coordinator', 'commit - t-0=5; resign; topics t:4; move', '5 -1 0 0 -1'],
  ['a commit with its own retention counts', 'commit - t-0=5 version=2 retention=9000; topics t:4', '5 -1 0 0 -1'],
  ['such a commit still expires', 'commit - t-0=5 version=2 retention=9000; topics t:4; move; advance 10000', '-1 -1 -1 -1 -1'],
  ['a group that first commits after the growth is new', 'topics t:4; commit - t-0=5', '5 -1 -1 -1 -1'],
  ['a recreated topic is new', 'commit - t-0=5; topics t:4 id=2; commit - t-0=1', '1 -1 -1 -1 -1'],
  ['an explicit reset takes precedence', `${grown}; commit - t-2=9 t-3=-1`, '5 -1 9 -1 -1'],
  ['an implied offset can be deleted', `${grown}; delete-offsets t-3`, '5 -1 0 -1 -1'],
  ['a deleted offset does not return as 0', `${grown}; commit - t-2=9; delete-offsets t-2`, '5 -1 -1 0 -1'],
  [
    'an expired offset does not return as 0',
    `${grown}; commit - t-2=9; advance 40000; commit - t-0=6; advance 40000`,
    '6 -1 -1 0 -1',
  ],
  [
    'a group whose offsets were all deleted is new',
    `${grown}; delete-offsets t-3; delete-offsets t-0; commit - t-0=1`,
    '1 -1 -1 -1 -1',
  ],
];

for (const [name, script, offsets] of cases) {
  test(`D20: ${name}`, () => {
    const world = worldAfter(script);
    assert.equal(fetched(world), offsets);
    assert.equal(fetched(run(world, 'move')), offsets, 'after a failover');
    world.log.splice(0, Infinity, ...world.shard.snapshotRecords());
    assert.equal(fetched(run(world, 'move')), offsets, 'after a snapshot');
  });
}

test('D20: a transaction that spans the growth counts as an earlier commit', () => {
  const world = worldAfter('advance 1');
  const end = commitInTransaction(world, 5);
  run(world, 'topics t:4');
  end();
  assert.equal(fetched(world), '5 -1 0 0 -1');
});

test('D20: an assigned partition starts at 0 even if the coordinator has not learned of it yet', () => {
  const world = worldAfter('commit - t-0=5; join a version=3; advance 4000; sync a assign=a:@t/0+1+2');
  assert.equal(fetched(world), '5 -1 0 -1 -1');
});

test('listings have the added partitions, unless the consumers assign themselves a part of the topic', () => {
  assert.equal(listed(worldAfter(grown)), 't-0=5');
  assert.equal(listed(worldAfter(`${grown}; join a version=3; advance 4000`)), 't-0=5 t-2=0 t-3=0');
  assert.equal(listed(worldAfter(`${grown}; commit - t-1=7; delete-offsets t-2`)), 't-0=5 t-1=7 t-3=0');
});

test('a placeholder is written once, and expires with the group', () => {
  const world = worldAfter(`${grown}; delete-offsets t-2; advance 30000`);
  assert.equal(world.log.length, 2);
  run(world, 'advance 40000');
  assert.deepEqual([world.shard.groupCount, world.shard.offsetCount], [0, 0]);
});

test("Kafka's behavior can be switched on and off", () => {
  const world = worldAfter(`${grown}; commit - t-1=7`, 'from-reset');
  assert.deepEqual([fetched(world), listed(world)], ['5 7 -1 -1 -1', 't-0=5 t-1=7']);
  world.addedPartitions = 'from-start';
  assert.equal(fetched(world), '5 7 0 0 -1');
});

test('a group that has been idle since an upgrade is covered, and expires on time', () => {
  const world = worldAfter('commit - t-0=5; advance 40000');
  world.rewriteOffsets({ initialPartitionCount: 0 });
  assert.equal(fetched(run(world, 'advance 1000; topics t:4; move')), '5 -1 0 0 -1');
  assert.equal(fetched(run(world, 'advance 21000')), '-1 -1 -1 -1 -1');
});

test('the backfill does not supersede an offset in an open transaction', () => {
  const world = worldAfter('commit - t-0=5');
  world.rewriteOffsets({ initialPartitionCount: 0 });
  const end = commitInTransaction(world, 9);
  run(world, 'advance 1000');
  end();
  assert.equal(fetched(run(world, 'advance 11000; topics t:4')), '9 -1 0 0 -1');
});
