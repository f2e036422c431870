/**
 * Tests that cleanup never removes records that a delivery delay still hides (B14). To know that cleanup has run, each test
 * fills ordinary topics with the same settings afterwards, and waits until those are cleaned.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { alterConfigs, deleteRecords, fetchBatches, listOffsets, TransactionalProducer, type Cluster } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { batchRecordsCount, ErrorCode } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';

const appendTime = { 'message.timestamp.type': 'LogAppendTime' };
const oneHour = { 'jackdaw.delivery.delay.ms': '3600000' };
const smallSegments = { 'segment.bytes': '1048576' };
/** Two of these do not fit in one segment. */
const large = 'x'.repeat(600_000);

async function start(context: TestContext, config = {}) {
  const cluster = await startCluster({
    config: { 'log.retention.check.interval.ms': 20, 'log.cleaner.backoff.ms': 20, ...config },
  });
  context.after(() => cluster.stop());
  return { cluster, client: await cluster.client() };
}

async function startOffsetOf(client: Cluster, topic: string): Promise<number> {
  return (await listOffsets(client, [{ topic, partition: 0, at: 'earliest' }]))[0]?.offset ?? -1;
}

async function setDelay(client: Cluster, name: string, value: string): Promise<void> {
  const changes = [{ key: 'jackdaw.delivery.delay.ms', value, operation: 'set' as const }];
  assert.equal((await alterConfigs(client, { type: 'topic', name }, changes)).error, undefined);
}

async function fill(cluster: TestCluster, topic: string): Promise<void> {
  for (let i = 0; i < 4; i++) await cluster.produce(topic, [{ key: 'k', value: large }]);
}

/** Waits for two rounds of retention, so that one of them started after everything before this call. */
async function awaitRetention(cluster: TestCluster, configs: Record<string, string>): Promise<void> {
  for (const topic of ['first', 'second']) {
    await cluster.createTopic(topic, { partitions: 1, configs });
    await fill(cluster, topic);
    await retryUntil(`retention of ${topic}`, async () => (await startOffsetOf(await cluster.client(), topic)) > 0);
  }
}

test('retention.bytes keeps hidden records, and applies once they are visible', async (context) => {
  const { cluster, client } = await start(context);
  const configs = { ...appendTime, ...smallSegments, 'retention.bytes': '700000' };
  await cluster.createTopic('delayed', { partitions: 1, configs: { ...configs, ...oneHour } });
  await fill(cluster, 'delayed');
  await awaitRetention(cluster, configs);
  assert.equal(await startOffsetOf(client, 'delayed'), 0);
  await setDelay(client, 'delayed', '1');
  await retryUntil('retention of the visible records', async () => (await startOffsetOf(client, 'delayed')) === 2);
});

test('hidden records do not push visible ones out of retention.bytes', async (context) => {
  const { cluster, client } = await start(context);
  const configs = { ...appendTime, ...smallSegments, 'retention.bytes': '700000' };
  await cluster.createTopic('delayed', { partitions: 1, configs });
  await cluster.produce('delayed', [large]);
  await setDelay(client, 'delayed', '3600000');
  await fill(cluster, 'delayed');
  await awaitRetention(cluster, configs);
  assert.equal(await startOffsetOf(client, 'delayed'), 0);
});

test("a broker's default retention that is shorter than the delay keeps hidden records", async (context) => {
  const { cluster, client } = await start(context, { 'log.retention.ms': 1 });
  await cluster.createTopic('delayed', { partitions: 1, configs: { ...appendTime, ...oneHour } });
  await fill(cluster, 'delayed');
  await awaitRetention(cluster, appendTime);
  assert.equal(await startOffsetOf(client, 'delayed'), 0);
});

test('compaction does not replace a visible record with a hidden one', async (context) => {
  const { cluster, client } = await start(context);
  const configs = { ...appendTime, ...smallSegments, 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01' };
  const hasOldValue = async (topic: string) => (await cluster.values(topic)).includes('old');
  for (const topic of ['delayed', 'first', 'second']) {
    await cluster.createTopic(topic, { partitions: 1, configs });
    await cluster.produce(topic, [{ key: 'k', value: 'old' }]);
    if (topic === 'delayed') await setDelay(client, topic, '3600000');
    await fill(cluster, topic);
    if (topic !== 'delayed') await retryUntil(`compaction of ${topic}`, async () => !(await hasOldValue(topic)));
  }
  assert.ok(await hasOldValue('delayed'));
});

test('DeleteRecords stops at the visible end', async (context) => {
  const { cluster, client } = await start(context);
  await cluster.createTopic('delayed', { partitions: 1, configs: appendTime });
  await cluster.produce('delayed', ['visible']);
  await setDelay(client, 'delayed', '3600000');
  await cluster.produce('delayed', ['hidden']);
  const deleteBefore = (beforeOffset: number) => deleteRecords(client, [{ topic: 'delayed', partition: 0, beforeOffset }]);
  await assert.rejects(deleteBefore(2), { code: ErrorCode.OFFSET_OUT_OF_RANGE });
  assert.equal((await deleteBefore(-1))[0]?.logStartOffset, 1);
});

test('the largest timestamp is found although compaction has emptied the last visible batch', async (context) => {
  const { cluster, client } = await start(context);
  const compacted = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' };
  await cluster.createTopic('delayed', { partitions: 1, configs: { ...appendTime, ...compacted } });
  await setDelay(client, 'delayed', '1');
  const partition = { topic: 'delayed', partition: 0 };
  const offsetAt = async (at: 'latest' | 'maxTimestamp') => (await listOffsets(client, [{ ...partition, at }]))[0]?.offset;
  await cluster.produce('delayed', [{ key: 'kept', value: 'x' }]);
  const producer = await TransactionalProducer.open(client, { transactionalId: 'aborting' });
  producer.begin();
  await producer.send({ ...partition, key: 'aborted', value: 'x' });
  await retryUntil('two visible records', async () => (await offsetAt('latest')) === 2);
  await setDelay(client, 'delayed', '3600000');
  await producer.abort();
  await producer.close();
  await retryUntil('an empty batch', async () => {
    await cluster.produce('delayed', [{ key: 'hidden', value: 'x' }]);
    const from = [{ partition: 0, offset: 1 }];
    const [range] = await fetchBatches(client, { topic: 'delayed', from, isolationLevel: 'read_uncommitted', maxBytes: 1_000 });
    return range !== undefined && range.bytes.length > 0 && batchRecordsCount(range.bytes, 0) === 0;
  });
  assert.equal(await offsetAt('maxTimestamp'), 0);
});
