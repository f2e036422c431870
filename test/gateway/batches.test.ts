/** Tests the size of the batches in which the gateway writes a large request. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, fetchBatches } from '@jackdaw/client';
import { eachBatch, readBatchHeader } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { HttpClient, jsonRecords } from './http-client.ts';

let cluster: TestCluster;
let client: Cluster;

before(async () => {
  const topics = {
    plain: { partitions: 1 },
    small: { partitions: 1, configs: { 'max.message.bytes': '20000' } },
    wide: { partitions: 30 },
  };
  cluster = await startCluster({ brokers: 1, topics, config: { 'schema.registry.port': 0 } });
  client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers });
});
after(async () => {
  await client.close();
  await cluster.stop();
});

/** Writes records of about 1 KB without keys, and returns their partitions. */
async function produce(topic: string, count: number): Promise<number[]> {
  const body = JSON.stringify({ records: Array.from({ length: count }, () => ({ value: 'x'.repeat(1_000) })) });
  const { json } = await HttpClient.of(cluster).request('POST', `/topics/${topic}`, { type: jsonRecords, body });
  const { offsets } = json as { offsets: { partition: number; error: string | null }[] };
  assert.deepEqual(new Set(offsets.map(({ error }) => error)), new Set([null]));
  return offsets.map(({ partition }) => partition);
}

async function batchesOf(topic: string) {
  const from = [{ partition: 0, offset: 0 }];
  const [found] = await fetchBatches(client, { topic, from, isolationLevel: 'read_uncommitted', maxBytes: 1_000_000 });
  assert.equal(found?.kind, 'data');
  return Array.from(eachBatch(found.bytes), (position) => readBatchHeader(found.bytes, position));
}

test('a large request is written in large batches', async () => {
  await produce('plain', 500);
  assert.ok((await batchesOf('plain')).some(({ sizeInBytes }) => sizeInBytes > 32 * 1024));
});

test('batches stay within max.message.bytes, so that the broker rejects none', async () => {
  await produce('small', 500);
  const epochs = (await batchesOf('small')).map(({ producerEpoch }) => producerEpoch);
  assert.deepEqual(new Set(epochs), new Set([0]), 'a rejected batch would have started a new epoch');
});

test('records without a key are spread over partitions even if they would fit in one batch', async () => {
  assert.ok(new Set(await produce('wide', 100)).size > 1);
});
