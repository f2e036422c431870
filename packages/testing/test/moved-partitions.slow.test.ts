/**
 * Tests partition reassignment under client load: its effect on clients, and the cleanup of old replicas.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  alterConfigs,
  alterReassignments,
  Cluster,
  Consumer,
  createTopics,
  GroupConsumer,
  KafkaError,
  listReassignments,
  Producer,
  type Reassignment,
} from '@jackdaw/client';
import { startCluster, type TestCluster } from '../src/index.ts';

const partitions = 4;

/** Starts five brokers and creates a topic whose replicas are on the first three. */
async function clusterWithTopic(config: Record<string, string> = {}): Promise<TestCluster> {
  // Disable the balancer, so that only the test starts reassignments.
  const settings = { 'log.segment.delete.delay.ms': '100', 'jackdaw.balance.mode': 'off', ...config };
  const cluster = await startCluster({ brokers: 5, config: settings });
  const assignments = Array.from({ length: partitions }, (_, partition) => [1, 2, 3].map((id) => ((id + partition) % 3) + 1));
  const [created] = await createTopics(await cluster.client(), [
    { name: 'orders', assignments, configs: { 'min.insync.replicas': '2' } },
  ]);
  assert.equal(created?.error, undefined);
  await cluster.waitForIsr('orders', 3);
  return cluster;
}

function everyPartition(replicasOf: (partition: number) => readonly number[] | null): Reassignment[] {
  return Array.from({ length: partitions }, (_, partition) => ({ topic: 'orders', partition, replicas: replicasOf(partition) }));
}

async function begin(client: Cluster, reassignments: readonly Reassignment[]): Promise<void> {
  for (const { name, error } of await alterReassignments(client, reassignments)) assert.equal(error, undefined, name);
}

async function untilMoved(cluster: TestCluster): Promise<void> {
  const client = await cluster.client();
  await cluster.waitFor('all moves to end', async () => (await listReassignments(client)).length === 0, 60_000);
}

/** Lists a topic's directories on a broker, including those marked for deletion. */
function directoriesOn(cluster: TestCluster, broker: number, topic: string): string[] {
  return readdirSync(join(cluster.directory, String(broker))).filter((name) => name.startsWith(`${topic}-`));
}

/** Sends records sequentially until it is stopped. */
class Sender {
  readonly sent: string[] = [];
  readonly #producer: Producer;
  #isStopped = false;
  readonly #done: Promise<void>;
  longestMs = 0;

  constructor(client: Cluster) {
    this.#producer = new Producer(client, { deliveryTimeoutMs: 20_000 });
    this.#done = this.#run();
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      const value = `value ${this.sent.length}`;
      const startedMs = performance.now();
      await this.#producer.send({ topic: 'orders', partition: this.sent.length % partitions, value });
      this.longestMs = Math.max(this.longestMs, performance.now() - startedMs);
      this.sent.push(value);
    }
  }

  /** Stops sending. Rejects if any record was not acknowledged. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
    await this.#producer.close();
  }
}

test('A24: reassigning replicas and leaders causes no failed send, lost record or duplicate', async () => {
  const cluster = await clusterWithTopic();
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers });
  const consumer = new Consumer(client, { maxWaitMs: 100 });
  try {
    const sender = new Sender(client);
    const read: string[] = [];
    consumer.assign(everyPartition(() => null).map(({ topic, partition }) => ({ topic, partition, start: 'earliest' })));
    const poll = async (): Promise<void> => {
      for (const { value } of await consumer.poll(20)) read.push(Buffer.from(value ?? []).toString());
    };
    await cluster.waitFor('records', async () => (await poll(), read.length > 50));
    // Replace all replicas but one, then change the leaders, and then move back.
    for (const replicas of [
      [4, 5, 1],
      [5, 1, 4],
      [2, 3, 1],
    ]) {
      await begin(
        client,
        everyPartition((partition) => [...replicas.slice(partition % 3), ...replicas.slice(0, partition % 3)]),
      );
      await untilMoved(cluster);
      await poll();
    }
    await sender.stop();
    await cluster.waitFor('the rest', async () => (await poll(), read.length >= sender.sent.length));
    assert.deepEqual(read.toSorted(), sender.sent.toSorted());
    await cluster.waitForIsr('orders', 3);
    await cluster.waitFor('the old logs to go', () =>
      Promise.resolve([4, 5].every((broker) => directoriesOn(cluster, broker, 'orders').length === 0)),
    );
    for (const broker of [1, 2, 3]) assert.equal(directoriesOn(cluster, broker, 'orders').length, partitions);
  } finally {
    await consumer.close();
    await client.close();
    await cluster.stop();
  }
});

test('a reassignment survives failures of its target, leader and controller, and can be cancelled', async () => {
  const cluster = await clusterWithTopic();
  try {
    const client = await cluster.client();
    await cluster.produce(
      'orders',
      Array.from({ length: 400 }, (_, i) => ({ partition: i % partitions, value: 'x'.repeat(2_000) })),
    );
    const valuesNow = async (): Promise<string[]> => (await cluster.values('orders')).map(String).toSorted();
    const before = await valuesNow();
    const limit = { key: 'leader.replication.throttled.replicas', operation: 'set', value: '*' } as const;
    assert.equal((await alterConfigs(client, { type: 'topic', name: 'orders' }, [limit])).error, undefined);
    const setRate = async (value: string | null): Promise<void> => {
      const operation = value === null ? 'delete' : 'set';
      for (const { id } of cluster.brokers) {
        const change = { key: 'leader.replication.throttled.rate', operation, value } as const;
        assert.equal((await alterConfigs(client, { type: 'broker', name: String(id) }, [change])).error, undefined);
      }
    };
    await setRate('1');
    await begin(
      client,
      everyPartition(() => [4, 5, 1]),
    );
    const target = cluster.broker(4);
    await target.kill();
    await target.start();
    const controller = cluster.broker(await cluster.controller());
    await controller.kill();
    await controller.start();
    const leader = cluster.broker(await cluster.waitForLeader('orders', 0));
    await leader.kill();
    await leader.start();
    assert.equal((await listReassignments(client)).length, partitions, 'the limit holds them back');
    await begin(client, [{ topic: 'orders', partition: 0, replicas: null }]);
    // The broker that serves the metadata may not have applied the cancellation yet.
    await cluster.waitFor('the original replicas', async () => {
      const calledOff = (await client.topic('orders', { isFresh: true })).partitions[0];
      return calledOff?.replicas.toSorted().join() === '1,2,3';
    });
    await setRate(null);
    await untilMoved(cluster);
    await cluster.waitForIsr('orders', 3);
    const moved = (await client.topic('orders', { isFresh: true })).partitions.slice(1);
    for (const { replicas } of moved) assert.deepEqual(replicas, [4, 5, 1]);
    assert.deepEqual(await valuesNow(), before);
    await cluster.waitFor('what was called off to go', () =>
      Promise.resolve([4, 5].every((broker) => directoriesOn(cluster, broker, 'orders').length === partitions - 1)),
    );
  } finally {
    await cluster.stop();
  }
});

test('a replica reassigned while its broker is down is deleted when the broker restarts', async () => {
  const cluster = await clusterWithTopic();
  try {
    const client = await cluster.client();
    await cluster.produce('orders', ['a record']);
    await cluster.broker(3).kill();
    await begin(
      client,
      everyPartition(() => [1, 2, 4]),
    );
    await untilMoved(cluster);
    assert.equal(directoriesOn(cluster, 3, 'orders').length, partitions);
    await cluster.broker(3).start();
    await cluster.waitFor('it to go', () => Promise.resolve(directoriesOn(cluster, 3, 'orders').length === 0));
  } finally {
    await cluster.stop();
  }
});

test('reassigning the offsets topic keeps group members and committed offsets', async () => {
  const cluster = await clusterWithTopic({ 'offsets.topic.num.partitions': '1', 'offsets.topic.replication.factor': '3' });
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers });
  let assignments = 0;
  const member = new GroupConsumer(client, {
    groupId: 'billing',
    topics: ['orders'],
    autoOffsetReset: 'earliest',
    autoCommitIntervalMs: 50,
    maxWaitMs: 50,
    onAssigned: () => {
      assignments++;
    },
  });
  try {
    const values = Array.from({ length: 100 }, (_, i) => `value ${i}`);
    const read: string[] = [];
    for (const replicas of [
      [4, 5, 1],
      [5, 2, 3],
      [3, 4, 5],
    ]) {
      await cluster.produce('orders', values);
      const expectedCount = read.length + values.length;
      await cluster.waitFor('its records', async () => {
        for (const { value } of await member.poll(50)) read.push(Buffer.from(value ?? []).toString());
        return read.length >= expectedCount;
      });
      await begin(client, [{ topic: '__consumer_offsets', partition: 0, replicas }]);
      await untilMoved(cluster);
    }
    assert.equal(read.length, 3 * values.length, 'nothing was read twice');
    // The member commits during polls, and retries commits that went to the old coordinator.
    let isCommitted = false;
    const polls = async (): Promise<void> => {
      while (!isCommitted) await member.poll(10);
    };
    await Promise.all([cluster.waitForGroup('billing', 'orders').finally(() => (isCommitted = true)), polls()]);
    assert.equal(assignments, 1, 'no move has caused a rebalance');
  } finally {
    await member.close();
    await client.close();
    await cluster.stop();
  }
});

test('invalid reassignments are rejected with the same errors as in Kafka', async () => {
  const cluster = await startCluster({ topics: { orders: {} } });
  try {
    const client = await cluster.client();
    const reassign = async (replicas: readonly number[] | null, topic = 'orders'): Promise<string> => {
      const [outcome] = await alterReassignments(client, [{ topic, partition: 0, replicas }]);
      return outcome?.error instanceof KafkaError ? outcome.error.codeName : 'none';
    };
    assert.equal(await reassign([9]), 'INVALID_REPLICA_ASSIGNMENT');
    assert.equal(await reassign([]), 'INVALID_REPLICA_ASSIGNMENT');
    assert.equal(await reassign(null), 'NO_REASSIGNMENT_IN_PROGRESS');
    assert.equal(await reassign([1], 'nowhere'), 'UNKNOWN_TOPIC_OR_PARTITION');
    assert.equal(await reassign([1]), 'none');
  } finally {
    await cluster.stop();
  }
});
