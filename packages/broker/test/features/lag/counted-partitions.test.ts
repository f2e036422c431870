/** Tests which partitions count toward a group's lag, for each row of the table in docs/reference/lag.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GroupShard } from '@jackdaw/coordinator';
import type { MetadataImage } from '@jackdaw/metadata';
import { groupPositions } from '../../../src/core/groups/group-positions.ts';
import { shareGroupPartitions, uninitializedSharePartitions } from '../../../src/core/groups/share-group-partitions.ts';

/** Every group has a position in orders-0 only. */
const topics = [
  { id: 'o', name: 'orders', partitions: new Map([0, 1].map((partition) => [partition, {}])) },
  { id: 'r', name: 'refunds', partitions: new Map([[0, {}]]) },
];
const image = {
  topicsById: new Map(topics.map((topic) => [topic.id, topic])),
  topicByName: (name: string) => topics.find((topic) => topic.name === name) ?? null,
} as unknown as MetadataImage;

interface GroupState {
  readonly protocolType: string | null;
  readonly members: number;
  readonly subscribed?: readonly string[];
  readonly last?: readonly string[];
}

function shardWith({ protocolType, members, subscribed, last }: GroupState): GroupShard {
  const group = {
    groupId: 'g',
    protocolType,
    members: new Map(Array.from({ length: members }, (_, i) => [i, {}])),
    subscribedTopics: subscribed === undefined ? null : new Set(subscribed),
    lastSubscribedTopics: last === undefined ? null : new Set(last),
  };
  return {
    groups: () => [group],
    groupsWithMembers: () => (members > 0 ? [group] : []),
    groupIdsWithOffsets: () => [],
    offsetsByTopic: () => new Map([['orders', new Map([[0, { committed: { offset: 5 } }]])]]),
    sharePartitions: () => new Map([['o', new Set([0])]]),
  } as unknown as GroupShard;
}

const both = ['orders', 'refunds'];
const active = { protocolType: 'consumer', members: 1 };
const empty = { protocolType: 'consumer', members: 0, subscribed: [] };

const rows: readonly (readonly [name: string, group: GroupState, counted: string, hasKnownTopics: boolean])[] = [
  ['members subscribe to both topics', { ...active, subscribed: both }, 'orders-* refunds-*', true],
  ['members have given up a topic', { ...active, subscribed: ['refunds'] }, 'orders-0 refunds-*', true],
  ['a subscribed topic does not exist', { ...active, subscribed: ['orders', 'missing'] }, 'orders-*', true],
  ['the subscription is malformed', active, 'orders-0', false],
  ['the first members are joining', { ...active, subscribed: [], last: both }, 'orders-* refunds-*', true],
  ['the members have left', { ...empty, last: both }, 'orders-* refunds-*', true],
  ['the last members had given up a topic', { ...empty, last: ['refunds'] }, 'orders-* refunds-*', true],
  ['the coordinator has changed since the members left', empty, 'orders-*', false],
  ['consumers use assign()', { protocolType: null, members: 0 }, 'orders-0', false],
];

for (const [name, state, counted, hasKnownTopics] of rows) {
  test(`the counted partitions if ${name}`, () => {
    const [group = assert.fail()] = groupPositions([shardWith(state)], image);
    const names = Array.from(
      group.topics(),
      ({ topic, offsets, isWhole }) => `${topic}-${isWhole ? '*' : [...offsets.keys()].join()}`,
    );
    assert.deepEqual([names.join(' '), group.hasKnownTopics], [counted, hasKnownTopics]);
  });
}

test('a share group counts a partition that was added after its members left', () => {
  const shard = shardWith({ protocolType: 'share', members: 0 });
  const groups = { now: () => ({ nowMs: 0, wallMs: 0, trustedWallMs: 0 }), shards: () => [shard] };
  const numbersOf = (all: Iterable<{ partition: number }> | null) => Array.from(all ?? [], ({ partition }) => partition);
  assert.deepEqual(numbersOf(shareGroupPartitions(groups, shard, 'g', image)), [0, 1]);
  assert.deepEqual(numbersOf(uninitializedSharePartitions(groups, image)), [1]);
});
