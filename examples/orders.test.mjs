// Tests orders.mjs against three brokers that run inside the test's process. It needs no other cluster.
//
//   node --test examples/orders.test.mjs
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from 'jackdaw/testing';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { consumeOrders, ordersTopic, placeOrder } from './orders.mjs';

test('orders are handled in sequence although their leader is killed', async (t) => {
  const cluster = await startCluster({ brokers: 3, topics: [ordersTopic] });
  const kafka = new Kafka({ brokers: cluster.bootstrapServers.split(','), logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const consumer = kafka.consumer({ groupId: 'shipping', maxWaitTimeInMs: 100 });
  t.after(async () => {
    await Promise.all([consumer.disconnect(), producer.disconnect()]);
    await cluster.stop();
  });

  await producer.connect();
  await placeOrder(producer, { id: 'first', customer: 'ann', cents: 100 });
  await cluster.broker(await cluster.waitForLeader(ordersTopic, 0)).kill();
  await placeOrder(producer, { id: 'second', customer: 'ann', cents: 200 });

  // An order can arrive twice, so collect the ids in a set.
  const shipped = new Set();
  await consumeOrders(consumer, (order) => void shipped.add(order.id));
  // Wait for the group's commit, and not for a fixed time.
  await cluster.waitForGroup('shipping', ordersTopic);

  assert.deepEqual([...shipped], ['first', 'second']);
});
