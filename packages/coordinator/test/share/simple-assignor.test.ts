/** Tests that the `simple` share group assignor assigns every partition and balances the members. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { Partitions } from '../../src/consumer/assignors/input.ts';
import { assignSimply } from '../../src/share/simple-assignor.ts';

type Counts = Readonly<Record<string, number>>;

function partitionsOf(counts: Counts): Partitions {
  return new Map(Object.entries(counts).map(([topic, count]) => [topic, new Set(Array.from({ length: count }, (_, i) => i))]));
}

/** Runs the assignor for members a, b, … with the given subscriptions and previous assignment. */
function assign(
  counts: Counts,
  subscriptions: readonly string[],
  before: ReadonlyMap<string, Partitions> = new Map(),
): typeof before {
  const members = subscriptions.map((topics, i) => {
    const memberId = String.fromCharCode(97 + i);
    return [memberId, { topicIds: new Set(topics.split('')), assignment: before.get(memberId) ?? new Map() }] as const;
  });
  return assignSimply({ members: new Map(members), partitions: partitionsOf(counts) });
}

function format(assigned: ReadonlyMap<string, Partitions>): string {
  const ofMember = (partitions: Partitions): string =>
    Array.from(partitions, ([topic, ofTopic]) => `${topic}${[...ofTopic].toSorted((a, b) => a - b).join('')}`).join('+');
  return Array.from(assigned, ([memberId, partitions]) => `${memberId}:${ofMember(partitions)}`).join(' ');
}

test('partitions are divided among members, and shared when there are more members than partitions', () => {
  assert.equal(format(assign({ x: 4 }, ['x'])), 'a:x0123');
  assert.equal(format(assign({ x: 4 }, ['x', 'x'])), 'a:x02 b:x13');
  assert.equal(format(assign({ x: 2 }, ['x', 'x', 'x'])), 'a:x01 b:x0 c:x1');
  assert.equal(format(assign({ x: 1 }, ['x', 'x', 'x'])), 'a:x0 b:x0 c:x0');
  assert.equal(format(assign({}, ['x'])), 'a:');
});

test('with different subscriptions, each topic is assigned separately', () => {
  assert.equal(format(assign({ x: 2, y: 2 }, ['xy', 'y'])), 'a:x01+y0 b:y1');
});

test('members keep their partitions as far as balance allows', () => {
  const one = assign({ x: 4 }, ['x']);
  const two = assign({ x: 4 }, ['x', 'x'], one);
  assert.equal(format(two), 'a:x01 b:x23');
  assert.equal(format(assign({ x: 4 }, ['x', 'x'], two)), format(two));
  assert.equal(format(assign({ x: 2 }, ['x', 'x'], two)), 'a:x0 b:x1');
});

test('every partition is assigned and loads differ by at most one, for any previous assignment', async () => {
  const counts = fc.record({ x: fc.integer({ min: 0, max: 7 }), y: fc.integer({ min: 0, max: 7 }) });
  const sizes = fc.array(fc.tuple(counts, fc.integer({ min: 1, max: 9 })), { minLength: 1, maxLength: 5 });
  await fc.assert(
    fc.property(sizes, (rounds) => {
      let assigned: ReadonlyMap<string, Partitions> = new Map();
      for (const [topics, members] of rounds) {
        assigned = assign(
          topics,
          Array.from({ length: members }, () => 'xy'),
          assigned,
        );
        const loads = Array.from(assigned.values(), (partitions) =>
          [...partitions.values()].reduce((sum, { size }) => sum + size, 0),
        );
        const readers = (topic: string, i: number): number =>
          [...assigned.values()].filter((one) => one.get(topic)?.has(i)).length;
        const places = Object.entries(topics).flatMap(([topic, count]) =>
          Array.from({ length: count }, (_, i) => readers(topic, i)),
        );
        assert.ok(
          places.every((count) => count >= 1 && count <= Math.ceil(members / places.length)),
          String(places),
        );
        assert.ok(Math.max(...loads) - Math.min(...loads) <= 1 || places.length === 0, String(loads));
      }
    }),
  );
});
