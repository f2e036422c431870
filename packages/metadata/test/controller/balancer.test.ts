/**
 * Tests the balancer in the active controller: its triggers, concurrency limits and failover.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey } from '@jackdaw/protocol';
import { isReassigning } from '../../src/index.ts';
import { gib, BalancingCluster } from './balancing-cluster.ts';

/** Returns assignments in which every partition is on all three brokers and the leader rotates. */
function spread(count: number): number[][] {
  return Array.from({ length: count }, (_, i) => [1 + (i % 3), 1 + ((i + 1) % 3), 1 + ((i + 2) % 3)]);
}

test('a broker that joins gets its share of replicas and leaders, and then nothing more happens', () => {
  const cluster = new BalancingCluster([1, 2, 3]);
  cluster.test.createTopic('orders', spread(12));
  cluster.test.createTopic('payments', spread(12));
  cluster.pass(10_000);
  assert.deepEqual(cluster.records, [], 'nothing is moved for its own sake');
  cluster.join(4);
  cluster.settle();
  for (const id of [1, 2, 3, 4]) {
    assert.equal(cluster.countOf(id, 'replicas'), 18);
    assert.equal(cluster.countOf(id, 'leader'), 6);
  }
  const planned = cluster.events.filter(({ type }) => type === 'balance-planned');
  assert.deepEqual(planned, [{ type: 'balance-planned', partitionCount: 18, copyCount: 18, copiedBytes: 18 * gib }]);
  const before = cluster.records.length;
  cluster.pass(300_000);
  assert.equal(cluster.records.length, before);
});

test('brokers of a new cluster, and those that only restart, move nothing', () => {
  const cluster = new BalancingCluster([1, 2, 3]);
  cluster.test.createTopic('orders', [[1], [1], [1], [1], [1], [1]]);
  cluster.alive.delete(2);
  cluster.pass(20_000);
  assert.equal(cluster.test.image.brokers.get(2)?.fenced, true);
  cluster.join(2);
  cluster.settle();
  assert.equal(cluster.countOf(1, 'replicas'), 6);
});

test('a drained broker hands over everything, gets no new replicas, and may be filled again', () => {
  const cluster = new BalancingCluster([1, 2, 3, 4]);
  cluster.test.createTopic('orders', spread(12));
  cluster.test.createTopic('alone', [[3], [3]]);
  cluster.configure('jackdaw.balance.drain', '3');
  cluster.settle();
  assert.equal(cluster.countOf(3, 'replicas'), 0);
  for (const { registration } of cluster.partitions) assert.equal(registration.isr.length, registration.replicas.length);
  const topic = { name: 'late', numPartitions: 9, replicationFactor: 3, assignments: [], configs: [] };
  cluster.test.handle(ApiKey.CreateTopics, { topics: [topic], timeoutMs: 0, validateOnly: false });
  assert.equal(cluster.countOf(3, 'replicas'), 0);
  cluster.configure('jackdaw.balance.drain', null);
  cluster.configure('jackdaw.balance.fill', '3');
  cluster.settle();
  assert.equal(cluster.countOf(3, 'replicas'), Math.floor((12 * 3 + 2 + 9 * 3) / 4));
});

test('a few partitions move at a time, as many as the limits allow', () => {
  const staticConfig = new Map([['jackdaw.balance.max.partitions', '4']]);
  const cluster = new BalancingCluster([1, 2, 3], { staticConfig });
  cluster.test.createTopic('orders', spread(60));
  cluster.configure('jackdaw.balance.drain', '3');
  cluster.join(4);
  cluster.settle();
  assert.equal(cluster.countOf(3, 'replicas'), 0);
  assert.equal(cluster.mostMoving, 4);
  cluster.configure('jackdaw.balance.max.bytes', String(3 * gib));
  cluster.configure('jackdaw.balance.drain', '4');
  cluster.mostMoving = 0;
  cluster.join(5);
  cluster.settle();
  assert.equal(cluster.mostMoving, 3);
});

test('a new controller goes on where the last one was', () => {
  const cluster = new BalancingCluster([1, 2, 3]);
  cluster.test.createTopic('orders', spread(60));
  cluster.configure('jackdaw.balance.max.partitions', '2');
  cluster.join(4);
  for (let failOvers = 0; failOvers < 3; failOvers++) {
    cluster.pass(4_000);
    cluster.test.failOver();
  }
  assert.ok(cluster.countOf(4, 'replicas') < 45, 'there is something left to do');
  cluster.settle();
  assert.equal(cluster.mostMoving, 2);
  for (const id of [1, 2, 3, 4]) assert.equal(cluster.countOf(id, 'replicas'), 45);
});

test('a pause lets the moves under way end and begins none, whoever the controller is; resumed, the rest follows', () => {
  const cluster = new BalancingCluster([1, 2, 3]);
  cluster.test.createTopic('orders', spread(60));
  cluster.configure('jackdaw.balance.max.partitions', '5');
  cluster.join(4);
  cluster.pass(5_000);
  cluster.configure('jackdaw.balance.paused', 'true');
  cluster.settle();
  cluster.test.failOver();
  cluster.settle();
  const paused = cluster.countOf(4, 'replicas');
  assert.ok(paused > 0 && paused < 45);
  assert.ok(cluster.partitions.every(({ registration }) => !isReassigning(registration)));
  cluster.configure('jackdaw.balance.paused', null);
  cluster.settle();
  assert.equal(cluster.countOf(4, 'replicas'), 45);
});

test('switched off, a new broker gets nothing until it is asked for', () => {
  const cluster = new BalancingCluster([1, 2, 3], { staticConfig: new Map([['jackdaw.balance.mode', 'off']]) });
  cluster.test.createTopic('orders', spread(12));
  cluster.test.createTopic('__consumer_offsets', [[1], [2]]);
  cluster.join(4);
  cluster.settle();
  assert.equal(cluster.countOf(4, 'replicas'), 0);
  cluster.configure('jackdaw.balance.fill', '1,2,3,4');
  cluster.settle();
  // There are 12 user partitions and 2 internal ones, all of which now have three replicas.
  assert.ok([10, 11].includes(cluster.countOf(4, 'replicas')));
});

test('internal topics of a single broker get their replicas as brokers join; those of users stay as they are', () => {
  const cluster = new BalancingCluster([1]);
  cluster.test.createTopic('__consumer_offsets', [[1], [1], [1], [1]]);
  cluster.test.createTopic('__transaction_state', [[1], [1]]);
  cluster.test.createTopic('orders', [[1]]);
  const replicasOf = (name: string): number[] =>
    cluster.partitions.filter((one) => one.name.startsWith(name)).map(({ registration }) => registration.replicas.length);
  cluster.join(2);
  cluster.settle();
  assert.deepEqual(replicasOf('__consumer_offsets'), [2, 2, 2, 2]);
  cluster.join(3);
  cluster.settle();
  assert.deepEqual(replicasOf('__consumer_offsets'), [3, 3, 3, 3]);
  assert.deepEqual(replicasOf('__transaction_state'), [3, 3]);
  cluster.join(4);
  cluster.settle();
  assert.deepEqual(replicasOf('__consumer_offsets'), [3, 3, 3, 3]);
  assert.deepEqual(replicasOf('orders'), [1]);
});

test('replicas of an unregistered broker are replaced', () => {
  const cluster = new BalancingCluster([1, 2, 3, 4]);
  cluster.test.createTopic('orders', spread(12));
  cluster.alive.delete(3);
  cluster.pass(20_000);
  assert.equal(cluster.countOf(3, 'replicas'), 12, 'a broker that is only down keeps its replicas');
  cluster.test.handle(ApiKey.UnregisterBroker, { brokerId: 3 });
  cluster.settle();
  assert.equal(cluster.countOf(3, 'replicas'), 0);
  for (const { registration } of cluster.partitions) assert.equal(registration.isr.length, 3);
});

test('a move to a broker that went down waits for it, and holds up no other', () => {
  const cluster = new BalancingCluster([1, 2, 3]);
  cluster.test.createTopic('orders', spread(30));
  cluster.configure('jackdaw.balance.max.partitions', '2');
  cluster.isCopying = false;
  cluster.join(4);
  cluster.pass(5_000);
  cluster.alive.delete(4);
  cluster.isCopying = true;
  cluster.join(5);
  cluster.settle();
  assert.ok(cluster.countOf(5, 'replicas') >= 20);
  cluster.join(4);
  cluster.settle();
  assert.equal(cluster.countOf(4, 'replicas'), 18);
});

test('moves slow down while brokers answer producers later than before', () => {
  const cluster = new BalancingCluster([1, 2, 3]);
  cluster.test.createTopic('orders', spread(3_000));
  cluster.configure('jackdaw.balance.max.partitions', '8');
  cluster.sizeBytes = 1_000_000;
  cluster.produceP99Ms = 10;
  cluster.pass(10_000);
  cluster.join(4);
  cluster.pass(20_000);
  assert.equal(cluster.mostMoving, 8);
  cluster.produceP99Ms = 14;
  cluster.pass(20_000);
  cluster.mostMoving = 0;
  cluster.pass(5_000);
  assert.equal(cluster.mostMoving, 1);
  cluster.produceP99Ms = 10;
  cluster.pass(20_000);
  assert.equal(cluster.mostMoving, 8);
});

test('continuous balance fills brokers when others have drifted a fifth away', () => {
  const cluster = new BalancingCluster([1, 2, 3]);
  cluster.test.createTopic('even', [[1], [2], [3]]);
  cluster.test.createTopic(
    'skewed',
    [...Array(9).keys()].map(() => [1]),
  );
  cluster.pass(100_000);
  assert.equal(cluster.countOf(1, 'replicas'), 10);
  cluster.configure('jackdaw.balance.mode', 'continuous');
  cluster.settle();
  for (const id of [1, 2, 3]) assert.equal(cluster.countOf(id, 'replicas'), 4);
});

test('nothing is moved as long as brokers of 0.1.0 may be in the cluster', () => {
  const cluster = new BalancingCluster([1, 2, 3]);
  cluster.test.createTopic('orders', spread(12));
  cluster.test.committed.replay({ type: 'featureLevel', name: 'jackdaw.version', featureLevel: 0 });
  cluster.test.failOver();
  cluster.join(4);
  cluster.settle();
  assert.equal(cluster.countOf(4, 'replicas'), 0);
});
