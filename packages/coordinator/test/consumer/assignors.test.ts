/**
 * Tests the assignors' guarantees. test/peer/assignors compares their results with Kafka's.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { uuidOf } from '@jackdaw/protocol';
import { assignors } from '../../src/consumer/assignor.ts';
import type { AssignorInput, AssignorMember, Partitions } from '../../src/consumer/assignors/input.ts';

const [orders, payments, refunds] = [1, 2, 3].map((n) => uuidOf(new Uint8Array(16).fill(n))) as [string, string, string];

function topics(partitions: Readonly<Record<string, number>>): AssignorInput['topics'] {
  return new Map(Object.entries(partitions).map(([id, count]) => [id, { partitions: count, racksOf: () => new Set() }]));
}

function member(topicIds: readonly string[], more: Partial<AssignorMember> = {}): AssignorMember {
  return { instanceId: null, rackId: null, assignment: new Map(), topicIds: new Set(topicIds), ...more };
}

function assign(name: string, input: AssignorInput): ReadonlyMap<string, Partitions> {
  const assignor = assignors.get(name);
  assert.ok(assignor !== undefined);
  return assignor.assign(input);
}

function withAssignment(input: AssignorInput, assigned: ReadonlyMap<string, Partitions>): Map<string, AssignorMember> {
  return new Map(Array.from(input.members, ([id, one]) => [id, { ...one, assignment: assigned.get(id) ?? new Map() }]));
}

function listed(assigned: ReadonlyMap<string, Partitions>): Record<string, string[]> {
  const names = new Map([orders, payments, refunds].map((id, index) => [id, ['orders', 'payments', 'refunds'][index]]));
  const list = (partitions: Partitions): string[] =>
    [...partitions].flatMap(([id, numbers]) => Array.from(numbers, (n) => `${names.get(id)}-${n}`)).toSorted();
  return Object.fromEntries(Array.from(assigned, ([id, partitions]) => [id, list(partitions)]));
}

const loadOf = (partitions: Partitions | undefined): number =>
  [...(partitions?.values() ?? [])].reduce((sum, { size }) => sum + size, 0);

const loadsOf = (assigned: ReadonlyMap<string, Partitions>): number[] =>
  [...assigned.values()].map(loadOf).toSorted((one, other) => one - other);

test('uniform is the default assignor', () => {
  assert.deepEqual([...assignors.keys()], ['uniform', 'range']);
});

test('uniform balances partitions with minimal movement', () => {
  const input = {
    members: new Map([
      ['a', member([orders])],
      ['b', member([orders])],
    ]),
    topics: topics({ [orders]: 5 }),
  };
  const first = assign('uniform', input);
  assert.deepEqual(loadsOf(first), [2, 3]);

  const members = withAssignment(input, first).set('c', member([orders]));
  const second = assign('uniform', { ...input, members });
  assert.deepEqual(loadsOf(second), [1, 2, 2]);
  const moved = ['a', 'b'].flatMap((id) => listed(first)[id]?.filter((one) => listed(second)[id]?.includes(one) !== true) ?? []);
  assert.equal(moved.length, 1);
});

test('an unchanged assignment keeps its map identity, so that no record is written', () => {
  for (const name of assignors.keys()) {
    for (const others of [[orders, payments], [payments]]) {
      const members = new Map([
        ['a', member([orders, payments])],
        ['b', member(others)],
      ]);
      const input = { members, topics: topics({ [orders]: 4, [payments]: 3 }) };
      const first = assign(name, input);
      const second = assign(name, { ...input, members: withAssignment(input, first) });
      for (const [id, partitions] of first) assert.equal(second.get(id), partitions, `${name}: ${id}`);
    }
  }
});

test('uniform revokes partitions of unsubscribed topics', () => {
  const owned = new Map([
    [refunds, new Set([0, 1])],
    [orders, new Set([0])],
  ]);
  const members = new Map([
    ['a', member([orders], { assignment: owned })],
    ['b', member([orders])],
  ]);
  assert.deepEqual(listed(assign('uniform', { members, topics: topics({ [orders]: 2 }) })), { a: ['orders-0'], b: ['orders-1'] });
});

test('uniform balances members with different subscriptions', () => {
  const members = new Map([
    ['a', member([orders, payments])],
    ['b', member([orders])],
  ]);
  const assigned = assign('uniform', { members, topics: topics({ [orders]: 4, [payments]: 2 }) });
  assert.deepEqual([...assigned.values()].map(loadOf), [3, 3]);
});

test('range co-partitions topics with the same partition count', () => {
  const members = new Map([
    ['b', member([orders, payments])],
    ['a', member([orders, payments])],
  ]);
  assert.deepEqual(listed(assign('range', { members, topics: topics({ [orders]: 3, [payments]: 3 }) })), {
    a: ['orders-0', 'orders-1', 'payments-0', 'payments-1'],
    b: ['orders-2', 'payments-2'],
  });
});

test("range preserves a static member's partitions when its member id changes", () => {
  const input = (ids: readonly string[]): AssignorInput => ({
    members: new Map(ids.map((id, index) => [id, member([orders], { instanceId: `instance-${index}` })])),
    topics: topics({ [orders]: 3 }),
  });
  assert.deepEqual(listed(assign('range', input(['x', 'y']))), { x: ['orders-0', 'orders-1'], y: ['orders-2'] });
  assert.deepEqual(listed(assign('range', input(['z', 'y']))), { z: ['orders-0', 'orders-1'], y: ['orders-2'] });
});

test('members without subscriptions or with only empty topics get no partitions', () => {
  for (const name of assignors.keys()) {
    assert.equal(assign(name, { members: new Map(), topics: new Map() }).size, 0);
    const idle = assign(name, {
      members: new Map([
        ['a', member([])],
        ['b', member([orders])],
      ]),
      topics: topics({ [orders]: 0 }),
    });
    assert.deepEqual(listed(idle), { a: [], b: [] });
  }
});

test('in random groups, every partition has one subscribed owner and loads are balanced', () => {
  const random = new Prng(7);
  for (let round = 0; round < 200; round++) {
    const counts = Object.fromEntries([orders, payments, refunds].map((id) => [id, 1 + random.below(20)]));
    const isSame = random.chance(0.5);
    const members = new Map<string, AssignorMember>();
    for (let i = 0; i <= random.below(9); i++) {
      members.set(`m${i}`, member(isSame ? Object.keys(counts) : Object.keys(counts).filter((_, n) => (i + n) % 3 > 0)));
    }
    for (const name of assignors.keys()) {
      const assigned = assign(name, { members, topics: topics(counts) });
      const owned = Object.values(listed(assigned)).flat();
      assert.equal(new Set(owned).size, owned.length);
      for (const [id, partitions] of assigned) {
        for (const topicId of partitions.keys()) assert.ok(members.get(id)?.topicIds.has(topicId));
      }
      if (members.size > 1 || isSame)
        assert.equal(
          owned.length,
          Object.values(counts).reduce((sum, count) => sum + count, 0),
        );
      const loads = [...assigned.values()].map(loadOf);
      if (name === 'uniform' && isSame) assert.ok(Math.max(...loads) - Math.min(...loads) <= 1);
    }
  }
});
