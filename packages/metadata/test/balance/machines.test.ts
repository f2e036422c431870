/** Tests the reassignment planner on machines with several brokers: growing, draining and separating replicas. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { planInSteps } from '../../src/balance/plan-moves.ts';
import type { UsableBroker } from '../../src/controller/machine-placer.ts';
import { placeReplicas } from '../../src/controller/placement.ts';
import { planMoves, type BrokerBalanceRole } from '../../src/index.ts';
import { brokersOn, leaderCounts, leastSpread, replicaCounts, streamsOf } from '../machine-clusters.ts';
import { carriedOut, gap, gib, partitionsOf } from './layouts.ts';

type Assignments = readonly (readonly number[])[];

function placed(brokers: readonly UsableBroker[]): Assignments {
  const placement = placeReplicas({ partitionCount: 240, replicationFactor: 3 }, brokers, new Prng(1));
  assert.ok(placement.ok);
  return placement.assignments;
}

/** Carries out a plan, and checks that it leaves nothing to do. */
function balanced(brokers: readonly UsableBroker[], before: Assignments, roleOf: (broker: UsableBroker) => BrokerBalanceRole) {
  const disk = { totalBytes: 1, freeBytes: 1 };
  const partitions = before.map((replicas, partitionId) => {
    return { partitionId, replicas, targetReplicaCount: 3, sizeBytes: 0, freedom: 'free' as const };
  });
  const layout = {
    brokers: brokers.map((broker) => ({ ...broker, id: broker.brokerId, part: roleOf(broker), disk })),
    topics: [{ id: 'T', name: 't', partitions }],
  };
  const after = carriedOut(layout, planMoves(layout));
  assert.deepEqual(planMoves(after), []);
  return partitionsOf(after).map(({ replicas }) => replicas);
}

/** Starts with the first broker of each machine, and adds the others in batches, in the order of `batchOf`. */
function grown(brokers: readonly UsableBroker[], batchOf: (broker: UsableBroker) => number): Assignments {
  let members = brokers.filter(({ instance }) => instance === 1);
  let assignments = placed(members);
  const later = brokers.filter(({ instance }) => instance > 1);
  for (const batch of [...new Set(later.map(batchOf))].toSorted((a, b) => a - b)) {
    const joining = later.filter((broker) => batchOf(broker) === batch);
    members = [...members, ...joining];
    assignments = balanced(members, assignments, (broker) => (joining.includes(broker) ? 'filling' : 'open'));
  }
  return assignments;
}

const joinOrders: Readonly<Record<string, (broker: UsableBroker) => number>> = {
  'all at once': () => 0,
  'machine by machine': ({ brokerId }) => brokerId % 1_000,
  'one at a time, by instance number': ({ brokerId }) => brokerId,
};

for (const [order, batchOf] of Object.entries(joinOrders)) {
  test(`brokers that join three machines ${order} get an even share and two followers each`, () => {
    const brokers = brokersOn([4, 4, 4]);
    const after = grown(brokers, batchOf);
    assert.equal(leastSpread('machine', brokers, after), 3);
    assert.deepEqual([gap(replicaCounts(brokers, after)), gap(leaderCounts(brokers, after))], [0, 0]);
    assert.deepEqual(streamsOf(after), { total: 24, mostPerLeader: 2 });
  });
}

test('a broker that joins a machine with a replica of every partition relieves its other brokers evenly', () => {
  const brokers = brokersOn([4, 1, 1]);
  const after = grown(brokers, ({ instance }) => instance);
  assert.deepEqual(replicaCounts(brokers, after), [60, 60, 60, 60, 240, 240]);
});

test('a new machine gets its share, and each of its brokers stays in its lane', () => {
  const brokers = brokersOn([4, 4, 4, 4]);
  const after = balanced(brokers, placed(brokers.slice(0, 12)), ({ machine }) => (machine === 'machine-4' ? 'filling' : 'open'));
  assert.equal(leastSpread('machine', brokers, after), 3);
  assert.equal(gap(replicaCounts(brokers, after)), 0);
  assert.equal(streamsOf(after).mostPerLeader, 3);
});

test('draining a machine, an instance number or one broker keeps spread and balance', () => {
  const drains = [
    { sizes: [4, 4, 4, 4], isLeaving: ({ machine }: UsableBroker) => machine === 'machine-4', mostPerLeader: 2, maxGap: 0 },
    { sizes: [4, 4, 4], isLeaving: ({ instance }: UsableBroker) => instance === 4, mostPerLeader: 2, maxGap: 0 },
    // The three remaining brokers of that machine hold 80 replicas each instead of 60, give or take the lane tolerance.
    { sizes: [4, 4, 4], isLeaving: ({ brokerId }: UsableBroker) => brokerId === 3_001, mostPerLeader: 4, maxGap: 25 },
  ];
  for (const { sizes, isLeaving, mostPerLeader, maxGap } of drains) {
    const brokers = brokersOn(sizes);
    const after = balanced(brokers, placed(brokers), (broker) => (isLeaving(broker) ? 'leaving' : 'open'));
    assert.equal(Math.max(...replicaCounts(brokers.filter(isLeaving), after)), 0);
    assert.equal(leastSpread('machine', brokers, after), 3);
    assert.equal(streamsOf(after).mostPerLeader, mostPerLeader);
    const remaining = brokers.filter((broker) => !isLeaving(broker));
    assert.ok(gap(replicaCounts(remaining, after)) <= maxGap, replicaCounts(remaining, after).join());
  }
});

test('a rebalance separates replicas that were placed before the machines were known', () => {
  const brokers = brokersOn([4, 4, 4]);
  const before = placed(brokers.map((broker) => ({ ...broker, machine: null })));
  assert.equal(leastSpread('machine', brokers, before), 1);
  const after = balanced(brokers, before, () => 'filling');
  assert.equal(leastSpread('machine', brokers, after), 3);
  assert.equal(gap(replicaCounts(brokers, after)), 0);
  assert.deepEqual(
    balanced(brokers, before, () => 'open'),
    before,
    'nothing moves unless a broker is filling',
  );
});

test('replicas that are added to an internal topic go to other machines', () => {
  const brokers = brokersOn([4, 4, 4]);
  const after = balanced(brokers, [[1], [1001], [2001], [3001]], () => 'open');
  assert.equal(leastSpread('machine', brokers, after), 3);
  assert.equal(streamsOf(after).total, 8);
});

test('planning ends although the target counts of one machine are higher than those of another', () => {
  const machines = ['a', 'a', 'a', 'b', 'c', 'b'];
  const brokers = machines.map((machine, id) => {
    const totalBytes = (id === 0 ? 40_000 : 10_000) * gib;
    return { id, rack: null, machine, instance: 1, part: 'filling' as const, disk: { totalBytes, freeBytes: totalBytes } };
  });
  // Each partition is written as the ids of its replicas, a colon, and its size in GiB.
  const topics = [
    '435:1 345:30 543:2 504:1 340:1 425:2 143:2 145:2 013:1 341:2',
    '5123:1 0234:2 3154:0 3241:1 1420:0 5210:30 3450:1 1302:30 1342:2 3210:2 4213:2 0312:2',
    '1054:30 2345:2 4513:2 5031:1',
  ].map((text, number) => {
    const partitions = text.split(' ').map((entry, partitionId) => {
      const [ids = '', size] = entry.split(':');
      const replicas = Array.from(ids, Number);
      return {
        partitionId,
        replicas,
        targetReplicaCount: replicas.length,
        sizeBytes: Number(size) * gib,
        freedom: 'free' as const,
      };
    });
    return { id: `T${number}`, name: `topic-${number}`, partitions };
  });
  const plan = planInSteps({ brokers, topics });
  for (let steps = 0; plan.next().done !== true; steps++) assert.ok(steps < 1_000, 'the planner repeats its moves');
});

test('a drain waits for a restarting broker instead of putting two replicas on one machine', () => {
  const machines = new Map([
    [1, 'a'],
    [11, 'a'],
    [2, 'b'],
    [12, 'b'],
    [3, 'c'],
  ]);
  const targetsWith = (sibling: { part: BrokerBalanceRole; isAway?: boolean }) => {
    const brokers = [...machines].map(([id, machine]) => {
      const role = id === 2 ? sibling : { part: id === 12 ? ('leaving' as const) : ('open' as const) };
      return { id, rack: null, machine, instance: id > 10 ? 2 : 1, disk: null, ...role };
    });
    const partition = { partitionId: 0, replicas: [11, 12, 3], targetReplicaCount: 3, sizeBytes: 0, freedom: 'free' as const };
    return planMoves({ brokers, topics: [{ id: 'T', name: 't', partitions: [partition] }] }).flatMap(({ targets }) => targets);
  };
  assert.deepEqual(targetsWith({ part: 'closed', isAway: true }), []);
  assert.deepEqual(targetsWith({ part: 'open' }), [2]);
  assert.deepEqual(targetsWith({ part: 'closed' }), [1], 'a cordoned broker is not waited for');
  assert.deepEqual(targetsWith({ part: 'leaving', isAway: true }), [1], 'nor is a drained one');
});

test('a drain waits for a restarting broker instead of putting two replicas in one rack', () => {
  const sites = [
    [1, 'z1', 'a'],
    [2, 'z1', 'b'],
    [3, 'z2', 'c'],
    [13, 'z2', 'c'],
  ] as const;
  const targetsWith = (isAway: boolean) => {
    const brokers = sites.map(([id, rack, machine]) => {
      const part = id === 13 ? ('leaving' as const) : id === 3 ? ('closed' as const) : ('open' as const);
      return { id, rack, machine, instance: id > 10 ? 2 : 1, disk: null, part, isAway: isAway && id === 3 };
    });
    const partition = { partitionId: 0, replicas: [1, 13], targetReplicaCount: 2, sizeBytes: 0, freedom: 'free' as const };
    return planMoves({ brokers, topics: [{ id: 'T', name: 't', partitions: [partition] }] }).flatMap(({ targets }) => targets);
  };
  assert.deepEqual([targetsWith(true), targetsWith(false)], [[], [2]]);
});
