/** Tests a producer that is limited by its in-flight requests: no partition starves, and batches keep growing while they wait. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { ApiKey, readBatchHeader, type ProduceRequest } from '@jackdaw/protocol';
import { Cluster } from '../src/cluster.ts';
import type { ProducerOptions } from '../src/producer-options.ts';
import { Producer } from '../src/producer.ts';
import { startFakeBroker, type FakeRequest } from './fake-broker.ts';

const apiKeys = [
  { apiKey: ApiKey.Produce, minVersion: 3, maxVersion: 12 },
  { apiKey: ApiKey.Metadata, minVersion: 0, maxVersion: 12 },
  { apiKey: ApiKey.ApiVersions, minVersion: 0, maxVersion: 3 },
];
const partitions = [0, 1, 2, 3].map((partitionIndex) => ({
  partitionIndex,
  leaderId: 1,
  leaderEpoch: 0,
  replicaNodes: [1],
  isrNodes: [1],
  offlineReplicas: [],
}));

/**
 * Starts a producer with one request in flight. `next` responds to the previous request, waits for another and describes its
 * batches.
 */
async function start(context: TestContext, options: ProducerOptions) {
  const held: FakeRequest[] = [];
  const broker = await startFakeBroker((request) => {
    const { apiKey } = request.header;
    if (apiKey === ApiKey.Produce) held.push(request);
    else if (apiKey === ApiKey.ApiVersions) request.respond({ errorCode: 0, apiKeys, throttleTimeMs: 0 });
    else {
      const topics = [{ name: 't', topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', errorCode: 0, partitions }];
      request.respond({
        brokers: [{ nodeId: 1, host: '127.0.0.1', port: broker.port }],
        clusterId: 'f',
        controllerId: 1,
        topics,
      });
    }
    return true;
  });
  const cluster = await Cluster.connect({ bootstrapServers: broker.address });
  context.after(() => Promise.all([cluster.close(), broker.close()]));
  await cluster.fetchMetadata(['t']);
  const producer = new Producer(cluster, { acks: 1, maxInFlight: 1, ...options });
  let respond = (): void => undefined;
  return {
    send: (partition?: number) =>
      producer.send({ topic: 't', value: 'v'.repeat(100), ...(partition === undefined ? {} : { partition }) }),
    finish: () => (respond(), producer.close()),
    next: async (): Promise<string> => {
      respond();
      while (held.length === 0) await new Promise(setImmediate);
      const request = held.shift() as FakeRequest;
      const parts = (request.body() as ProduceRequest).topicData[0]?.partitionData ?? [];
      const partitionResponses = parts.map(({ index }) => ({ index, errorCode: 0, baseOffset: 0, recordErrors: [] }));
      respond = () => request.respond({ responses: [{ name: 't', partitionResponses }] });
      return parts
        .map(({ index, records }) => `${readBatchHeader(records as Uint8Array, 0).recordsCount} for ${index}`)
        .join(', ');
    },
  };
}

test('partitions are served round-robin if a request cannot hold all their batches', async (context) => {
  const { send, next, finish } = await start(context, { batchSizeBytes: 1, maxRequestSizeBytes: 300 });
  for (const partition of [0, 1, 2, 3, 0, 1, 2, 3]) void send(partition);
  const requests = [await next(), await next(), await next(), await next()];
  assert.deepEqual(requests, ['1 for 0, 1 for 1', '1 for 2, 1 for 3', '1 for 0, 1 for 1', '1 for 2, 1 for 3']);
  await finish();
});

test('a batch keeps accepting records until a request can be sent to its leader', async (context) => {
  const { send, next, finish } = await start(context, {});
  void send(0);
  assert.equal(await next(), '1 for 0');
  for (let i = 0; i < 5; i++) {
    void send(1);
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
  assert.equal(await next(), '5 for 1');
  await finish();
});

test('keyless records sent one at a time switch partition only after each batch size of bytes', async (context) => {
  const { send, next, finish } = await start(context, { batchSizeBytes: 1_000 });
  const requests: string[] = [];
  for (let i = 0; i < 400; i++) {
    void send();
    requests.push(await next());
  }
  await finish();
  const switches = requests.filter((request, i) => i > 0 && request !== requests[i - 1]).length;
  assert.ok(new Set(requests).size > 1, 'all records went to one partition');
  assert.ok(switches <= 400 / 7, `${switches} switches, although a batch holds at least 7 records`);
});
