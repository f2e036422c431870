/** Tests the replication factor of topics for which no one has chosen it, and their growth with the cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, ErrorCode, type CreateTopicsResponse } from '@jackdaw/protocol';
import { effectiveMinIsr, isReassigning, MetadataImage } from '../../src/index.ts';
import { creatableTopic, TestController } from '../fixtures.ts';
import { BalancingCluster } from './balancing-cluster.ts';

type CreatedTopic = CreateTopicsResponse['topics'][number];

const atLevel7 = { initialFeatures: new Map([['jackdaw.version', 7]]) };

function create(cluster: TestController, name: string, replicationFactor = -1, numPartitions = 1): CreatedTopic {
  const topics = [creatableTopic(name, { replicationFactor, numPartitions })];
  const { response } = cluster.handle(ApiKey.CreateTopics, { topics, timeoutMs: 0, validateOnly: false });
  return (response as CreateTopicsResponse).topics[0] ?? assert.fail('the topic has a result');
}

function replicaCounts({ image }: TestController, name: string): number[] {
  return [...(image.topicByName(name)?.partitions.values() ?? [])].map(({ replicas }) => replicas.length);
}

function grow(cluster: BalancingCluster, ...brokerIds: number[]): void {
  for (const id of brokerIds) cluster.join(id);
  cluster.settle();
}

test('an unset factor is 3 or the number of brokers, and the response has the minimum ISR size in force', () => {
  const results = [[1], [1, 2], [1, 2, 3], [1, 2, 3, 4, 5]].map((ids) => {
    const { replicationFactor, configs } = create(TestController.withBrokers(ids), 'orders');
    return [replicationFactor, configs?.find(({ name }) => name === 'min.insync.replicas')?.value];
  });
  assert.deepEqual(results, [
    [1, '1'],
    [2, '1'],
    [3, '2'],
    [3, '2'],
  ]);
});

test('a broker that is down or shutting down neither lowers an unset factor nor fails the creation', () => {
  const cluster = TestController.withBrokers([1, 2, 3]);
  cluster.createTopic('busy', [[3, 1, 2]]);
  cluster.heartbeat(3, { wantShutDown: true, currentMetadataOffset: 0 });
  assert.equal(create(cluster, 'chosen', 3).errorCode, ErrorCode.INVALID_REPLICATION_FACTOR);
  assert.equal(create(cluster, 'stopping', -1, 6).replicationFactor, 3);
  for (const { isr } of cluster.image.topicByName('stopping')?.partitions.values() ?? [])
    assert.deepEqual(new Set(isr), new Set([1, 2]));
  cluster.heartbeat(3, { wantFence: true });
  assert.equal(create(cluster, 'down').replicationFactor, 3);
});

test('a draining broker does not count toward an unset factor', () => {
  const cluster = new BalancingCluster([1, 2, 3]);
  cluster.configure('jackdaw.balance.drain', '3');
  assert.equal(create(cluster.test, 'orders').replicationFactor, 2);
});

test('a default.replication.factor that is set works as in Kafka', () => {
  const withDefault = (factor: string) =>
    new BalancingCluster([1], { staticConfig: new Map([['default.replication.factor', factor]]) });
  assert.equal(create(withDefault('3').test, 'orders').errorCode, ErrorCode.INVALID_REPLICATION_FACTOR);
  const cluster = withDefault('1');
  create(cluster.test, 'orders');
  grow(cluster, 2, 3);
  assert.deepEqual(replicaCounts(cluster.test, 'orders'), [1]);
});

test('only topics with an unset factor and _schemas grow with the cluster, within the limits and up to three replicas', () => {
  const cluster = new BalancingCluster([1]);
  cluster.configure('jackdaw.balance.max.partitions', '2');
  create(cluster.test, 'unset', -1, 4);
  create(cluster.test, 'chosen', 1, 2);
  create(cluster.test, '_schemas', 1);
  const counts = () => ['unset', 'chosen', '_schemas'].map((name) => replicaCounts(cluster.test, name).join());
  grow(cluster, 2);
  assert.deepEqual(counts(), ['2,2,2,2', '1,1', '2']);
  cluster.test.failOver();
  grow(cluster, 3, 4);
  assert.deepEqual(counts(), ['3,3,3,3', '1,1', '3']);
  assert.equal(cluster.mostMoving, 2);
});

test('a growing partition needs two in-sync replicas only once the new ones have caught up (A24)', () => {
  const cluster = new BalancingCluster([1]);
  const { topicId } = create(cluster.test, 'orders');
  const partition = () => cluster.test.image.partition(topicId, 0) ?? assert.fail('the partition exists');
  cluster.isCopying = false;
  grow(cluster, 2, 3);
  assert.deepEqual([isReassigning(partition()), partition().isr, effectiveMinIsr('unset', partition())], [true, [1], 1]);
  cluster.isCopying = true;
  cluster.settle();
  assert.deepEqual([partition().isr.length, effectiveMinIsr('unset', partition())], [3, 2]);
});

test('partitions that are added to a topic that has yet to grow get the full factor', () => {
  const cluster = TestController.withBrokers([1]);
  create(cluster, 'orders');
  cluster.startBroker(2);
  cluster.startBroker(3);
  const topics = [{ name: 'orders', count: 2, assignments: null }];
  cluster.handle(ApiKey.CreatePartitions, { topics, timeoutMs: 0, validateOnly: false });
  assert.deepEqual(replicaCounts(cluster, 'orders'), [1, 3]);
});

test('a topic stops growing once an operator has removed replicas from it', () => {
  const cluster = new BalancingCluster([1, 2, 3]);
  create(cluster.test, 'orders', -1, 2);
  const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, replicas: [1] }));
  const request = { timeoutMs: 0, allowReplicationFactorChange: true, topics: [{ name: 'orders', partitions }] };
  const { records } = cluster.test.handle(ApiKey.AlterPartitionReassignments, request);
  assert.equal(records.filter(({ type }) => type === 'topicGrowth').length, 1);
  grow(cluster, 4);
  assert.deepEqual(replicaCounts(cluster.test, 'orders'), [1, 1]);
});

test('a snapshot keeps which topics grow', () => {
  const cluster = TestController.withBrokers([1]);
  create(cluster, 'unset');
  create(cluster, 'chosen', 1);
  const image = MetadataImage.fromRecords(cluster.committed.toRecords(), { index: 9, term: 1 });
  assert.deepEqual(
    [...image.topicsById.values()].map(({ growsWithCluster }) => growsWithCluster),
    [true, undefined],
  );
});

test('at level 7, an unset factor is 3 and needs no record that 0.8.0 does not know', () => {
  const cluster = TestController.withBrokers([1, 2, 3], atLevel7);
  assert.equal(create(cluster, 'orders').replicationFactor, 3);
  assert.ok(cluster.committed.toRecords().every(({ type }) => type !== 'topicGrowth'));
});

test('raising the level moves no data', () => {
  const cluster = new BalancingCluster([1, 2, 3], atLevel7);
  cluster.test.createTopic('orders', [[1]]);
  cluster.test.createTopic('_schemas', [[1]]);
  const featureUpdates = [{ feature: 'jackdaw.version', maxVersionLevel: 8, upgradeType: 1 }];
  cluster.test.handle(ApiKey.UpdateFeatures, { timeoutMs: 0, validateOnly: false, featureUpdates });
  assert.equal(cluster.test.image.features.get('jackdaw.version'), 8);
  cluster.pass(130_000);
  assert.deepEqual(cluster.records, []);
});
