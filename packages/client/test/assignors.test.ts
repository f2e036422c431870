/**
 * Tests the range and roundrobin assignors.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { assignPartitions, type GroupAssignment } from '../src/assignors.ts';

function texts(assignment: GroupAssignment): Record<string, string> {
  return Object.fromEntries(
    [...assignment].map(([id, list]) => [id, list.map((one) => `${one.topic}${one.partition}`).join(' ')]),
  );
}

const counts = new Map([
  ['a', 3],
  ['b', 3],
]);

test('range assigns consecutive partitions of each topic, with the remainder going to the first members', () => {
  const members = ['m2', 'm1'].map((memberId) => ({ memberId, topics: ['a', 'b'] }));
  assert.deepEqual(texts(assignPartitions('range', members, counts)), { m1: 'a0 a1 b0 b1', m2: 'a2 b2' });
});

test('roundrobin distributes all partitions in turn', () => {
  const members = ['m1', 'm2'].map((memberId) => ({ memberId, topics: ['a', 'b'] }));
  assert.deepEqual(texts(assignPartitions('roundrobin', members, counts)), { m1: 'a0 a2 b1', m2: 'a1 b0 b2' });
});

test('roundrobin skips a member that is not subscribed to the topic', () => {
  const members = [
    { memberId: 'm1', topics: ['a'] },
    { memberId: 'm2', topics: ['a', 'b'] },
  ];
  assert.deepEqual(texts(assignPartitions('roundrobin', members, counts)), { m1: 'a0 a2', m2: 'a1 b0 b1 b2' });
});

test('every partition is assigned to exactly one member that is subscribed to its topic', async () => {
  const topics = fc.uniqueArray(fc.constantFrom('a', 'b', 'c'), { minLength: 1 });
  const members = fc.array(topics, { minLength: 1, maxLength: 6 });
  await fc.assert(
    fc.property(
      fc.constantFrom('range' as const, 'roundrobin' as const),
      members,
      fc.nat(9),
      (assignor, subscriptions, count) => {
        const group = subscriptions.map((list, i) => ({ memberId: `m${i}`, topics: list as string[] }));
        const sizes = new Map(['a', 'b', 'c'].map((topic) => [topic, count]));
        const seen = new Set<string>();
        for (const [memberId, partitions] of assignPartitions(assignor, group, sizes)) {
          for (const { topic, partition } of partitions) {
            assert.ok(group.find((member) => member.memberId === memberId)?.topics.includes(topic));
            assert.ok(!seen.has(`${topic}/${partition}`));
            seen.add(`${topic}/${partition}`);
          }
        }
        assert.equal(seen.size, new Set(subscriptions.flat()).size * count);
      },
    ),
  );
});
