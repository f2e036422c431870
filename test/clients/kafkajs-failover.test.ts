/** Tests that a kafkajs application with default settings keeps running when its group's coordinator is killed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partitionFor } from '@jackdaw/coordinator';
import { until } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';
import kafkajs from 'kafkajs';

const offsetsTopic = '__consumer_offsets';

test('a kafkajs consumer finds its new coordinator without a crash or a rebalance', async (context) => {
  const config = { 'offsets.topic.num.partitions': '1', 'group.initial.rebalance.delay.ms': '0' };
  const cluster = await startCluster({ brokers: 3, topics: { orders: { partitions: 3 } }, config });
  const kafka = new kafkajs.Kafka({ brokers: cluster.bootstrapServers.split(','), logLevel: kafkajs.logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: 'billing' });
  context.after(async () => {
    // Disconnecting waits for the fetches in flight, so give them a record.
    await Promise.all([consumer.disconnect(), sendToEachPartition('last')]);
    await cluster.stop();
  });
  const sendToEachPartition = (value: string): Promise<void> =>
    cluster.produce(
      'orders',
      [0, 1, 2].map((partition) => ({ partition, value: `${value}-${partition}` })),
    );
  const received = new Set<string>();
  const generations = new Set<number>();
  const crashes: string[] = [];
  consumer.on(consumer.events.CRASH, ({ payload }) => crashes.push(payload.error.message));
  consumer.on(consumer.events.COMMIT_OFFSETS, ({ payload }) => generations.add(payload.groupGenerationId));
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true });
  await consumer.run({ eachMessage: ({ message }) => Promise.resolve(void received.add(String(message.value))) });
  await sendToEachPartition('before');
  await cluster.waitForGroup('billing', 'orders');

  await cluster.waitForIsr(offsetsTopic, 3);
  await cluster.broker(await cluster.waitForLeader(offsetsTopic, 0)).kill();
  await sendToEachPartition('after');
  await cluster.waitForGroup('billing', 'orders');
  assert.deepEqual(
    { crashes, received: received.size, generations: generations.size },
    { crashes: [], received: 6, generations: 1 },
  );
});

test('a kafkajs consumer whose coordinator survives does not rejoin, which could make it skip records', async (context) => {
  const config = { 'offsets.topic.num.partitions': '3', 'group.initial.rebalance.delay.ms': '0' };
  const cluster = await startCluster({ brokers: 3, topics: { orders: { partitions: 3 }, prices: { partitions: 3 } }, config });
  const kafka = new kafkajs.Kafka({ brokers: cluster.bootstrapServers.split(','), logLevel: kafkajs.logLevel.NOTHING });
  const consumers: kafkajs.Consumer[] = [];
  context.after(async () => {
    await Promise.all(consumers.map((consumer) => consumer.disconnect()));
    await cluster.stop();
  });
  const start = async (topic: string, offsetsPartition: number): Promise<{ joins: number; fetches: number }> => {
    const groupId = ['a', 'b', 'c'].find((id) => partitionFor(id, 3) === offsetsPartition) ?? assert.fail();
    const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 100 });
    consumers.push(consumer);
    const counts = { joins: 0, fetches: 0 };
    consumer.on(consumer.events.GROUP_JOIN, () => counts.joins++);
    consumer.on(consumer.events.FETCH, () => counts.fetches++);
    await consumer.subscribe({ topics: [topic] });
    await consumer.run({ autoCommit: false, eachMessage: () => Promise.resolve() });
    return counts;
  };
  const [moved, unaffected] = await Promise.all([start('orders', 0), start('prices', 1)]);
  // A consumer first asks its coordinator for the offsets. Until it fetches, no other broker can prompt it.
  await until('both consumers have fetched', () => moved.fetches > 0 && unaffected.fetches > 0);
  await cluster.waitForIsr(offsetsTopic, 3);
  const victim = await cluster.waitForLeader(offsetsTopic, 0);
  assert.notEqual(await cluster.waitForLeader(offsetsTopic, 1), victim);

  await cluster.broker(victim).kill();
  await until('the consumer of the killed coordinator has rejoined', () => moved.joins > 1);
  const { fetches } = unaffected;
  await until('the other consumer has gone on fetching', () => unaffected.fetches > fetches + 6);
  assert.equal(unaffected.joins, 1);
});
