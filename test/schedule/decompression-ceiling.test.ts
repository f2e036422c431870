/** Tests that only an operator can raise the size to which a broker decompresses batches, and that stored batches survive it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeCodecs } from '@jackdaw/broker';
import {
  alterConfigs,
  alterScheduledRecords,
  apis,
  describeTopics,
  listScheduledRecords,
  listStuckSchedules,
  type ConfigResource,
} from '@jackdaw/client';
import { codecNone, codecSnappy, codecZstd, encodeBatch, ErrorCode, type CodecId, type Codecs } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';

const key = 'max.decompressed.message.bytes';
const unlimited = { [key]: '2147483639', 'max.message.bytes': '50000000' };
const headers = [
  { key: 'deliver-after', value: Buffer.from('1h') },
  { key: 'deliver-to', value: Buffer.from('orders') },
];

function batchOf(value: Buffer, codec: CodecId, codecs = nodeCodecs): Uint8Array {
  return encodeBatch({ records: [{ timestamp: Date.now(), key: null, value, headers }], codec }, codecs);
}

/** Returns a batch with more empty blocks than a limit of 256 MiB allows, which is cheaper than one that really is so large. */
function paddedBatch(): Uint8Array {
  const padding = Buffer.alloc(5 * 700_000, '0000000100', 'hex');
  const codecs: Codecs = {
    ...nodeCodecs,
    compress: (codec, bytes) => Buffer.concat([nodeCodecs.compress(codec, bytes), padding]),
  };
  return batchOf(Buffer.from('kept'), codecSnappy, codecs);
}

async function produce(cluster: TestCluster, name: string, records: Uint8Array): Promise<{ code: number; message: string }> {
  const client = await cluster.client();
  const topicId = (await describeTopics(client, [name]))[0]?.topic?.topicId ?? '';
  const topicData = [{ name, topicId, partitionData: [{ index: 0, records }] }];
  const { responses } = await client.callNode(1, apis.produce, { acks: -1, timeoutMs: 30_000, topicData });
  const response = responses[0]?.partitionResponses[0];
  return { code: response?.errorCode ?? -1, message: response?.errorMessage ?? '' };
}

async function set(cluster: TestCluster, resource: ConfigResource, value: string): Promise<void> {
  const { error } = await alterConfigs(await cluster.client(), resource, [{ key, value, operation: 'set' }]);
  assert.equal(error, undefined);
}

test('a topic config cannot exceed jackdaw.max.batch.bytes, even with compression.type', async (context) => {
  const topics = { raised: { configs: unlimited }, gzipped: { configs: { ...unlimited, 'compression.type': 'gzip' } } };
  const cluster = await startCluster({ config: { 'jackdaw.max.batch.bytes': 200_000 }, topics });
  context.after(() => cluster.stop());
  for (const [topic, codec] of [
    ['raised', codecZstd],
    ['gzipped', codecNone],
  ] as const) {
    assert.equal((await produce(cluster, topic, batchOf(Buffer.alloc(190_000), codec))).code, ErrorCode.NONE);
    const { code, message } = await produce(cluster, topic, batchOf(Buffer.alloc(300_000), codec));
    assert.equal(code, ErrorCode.MESSAGE_TOO_LARGE);
    assert.match(message, /300\d\d\d bytes.*jackdaw\.max\.batch\.bytes=200000/);
  }
});

test('a scheduled batch above the ceiling stays pending, and is delivered once an operator raises it', async (context) => {
  const topics = { orders: {}, later: { configs: { ...unlimited, 'jackdaw.schedule.enable': 'true' } } };
  const cluster = await startCluster({ topics });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  const brokers: ConfigResource = { type: 'broker', name: '' };
  const isAccepted = async (topic: string): Promise<boolean> =>
    (await produce(cluster, topic, paddedBatch())).code === ErrorCode.NONE;
  assert.match((await produce(cluster, 'later', paddedBatch())).message, /blocks and frames.*jackdaw\.max\.batch\.bytes/);

  await set(cluster, brokers, '1000000000');
  await cluster.waitFor('the higher ceiling', () => isAccepted('later'));
  const records = await listScheduledRecords(client, { topic: 'later', limit: 1 });
  await cluster.createTopic('probe', { configs: unlimited });
  await set(cluster, brokers, '1000000');
  await cluster.waitFor('the lower ceiling', async () => !(await isAccepted('probe')));
  await alterScheduledRecords(client, { action: 'deliver', topic: 'later', records });
  await cluster.waitFor('the reason', async () => {
    const stuck = await listStuckSchedules(client, () => assert.fail('the broker is unreachable'));
    return stuck.some(({ reason }) => reason.includes('Raise jackdaw.max.batch.bytes'));
  });

  // The topic's own limit applies only to new batches.
  await set(cluster, { type: 'topic', name: 'later' }, '1');
  await set(cluster, brokers, '1000000000');
  await cluster.broker(1).stop();
  await cluster.broker(1).start();
  assert.deepEqual(await cluster.values('orders', { count: 1 }), ['kept']);
});
