// A service that places an order every second, and ships orders as a member of a consumer group.
//
//   node examples/service.mjs
import { randomInt, randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { ensureTopic, findBrokers } from './cluster.mjs';
import { consumeOrders, ordersTopic, placeOrder } from './orders.mjs';

const kafka = new Kafka({ clientId: 'example-service', brokers: await findBrokers(), logLevel: logLevel.WARN });
const admin = kafka.admin();
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
// If a member is killed, the group waits for its session timeout before it reassigns that member's partitions.
// After a broker fails, kafkajs pauses until its slowest fetch has returned, so a short wait shortens that pause.
const consumer = kafka.consumer({ groupId: 'example.shipping', sessionTimeout: 10_000, maxWaitTimeInMs: 1_000 });

const shutdown = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => shutdown.abort());
// kafkajs restarts its consumer after a retriable error. After any other, exit instead of running without a consumer.
consumer.on(consumer.events.CRASH, ({ payload }) => {
  if (payload.restart) return;
  process.exitCode = 1;
  shutdown.abort();
});

await Promise.all([admin.connect(), producer.connect()]);
await ensureTopic(admin, ordersTopic);
await admin.disconnect();
console.log('joining the group; press Ctrl-C to stop');
await consumeOrders(consumer, (order) => console.log(`shipped ${order.id} to ${order.customer}`));

while (!shutdown.signal.aborted) {
  const order = { id: randomUUID(), customer: `customer-${randomInt(10)}`, cents: randomInt(100, 10_000) };
  try {
    await placeOrder(producer, order);
    console.log(`placed  ${order.id}`);
  } catch (error) {
    console.error(`order ${order.id} may not have been placed: ${String(error)}`);
  }
  await sleep(1_000);
}

// The consumer finishes its current order, commits and leaves the group, so that the other members take over at once.
await Promise.all([consumer.disconnect(), producer.disconnect()]);
// A consumer that was recovering from an error would otherwise restart.
process.exit();
