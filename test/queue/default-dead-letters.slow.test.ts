/** Tests what a share group without configs does with a record that fails. */
import assert from 'node:assert/strict';
import { after, before, test, type TestContext } from 'node:test';
import {
  alterConfigs,
  createTopics,
  describeConfigs,
  findTopic,
  listOffsets,
  ShareConsumer,
  type Cluster,
  type SharedRecord,
} from '@jackdaw/client';
import { defaultDeadLetterTopic } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { runJackdaw } from './run-jackdaw.ts';

let cluster: TestCluster;
let client: Cluster;
before(async () => {
  cluster = await startCluster();
  client = await cluster.client();
});
after(() => cluster.stop());

const textOf = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString();

async function setConfigs(type: 'topic' | 'group', name: string, configs: Record<string, string>) {
  const changes = Object.entries(configs).map(([key, value]) => ({ key, value, operation: 'set' }) as const);
  return (await alterConfigs(client, { type, name }, changes)).error;
}

/** Starts a consumer on a new topic that holds the values. */
async function consume(t: TestContext, groupId: string, topic: string, values: string[], configs = {}): Promise<ShareConsumer> {
  await cluster.createTopic(topic, { partitions: 1 });
  await cluster.produce(topic, values);
  assert.ifError(await setConfigs('group', groupId, { 'share.auto.offset.reset': 'earliest', ...configs }));
  const consumer = new ShareConsumer(client, { groupId, topics: [topic] });
  t.after(() => consumer.close());
  return consumer;
}

async function nextRecords(consumer: ShareConsumer): Promise<SharedRecord[]> {
  let records: SharedRecord[] = [];
  await cluster.waitFor('a delivery', async () => (records = await consumer.poll(500)).length > 0);
  return records;
}

async function offsetOf(at: 'earliest' | 'latest'): Promise<number> {
  const [found] = await listOffsets(client, [{ topic: defaultDeadLetterTopic, partition: 0, at }]);
  return found?.offset ?? assert.fail('no offset');
}

test('clients cannot take the name of the default dead-letter topic', async () => {
  const [created] = await createTopics(client, [{ name: defaultDeadLetterTopic }]);
  assert.equal(created?.error?.codeName, 'INVALID_REQUEST');
});

test('an empty dead-letter topic name drops rejected records, as in Kafka', async (t) => {
  const consumer = await consume(t, 'droppers', 'noise', ['a'], { 'errors.deadletterqueue.topic.name': '' });
  assert.deepEqual(await consumer.acknowledge(await nextRecords(consumer), 'reject'), []);
  assert.deepEqual(await consumer.poll(500), []);
  assert.equal(await findTopic(client, defaultDeadLetterTopic), null);
});

test('a released record backs off, and its dead letter has only its location and can be redriven', async (t) => {
  const groupId = 'mailers / für alle';
  const configs = { 'share.delivery.count.limit': '2', 'errors.deadletterqueue.copy.record.enable': 'true' };
  const consumer = await consume(t, groupId, 'mail', ['secret'], configs);
  const first = await nextRecords(consumer);
  const releasedMs = Date.now();
  await consumer.acknowledge(first, 'release');
  const second = await nextRecords(consumer);
  assert.ok(Date.now() - releasedMs >= 1_900, 'the first backoff is two seconds');
  await consumer.acknowledge(second, 'release');

  await cluster.waitFor('the topic', async () => (await findTopic(client, defaultDeadLetterTopic))?.isInternal === true);
  const [deadLetter] = await cluster.messages(defaultDeadLetterTopic, { count: 1 });
  const headers = new Map(deadLetter?.headers.map(({ key, value }) => [key, textOf(value)]));
  assert.deepEqual([deadLetter?.key, deadLetter?.value], [null, null]);
  assert.deepEqual(
    ['group', 'topic', 'offset'].map((name) => headers.get(`__dlq.errors.${name}`)),
    [groupId, 'mail', '0'],
  );
  const [described] = await describeConfigs(client, [{ type: 'topic', name: 'mail' }], { keys: ['jackdaw.queue.role'] });
  assert.deepEqual(described?.entries, []);

  const redriven = await runJackdaw(cluster, `queue redrive ${defaultDeadLetterTopic}`);
  assert.equal(redriven.code, 0, redriven.stderr);
  assert.equal(textOf((await nextRecords(consumer))[0]?.value ?? null), 'secret');
});

test('clients can neither write to the default dead-letter topic nor disable it', async () => {
  await assert.rejects(cluster.produce(defaultDeadLetterTopic, ['forged']), /Only brokers can write/);
  const error = await setConfigs('topic', defaultDeadLetterTopic, { 'errors.deadletterqueue.group.enable': 'false' });
  assert.equal(error?.codeName, 'INVALID_CONFIG');
});

test('the default dead-letter topic keeps its own retention', async () => {
  const removal = { key: 'retention.ms', operation: 'delete', value: null } as const;
  const { error } = await alterConfigs(client, { type: 'topic', name: defaultDeadLetterTopic }, [removal]);
  assert.match(error?.message ?? '', /cannot be removed: retention.ms=-1/);
});

test("the topic's size limit applies without waiting for the retention check", async (t) => {
  const limits = { 'retention.bytes': '1048576', 'segment.bytes': '1048576' };
  assert.ifError(await setConfigs('topic', defaultDeadLetterTopic, limits));
  const count = 400;
  const consumer = await consume(t, 'g'.repeat(10_000), 'flood', Array.from({ length: count }, String));
  for (let rejected = 0; rejected < count;) {
    const records = await nextRecords(consumer);
    await consumer.acknowledge(records, 'reject');
    rejected += records.length;
  }
  await cluster.waitFor('the dead letters', async () => (await offsetOf('latest')) > count);
  await cluster.waitFor('the oldest to be deleted', async () => (await offsetOf('earliest')) > 0);
});
