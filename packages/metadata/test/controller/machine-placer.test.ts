/** Tests replica placement on machines with several brokers: spread, balance and the number of replication streams. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import type { UsableBroker } from '../../src/controller/machine-placer.ts';
import { placeReplicas } from '../../src/controller/placement.ts';
import { gap } from '../balance/layouts.ts';
import { brokersOn, equalMachines, leaderCounts, leastSpread, replicaCounts, streamsOf } from '../machine-clusters.ts';

/** Creates topics one after the other, and returns the replicas of all their partitions. */
function place(brokers: readonly UsableBroker[], { topics = 1, partitionCount = 96, replicationFactor = 3, seed = 1 } = {}) {
  const prng = new Prng(seed);
  return Array.from({ length: topics }).flatMap(() => {
    const placement = placeReplicas({ partitionCount, replicationFactor }, brokers, prng);
    assert.ok(placement.ok);
    return placement.assignments;
  });
}

/** Returns the largest relative distance of a count from the mean. */
function deviation(counts: readonly number[]): number {
  const mean = counts.reduce((sum, count) => sum + count, 0) / counts.length;
  return Math.max(...counts.map((count) => Math.abs(count - mean) / mean));
}

test('on three machines, a leader has two followers however many brokers a machine runs', () => {
  for (const size of [1, 2, 4, 16]) {
    const brokers = brokersOn(equalMachines(3, size));
    const assignments = place(brokers, { topics: 5 });
    assert.deepEqual(streamsOf(assignments), { total: 2 * brokers.length, mostPerLeader: 2 }, `3 × ${size}`);
    assert.equal(leastSpread('machine', brokers, assignments), 3);
    assert.deepEqual([gap(replicaCounts(brokers, assignments)), gap(leaderCounts(brokers, assignments))], [0, 0]);
  }
});

test("followers have the leader's instance number, whatever their ids are", () => {
  const ids = new Prng(7).shuffled([...Array.from({ length: 12 }).keys()]);
  const brokers = brokersOn([4, 4, 4]).map((broker, index) => ({ ...broker, brokerId: ids[index] ?? -1 }));
  const instances = new Map(brokers.map(({ brokerId, instance }) => [brokerId, instance]));
  for (const replicas of place(brokers)) assert.equal(new Set(replicas.map((id) => instances.get(id))).size, 1);
});

test('brokers that were started without instance numbers still form lanes', () => {
  const brokers = brokersOn([4, 4, 4]).map((broker) => ({ ...broker, instance: 1 }));
  assert.equal(streamsOf(place(brokers)).mostPerLeader, 2);
});

test('on six machines in three zones, a leader has one follower on each machine of the other zones', () => {
  for (const size of [2, 8]) {
    const brokers = brokersOn(equalMachines(6, size), 3);
    const assignments = place(brokers, { topics: 10 });
    assert.equal(streamsOf(assignments).mostPerLeader, 4);
    assert.equal(leastSpread('rack', brokers, assignments), 3);
    assert.equal(gap(leaderCounts(brokers, assignments)), 0);
    assert.ok(deviation(replicaCounts(brokers, assignments)) <= 0.1);
  }
});

test('on uneven machines, streams depend on the ratio of the sizes, and each machine loads its brokers evenly', () => {
  const cases = [
    { sizes: [3, 4, 5], mostPerLeader: 5 },
    { sizes: [12, 16, 20], mostPerLeader: 5 },
    { sizes: [15, 16, 16], mostPerLeader: 4 },
    { sizes: [2, 4, 8], mostPerLeader: 6 },
  ];
  for (const { sizes, mostPerLeader } of cases) {
    const brokers = brokersOn(sizes);
    const assignments = place(brokers, { partitionCount: 960 });
    assert.equal(streamsOf(assignments).mostPerLeader, mostPerLeader, sizes.join());
    assert.equal(leastSpread('machine', brokers, assignments), 3);
    assert.ok(gap(leaderCounts(brokers, assignments)) <= 1);
    for (const machine of new Set(brokers.map((broker) => broker.machine))) {
      const counts = replicaCounts(
        brokers.filter((broker) => broker.machine === machine),
        assignments,
      );
      assert.ok(deviation(counts) <= 0.05, `${sizes.join()}: ${counts.join()}`);
    }
  }
});

test('with more machines than replicas, a larger machine gets more replicas, so that all brokers get the same', () => {
  const brokers = brokersOn([4, 4, 6, 8, 8]);
  const assignments = place(brokers, { partitionCount: 600 });
  assert.equal(leastSpread('machine', brokers, assignments), 3);
  assert.ok(gap(replicaCounts(brokers, assignments)) <= 3);
});

test('a topic with any number of partitions is balanced', () => {
  const brokers = brokersOn([4, 4, 4]);
  for (let partitionCount = 1; partitionCount <= 30; partitionCount++) {
    const assignments = place(brokers, { partitionCount, seed: partitionCount });
    assert.ok(gap(leaderCounts(brokers, assignments)) <= 1);
    assert.ok(gap(replicaCounts(brokers, assignments)) <= (partitionCount <= 4 ? 1 : 2));
  }
});

test('many topics with one partition even out', () => {
  const brokers = brokersOn([2, 2, 3, 3]);
  const assignments = place(brokers, { topics: 1_000, partitionCount: 1, replicationFactor: 2 });
  assert.ok(deviation(leaderCounts(brokers, assignments)) <= 0.25);
  assert.ok(deviation(replicaCounts(brokers, assignments)) <= 0.2);
});

test('with fewer machines than replicas, all machines are used and each extra replica adds one stream', () => {
  const brokers = brokersOn([8, 8]);
  const assignments = place(brokers, { topics: 5 });
  assert.equal(leastSpread('machine', brokers, assignments), 2);
  assert.equal(streamsOf(assignments).mostPerLeader, 3, 'its own lane on the other machine, and the next lane on either');
});

test('racks come before machines', () => {
  // Zone 1 has only machine 2, so the third replica goes to the second machine of zone 0.
  const brokers = brokersOn([2, 2, 2], 2);
  for (const replicationFactor of [2, 3]) {
    const assignments = place(brokers, { replicationFactor });
    assert.deepEqual(
      [leastSpread('rack', brokers, assignments), leastSpread('machine', brokers, assignments)],
      [2, replicationFactor],
    );
  }
});

test('a first broker without a rack counts as being in the rack of the other brokers on its machine', () => {
  const brokers = brokersOn([2, 2, 2]).map((broker) => ({ ...broker, rack: broker.instance === 1 ? null : broker.machine }));
  const assignments = place(brokers, { replicationFactor: 2 });
  assert.equal(leastSpread('machine', brokers, assignments), 2);
  assert.equal(streamsOf(assignments).mostPerLeader, 2);
});

test('a fenced broker is used only if its machine is needed and has no other broker', () => {
  const fence = (sizes: number[], ids: number[]) =>
    brokersOn(sizes).map((one) => ({ ...one, fenced: ids.includes(one.brokerId) }));
  assert.ok(
    !place(fence([2, 2, 2], [1]))
      .flat()
      .includes(1),
  );
  assert.ok(
    !place(fence([2, 2, 2, 2], [1, 1001]))
      .flat()
      .some((id) => id % 1_000 === 1),
  );
  for (const replicas of place(fence([2, 2, 2], [1, 1001])))
    assert.equal(
      replicas.findIndex((id) => id % 1_000 === 1),
      2,
    );
});

test('placement fails if all brokers are fenced', () => {
  const brokers = brokersOn([2, 2]).map((broker) => ({ ...broker, fenced: true }));
  const placement = placeReplicas({ partitionCount: 1, replicationFactor: 1 }, brokers, new Prng(1));
  assert.ok(!placement.ok && placement.reason.startsWith('All brokers are currently fenced'));
});

test('a broker with an unknown machine counts as a machine by itself', () => {
  const brokers = brokersOn([2, 2, 1]).map((broker) => (broker.brokerId === 3 ? { ...broker, machine: null } : broker));
  assert.equal(leastSpread('machine', brokers, place(brokers)), 3);
});

test('a cluster on one machine, or with a machine for each broker, is placed as if machines were unknown', () => {
  const oneKnown = brokersOn([5]).map((broker) => (broker.instance === 5 ? { ...broker, machine: null } : broker));
  for (const brokers of [brokersOn([5]), oneKnown, brokersOn(equalMachines(5, 1), 2)]) {
    assert.deepEqual(place(brokers), place(brokers.map((broker) => ({ ...broker, machine: null }))));
  }
});
