/** Tests how the controller records a broker's machine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey } from '@jackdaw/protocol';
import { decodeSnapshot, encodeSnapshot, type MetadataImage } from '../../src/index.ts';
import { creatableTopic, TestController } from '../fixtures.ts';

const location = { machine: 'kafka-1', instance: 2 };

function locationOf(image: MetadataImage, brokerId: number): unknown {
  const broker = image.brokers.get(brokerId);
  return { machine: broker?.machine, instance: broker?.instance };
}

test('a registered machine survives fencing and a snapshot', () => {
  const cluster = TestController.withBrokers([]);
  cluster.startBroker(1, location);
  cluster.heartbeat(1, { wantFence: true });
  assert.deepEqual(locationOf(decodeSnapshot(encodeSnapshot(cluster.image), { index: 9, term: 1 }), 1), location);
});

test('new topics and added partitions are spread over the machines of one zone', () => {
  const cluster = TestController.withBrokers([]);
  for (const id of [1, 2, 3, 4]) cluster.startBroker(id, { rack: 'zone-a', machine: id <= 2 ? 'a' : 'b' });
  const topics = [creatableTopic('orders', { numPartitions: 12, replicationFactor: 2 })];
  cluster.handle(ApiKey.CreateTopics, { topics, timeoutMs: 0, validateOnly: false });
  const grown = [{ name: 'orders', count: 24, assignments: null }];
  cluster.handle(ApiKey.CreatePartitions, { topics: grown, timeoutMs: 0, validateOnly: false });
  const partitions = [...(cluster.image.topicByName('orders')?.partitions.values() ?? [])];
  assert.equal(partitions.length, 24);
  assert.deepEqual(new Set(partitions.map(({ replicas }) => replicas.toSorted((a, b) => a - b).join())), new Set(['1,3', '2,4']));
});

test("a stopping broker's leaderships go to another machine, and to its own only if there is no other replica", () => {
  const cluster = TestController.withBrokers([]);
  for (const id of [1, 2, 3, 4]) cluster.startBroker(id, { machine: id === 3 ? 'b' : 'a' });
  const assignments = [
    { partitionIndex: 0, brokerIds: [1, 2, 3] },
    { partitionIndex: 1, brokerIds: [1, 2, 4] },
  ];
  const topics = [creatableTopic('orders', { numPartitions: -1, replicationFactor: -1, assignments })];
  cluster.handle(ApiKey.CreateTopics, { topics, timeoutMs: 0, validateOnly: false });
  cluster.heartbeat(1, { wantShutDown: true });
  const leaders = [...(cluster.image.topicByName('orders')?.partitions.values() ?? [])].map(({ leader }) => leader);
  assert.deepEqual(leaders, [3, 2]);
});
