/**
 * Tests a leader that has restarted with the high watermark of its last checkpoint, and cannot advance it without its follower.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apis, createTopics, fetchBatches, KafkaError } from '@jackdaw/client';
import { startCluster } from '../src/index.ts';

test('A10: a restarted leader serves the committed records that it knows of, and reports no early end', async (context) => {
  const config = {
    'jackdaw.durability': 'fsync',
    'replica.high.watermark.checkpoint.interval.ms': '3600000',
    'broker.session.timeout.ms': '3000',
  };
  const cluster = await startCluster({ brokers: 3, config });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  const replicas = [cluster.broker(1), cluster.broker(2)];
  await createTopics(client, [{ name: 'orders', assignments: [[1, 2]], configs: { 'min.insync.replicas': '2' } }]);
  await cluster.produce('orders', ['one', 'two']);
  // A clean stop writes the checkpoint.
  await cluster.broker(1).stop();
  await cluster.broker(1).start();
  await cluster.waitForIsr('orders', 2);
  await cluster.produce('orders', ['three', 'four', 'five']);
  const { topicId } = await client.topic('orders');
  await Promise.all(replicas.map((broker) => broker.kill()));
  await cluster.broker(1).start();

  const fetchFrom = async (fetchOffset: number, maxWaitMs: number) => {
    const topics = [{ topicId, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 10_000 }] }];
    const response = await client.callNode(1, apis.fetch, { maxWaitMs, minBytes: 1, maxBytes: 10_000, topics });
    const { errorCode, highWatermark, lastStableOffset, records } = response.responses[0]?.partitions[0] ?? {};
    return { errorCode, highWatermark, lastStableOffset, hasRecords: (records?.length ?? 0) > 0 };
  };
  const deleteAll = async (timeoutMs: number) => {
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, offset: -1 }] }];
    const result = (await client.callNode(1, apis.deleteRecords, { topics, timeoutMs })).topics[0]?.partitions[0];
    return result?.errorCode === 0 ? result.lowWatermark : new KafkaError(result?.errorCode ?? -1).codeName;
  };
  await cluster.waitFor('broker 1 to lead', async () => (await fetchFrom(0, 0).catch(() => null))?.errorCode === 0);
  const ends = { errorCode: 0, highWatermark: 5, lastStableOffset: 5 };
  assert.deepEqual(await fetchFrom(0, 0), { ...ends, hasRecords: true });
  assert.deepEqual(await fetchFrom(2, 100), { ...ends, hasRecords: false });
  assert.equal(await deleteAll(100), 'REQUEST_TIMED_OUT');

  const from = [{ partition: 0, offset: 2 }];
  const page = fetchBatches(client, { topic: 'orders', from, isolationLevel: 'read_committed', maxBytes: 10_000 });
  const waiting = fetchFrom(2, 25_000);
  await cluster.broker(2).start();
  assert.deepEqual(await waiting, { ...ends, hasRecords: true });
  assert.equal((await page)[0]?.kind, 'data');
  assert.equal(await deleteAll(10_000), 5);
});
