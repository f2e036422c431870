/**
 * A program that copies one topic to another exactly once. The `exactly-once` row kills it at arbitrary moments.
 *
 *   node copy-program.js BOOTSTRAP SOURCE TARGET INSTANCE
 *
 * It consumes as a group member, and commits its output and its offsets in one transaction. Like a typical application, it
 * exits on any error and relies on being restarted. Each copy holds its original's `PARTITION:OFFSET` and goes to the partition
 * with the same number. Some transactions are aborted on purpose.
 */
import { Cluster, GroupConsumer, TransactionalProducer, type ConsumedRecord } from '@jackdaw/client';

const [bootstrap = '', source = '', target = '', instance = ''] = process.argv.slice(2);
const groupId = `${target}-copiers`;
const abortEvery = 10;

const connect = (clientId: string): Promise<Cluster> =>
  Cluster.connect({
    bootstrapServers: bootstrap,
    clientId,
    connectTimeoutMs: 2_000,
    requestTimeoutMs: 5_000,
    retryBackoffMs: 50,
    deadlineMs: 30_000,
  });

const consumer = new GroupConsumer(await connect(`${instance}-reader`), {
  groupId,
  groupInstanceId: instance,
  topics: [source],
  autoCommit: false,
  autoOffsetReset: 'earliest',
  isolationLevel: 'read_committed',
  sessionTimeoutMs: 6_000,
  heartbeatIntervalMs: 500,
  maxWaitMs: 100,
  maxPollRecords: 2_000,
});
const producer = await TransactionalProducer.open(await connect(`${instance}-writer`), {
  transactionalId: `${target}-${instance}`,
  transactionTimeoutMs: 10_000,
});

for (let transactions = 1; ; transactions++) {
  const records = await consumer.poll(1_000);
  if (records.length === 0) continue;
  producer.begin();
  const sent = records.map(({ partition, offset }) =>
    producer.send({ topic: target, partition, value: `${partition}:${offset}` }),
  );
  await Promise.all(sent);
  if (transactions % abortEvery === 0) {
    await producer.abort();
    for (const { topic, partition, offset } of firstOfEach(records)) consumer.seek(topic, partition, offset);
    continue;
  }
  await producer.sendOffsets(groupId, nextOffsets(records), consumer.member);
  await producer.commit();
}

function firstOfEach(records: readonly ConsumedRecord[]): ConsumedRecord[] {
  return records.filter(({ partition }, i) => records.findIndex((one) => one.partition === partition) === i);
}

function nextOffsets(records: readonly ConsumedRecord[]): { topic: string; partition: number; offset: number }[] {
  const last = new Map(records.map((record) => [record.partition, record]));
  return Array.from(last.values(), ({ topic, partition, offset }) => ({ topic, partition, offset: offset + 1 }));
}
