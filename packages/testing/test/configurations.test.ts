/** Tests dynamic configs and their effects on a running broker. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { nodeCodecs } from '@jackdaw/broker';
import { alterConfigs, Cluster, describeConfigs, Producer, type ConfigResource } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { startCluster, type TestCluster } from '../src/index.ts';

let cluster: TestCluster;
let client: Cluster;
const broker: ConfigResource = { type: 'broker', name: '1' };

before(async () => {
  cluster = await startCluster({ topics: { small: { configs: { 'max.decompressed.message.bytes': '100000' } }, large: {} } });
  client = await Cluster.connect({ bootstrapServers: cluster.broker(1).address, codecs: nodeCodecs });
});

after(async () => {
  await client.close();
  await cluster.stop();
});

async function set(resource: ConfigResource, key: string, value: string | null): Promise<void> {
  const { error } = await alterConfigs(client, resource, [{ key, value, operation: value === null ? 'delete' : 'set' }]);
  assert.equal(error, undefined);
}

test('a batch above max.decompressed.message.bytes is rejected with its size and the limit', async () => {
  const producer = new Producer(client, { compression: 'gzip', maxRequestSizeBytes: 1_000_000 });
  const value = Buffer.alloc(200_000);
  await producer.send({ topic: 'large', value });
  await assert.rejects(
    producer.send({ topic: 'small', value }),
    /2000\d\d bytes or more; the limit is max\.decompressed\.message\.bytes=100000/,
  );
  await producer.close();
});

test('replication throttle rates can be set per broker and cluster-wide, and show their sources', async () => {
  const rate = 'leader.replication.throttled.rate';
  await set(broker, rate, '1000');
  await set({ type: 'broker', name: '' }, rate, '3000');
  // The response is sent on commit, and the broker applies the change slightly later.
  const isApplied = async (): Promise<boolean> => {
    const [described] = await describeConfigs(client, [broker], { keys: [rate], withSynonyms: true });
    const [entry] = described?.entries ?? [];
    return entry?.value === '1000' && entry.synonyms.map(({ source }) => source).join() === 'dynamic-broker,dynamic-default';
  };
  await until('both rates are applied', isApplied, { timeoutMs: 10_000, intervalMs: 0 });
});
