/** Tests the cheap client against a cluster in this process. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Cluster, createTopics, listOffsets } from '@jackdaw/client';
import { encodeBatch } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';
import { PrebuiltProducers, recordsPerFullBatch, type PrebuiltLoad } from './prebuilt-producers.ts';

const brokers = await startCluster({ brokers: 3 });
const cluster = await Cluster.connect({ bootstrapServers: brokers.bootstrapServers });
after(async () => {
  await cluster.close();
  await brokers.stop();
});

async function loadOn(topic: string, configs: Record<string, string> = {}): Promise<PrebuiltLoad> {
  await createTopics(cluster, [{ name: topic, partitions: 6, replicationFactor: 3, configs }]);
  return { topic, recordBytes: 100, recordsPerBatch: 10 };
}

test('every partition gets an equal share of the records, in addition to the first batch of each producer', async () => {
  const { records } = await PrebuiltProducers.run(cluster, await loadOn('shares'), (producers) => producers.send(2_300));
  assert.equal(records, 2_400);
  const queries = [0, 1, 2, 3, 4, 5].map((partition) => ({ topic: 'shares', partition, at: 'latest' as const }));
  for (const { offset } of await listOffsets(cluster, queries)) assert.equal(offset, 400 + 40);
});

test('an error in a response fails the run', async () => {
  const load = await loadOn('small', { 'max.message.bytes': '500' });
  await assert.rejects(
    PrebuiltProducers.run(cluster, load, (producers) => producers.send(1)),
    /Produce failed with MESSAGE_TOO_LARGE/,
  );
});

test('an end offset that differs from the number of records sent fails the run', async () => {
  const load = await loadOn('shared');
  const writeFromOutside = (): Promise<unknown> => brokers.produce('shared', [{ value: 'other', partition: 2 }]);
  await assert.rejects(PrebuiltProducers.run(cluster, load, writeFromOutside), /shared-2 ends at offset 41, but 40 records/);
});

test('a full batch is within 1 % of 128 KiB, and not larger', () => {
  for (const recordBytes of [100, 1024]) {
    const record = { key: null, value: new Uint8Array(recordBytes) };
    const { length } = encodeBatch({ records: Array.from({ length: recordsPerFullBatch(recordBytes) }, () => record) });
    assert.ok(length <= 131_072 && length > 0.99 * 131_072, `${length} bytes`);
  }
});
