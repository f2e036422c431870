/** Tests that a kafkajs `send` to several partitions writes all of its records when leaders change. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { until } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';
import kafkajs from 'kafkajs';

const topic = 'orders';
/** Each broker leads two partitions, whose successors differ. */
const assignments = ['123', '231', '312', '132', '213', '321'].map((ids) => Array.from(ids, Number));

test('a former leader forwards the writes of kafkajs, so that no record is lost or repeated', async (context) => {
  const { cluster, admin, senders, stored } = await setUp(context);
  await Promise.all(senders.map(({ send }) => send()));
  await admin.alterPartitionReassignments({ topics: [{ topic, partitionAssignment: [{ partition: 0, replicas: [2, 3] }] }] });
  await cluster.waitForLeader(topic, 0, { not: 1 });
  for (let round = 0; round < 3; round++) await Promise.all(senders.map(({ send }) => send()));
  assert.deepEqual((await stored()).toSorted(), senders.flatMap(({ sent }) => sent).toSorted());
});

test('a clean stop loses no record of a kafkajs producer that keeps sending', async (context) => {
  const { cluster, senders, stored } = await setUp(context);
  const state = { isStopped: false };
  const loops = senders.map(async ({ send }) => {
    while (!state.isStopped) await send();
    await send();
  });
  await until('every producer has sent', () => senders.every(({ sent }) => sent.length > 0));
  await cluster.broker(1).stop();
  state.isStopped = true;
  await Promise.all(loops);
  const values = new Set(await stored());
  assert.deepEqual(
    senders.flatMap(({ sent }) => sent).filter((value) => !values.has(value)),
    [],
  );
});

async function setUp(context: TestContext) {
  const cluster = await startCluster({ brokers: 3, config: { 'auto.leader.rebalance.enable': 'false' } });
  const addresses = cluster.bootstrapServers.split(',');
  const clientOf = (brokers: string[]): kafkajs.Kafka => new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING });
  const admin = clientOf(addresses).admin();
  // kafkajs treats the broker from which it bootstrapped differently from the others, so each of them is tried.
  const senders = addresses.flatMap((_address, seed) =>
    [true, false].map((hasKeys) => {
      const kafka = clientOf([...addresses.slice(seed), ...addresses.slice(0, seed)]);
      const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
      const sent: string[] = [];
      const send = async (): Promise<void> => {
        const messages = Array.from({ length: hasKeys ? 18 : 5 }, (_, i) => ({
          key: hasKeys ? `key-${i}` : null,
          value: `${seed} ${hasKeys} ${sent.length + i}`,
        }));
        await producer.send({ topic, messages });
        sent.push(...messages.map(({ value }) => value));
      };
      return { producer, sent, send };
    }),
  );
  context.after(async () => {
    await Promise.all([admin.disconnect(), ...senders.map(({ producer }) => producer.disconnect())]);
    await cluster.stop();
  });
  const replicaAssignment = assignments.map((replicas, partition) => ({ partition, replicas }));
  await admin.createTopics({ topics: [{ topic, replicaAssignment }], waitForLeaders: false });
  await cluster.waitForIsr(topic, 3);
  await Promise.all(senders.map(({ producer }) => producer.connect()));
  const stored = async (): Promise<string[]> => (await cluster.values(topic)).map(String);
  return { cluster, admin, senders, stored };
}
