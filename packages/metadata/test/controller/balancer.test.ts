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

test('a new broker gets its share of replicas and leaders, and the balancer then stops', () => {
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

test('initial brokers and restarts trigger no reassignments', () => {
  const cluster = new BalancingCluster([1, 2, 3]);
  cluster.test.createTopic('orders', [[1], [1], [1], [1], [1], [1]]);
  cluster.alive.delete(2);
  cluster.pass(20_000);
  assert.equal(cluster.test.image.brokers.get(2)?.fenced, true);
  cluster.join(2);
  cluster.settle();
  assert.equal(cluster.countOf(1, 'replicas'), 6);
});

test('a drained broker loses all replicas, gets no new ones, and can be filled again', () => {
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

test('concurrent reassignments respect the partition and byte limits', () => {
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

test('a new controller resumes balancing', () => {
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

test('pausing lets ongoing reassignments finish, survives a failover, and can be undone', () => {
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

test('with the balancer off, a new broker is filled only on request', () => {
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

test('internal topics gain replicas as brokers join, but user topics do not', () => {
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

test('a reassignment to a stopped broker waits without blocking others', () => {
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

test('the balancer slows down while produce latency is elevated', () => {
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

test('continuous mode rebalances when the imbalance exceeds 20%', () => {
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
