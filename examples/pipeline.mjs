// Writes exactly one invoice for each order, even if this program or a broker is killed.
//
//   node examples/pipeline.mjs
//
// One transaction holds some invoices and the offset after their orders, so either both are committed or neither is.
// That covers only Kafka's topics. Any other effect of this program, such as an email, could happen twice.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { ensureTopic, findBrokers } from './cluster.mjs';
import { ordersTopic, parseOrder } from './orders.mjs';

const groupId = 'example.invoicing';
const invoicesTopic = 'example.invoices';
// After downtime, one fetch can return far more orders than fit into a request, or than can be handled between two heartbeats.
const maxOrdersPerTransaction = 500;

const kafka = new Kafka({ clientId: 'example-pipeline', brokers: await findBrokers(), logLevel: logLevel.WARN });
const admin = kafka.admin();
const consumer = kafka.consumer({ groupId, sessionTimeout: 10_000, maxWaitTimeInMs: 1_000 });

/**
 * kafkajs can fence a partition's previous owner only by its transactional id, so each partition has its own producer.
 * @type {Map<number, { producer: import('kafkajs').Producer, nextOffset?: bigint }>}
 */
const writers = new Map();

/**
 * @param {import('kafkajs').Batch} batch
 * @param {import('kafkajs').KafkaMessage[]} part Some of the batch's records.
 * @param {string} lastOffset The offset up to which the batch is handled once this part is.
 */
async function writeInvoices({ topic, partition }, part, lastOffset) {
  const writer = writers.get(partition) ?? { producer: createProducer(partition) };
  writers.set(partition, writer);
  if (writer.nextOffset === undefined) await writer.producer.connect();

  // A producer's first transaction fences the previous producer, and waits until that one's transaction has ended.
  // Only then is the committed offset final. It can be ahead of the consumer, so skip the records before it.
  const transaction = await writer.producer.transaction();
  const nextOffset = (writer.nextOffset ??= await fetchCommittedOffset(partition));
  const records = part.filter(({ offset }) => BigInt(offset) >= nextOffset);
  if (records.length === 0) return transaction.abort();

  const orders = records.flatMap((record) => parseOrder(partition, record) ?? []);
  const messages = orders.map(({ id, customer, cents }) => ({
    // Write to one partition in each `send`. Otherwise kafkajs can lose records when a leader changes.
    partition: partition % invoicePartitions,
    key: customer,
    value: JSON.stringify({ orderId: id, cents, taxCents: Math.round(cents * 0.2) }),
  }));
  const offset = String(BigInt(lastOffset) + 1n);
  if (messages.length > 0) await transaction.send({ topic: invoicesTopic, messages });
  await transaction.sendOffsets({ consumerGroupId: groupId, topics: [{ topic, partitions: [{ partition, offset }] }] });
  await transaction.commit();
  console.log(`invoiced ${orders.length} order(s) from partition ${partition}`);
}

/** @param {number} partition */
function createProducer(partition) {
  return kafka.producer({
    transactionalId: `${groupId}-${ordersTopic}-${partition}`,
    maxInFlightRequests: 1,
    // If this program is killed during a transaction, readers of the invoices wait for up to this long.
    transactionTimeout: 30_000,
    createPartitioner: Partitioners.DefaultPartitioner,
  });
}

/** @param {number} partition */
async function fetchCommittedOffset(partition) {
  const [fetched] = await admin.fetchOffsets({ groupId, topics: [ordersTopic] });
  const committed = fetched?.partitions.find((one) => one.partition === partition);
  if (committed === undefined) throw new Error(`partition ${partition} is missing from the group's offsets`);
  return BigInt(committed.offset);
}

/** @param {unknown} error */
function needsOperator(error) {
  return error instanceof Error && 'type' in error && /TOO_LARGE|AUTHORIZATION_FAILED|INVALID_RECORD/.test(String(error.type));
}

/** @param {unknown} error */
function fail(error) {
  console.error(`stopping: ${String(error)}`);
  process.exitCode = 1;
  shutdown.abort();
}

async function closeWriters() {
  const closing = [...writers.values()];
  writers.clear();
  await Promise.allSettled(closing.map(({ producer }) => producer.disconnect()));
}

const shutdown = new AbortController();
const stopping = once(shutdown.signal, 'abort');
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => shutdown.abort());
// kafkajs restarts its consumer after a retriable error. After any other, exit instead of running without a consumer.
consumer.on(consumer.events.CRASH, ({ payload }) => {
  if (!payload.restart) fail(payload.error);
});
// After a rebalance, the consumer may start from an outdated offset. New producers look up the final one.
consumer.on(consumer.events.GROUP_JOIN, () => void closeWriters());

await Promise.all([admin.connect(), consumer.connect()]);
await ensureTopic(admin, ordersTopic);
const invoicePartitions = await ensureTopic(admin, invoicesTopic);
console.log('waiting for orders, which examples/service.mjs places; press Ctrl-C to stop');
await consumer.subscribe({ topics: [ordersTopic], fromBeginning: true });
await consumer.run({
  autoCommit: false,
  eachBatchAutoResolve: false,
  eachBatch: async (received) => {
    const { batch } = received;
    const remaining = [...batch.messages];
    try {
      while (remaining.length > 0 && received.isRunning() && !received.isStale()) {
        const part = remaining.splice(0, maxOrdersPerTransaction);
        const lastOffset = (remaining.length > 0 ? part.at(-1)?.offset : undefined) ?? batch.lastOffset();
        await writeInvoices(batch, part, lastOffset);
        received.resolveOffset(lastOffset);
        await received.heartbeat();
      }
    } catch (error) {
      // The transaction may or may not have committed. The consumer fetches the batch again, and a new producer finds out.
      await closeWriters();
      if (needsOperator(error)) return fail(error);
      console.error(`will retry partition ${batch.partition}: ${String(error)}`);
      await sleep(1_000);
    }
  },
});

await stopping;
// The consumer waits for the current transaction, so disconnect it before the producers.
await consumer.disconnect();
await Promise.all([closeWriters(), admin.disconnect()]);
// A consumer that was recovering from an error would otherwise restart.
process.exit();
