/**
 * Tests KIP-951: the client immediately retries at the new leader named in a NOT_LEADER_OR_FOLLOWER response. The backoff is a
 * minute and metadata refreshes get no response, so nothing else could make these tests pass.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { ApiKey, encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { Cluster } from '../src/cluster.ts';
import { Consumer } from '../src/consumer.ts';
import { Producer } from '../src/producer.ts';
import { startFakeBroker, type FakeRequest } from './fake-broker.ts';

const topicId = 'AAAAAAAAAAAAAAAAAAAAAQ';
const minuteMs = 60_000;
const notLeader = { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, currentLeader: { leaderId: 2, leaderEpoch: 6 } };
const offered = [
  { apiKey: ApiKey.Produce, minVersion: 3, maxVersion: 12 },
  { apiKey: ApiKey.Fetch, minVersion: 4, maxVersion: 16 },
  { apiKey: ApiKey.Metadata, minVersion: 0, maxVersion: 12 },
  { apiKey: ApiKey.ApiVersions, minVersion: 0, maxVersion: 3 },
];

interface Named {
  readonly nodeEndpoints: readonly { readonly nodeId: number; readonly host: string; readonly port: number }[];
}

/**
 * Starts two brokers. The client's metadata lists only broker 1, as the leader of t-0, but broker 2 is the real leader. The
 * handler receives the ID of the broker that got the request and the endpoint of broker 2.
 */
async function startTwo(
  context: TestContext,
  response: (nodeId: number, request: FakeRequest, leader: Named) => void,
): Promise<Cluster> {
  let metadataRequests = 0;
  const start = (nodeId: number) =>
    startFakeBroker((request) => {
      const { apiKey } = request.header;
      if (apiKey === ApiKey.ApiVersions) request.respond({ errorCode: 0, apiKeys: offered, throttleTimeMs: 0 });
      else if (apiKey !== ApiKey.Metadata) response(nodeId, request, { nodeEndpoints: endpoints().slice(1) });
      else if (metadataRequests++ < 2) request.respond(metadata());
      return true;
    });
  const brokers = [await start(1), await start(2)];
  const endpoints = () => brokers.map(({ port }, i) => ({ nodeId: i + 1, host: '127.0.0.1', port }));
  const metadata = () => {
    const partition = {
      partitionIndex: 0,
      leaderId: 1,
      leaderEpoch: 5,
      replicaNodes: [1, 2],
      isrNodes: [1, 2],
      offlineReplicas: [],
    };
    return {
      brokers: endpoints().slice(0, 1),
      clusterId: 'fake',
      controllerId: 1,
      topics: [{ name: 't', topicId, errorCode: 0, partitions: [partition] }],
    };
  };
  const bootstrapServers = brokers.map(({ address }) => address);
  const cluster = await Cluster.connect({ bootstrapServers, retryBackoffMs: minuteMs, metadataMaxAgeMs: minuteMs });
  await cluster.topic('t');
  context.after(() => Promise.all([cluster.close(), ...brokers.map((broker) => broker.close())]));
  return cluster;
}

test('a producer immediately resends a batch to the new leader named in the response', async (context) => {
  const asked: number[] = [];
  const cluster = await startTwo(context, (nodeId, { respond }, leader) => {
    asked.push(nodeId);
    const response = nodeId === 1 ? notLeader : { errorCode: 0, baseOffset: 41 };
    respond({
      responses: [{ name: 't', topicId, partitionResponses: [{ index: 0, baseOffset: -1, ...response, recordErrors: [] }] }],
      ...(nodeId === 1 ? leader : {}),
    });
  });
  const producer = new Producer(cluster, { idempotent: false, deliveryTimeoutMs: 5_000 });
  assert.equal((await producer.send({ topic: 't', partition: 0, value: 'v' })).offset, 41);
  assert.deepEqual(asked, [1, 2]);
  await producer.close();
});

test('a consumer immediately fetches from the new leader named in the response', async (context) => {
  const asked: number[] = [];
  const records = encodeBatch({ baseOffset: 0, records: [{ timestamp: 1, key: null, value: Buffer.from('v'), headers: [] }] });
  const cluster = await startTwo(context, (nodeId, { respond }, leader) => {
    asked.push(nodeId);
    const response =
      nodeId === 1 ? { ...notLeader, highWatermark: -1, records: null } : { errorCode: 0, highWatermark: 1, records };
    const partitions = [{ partitionIndex: 0, abortedTransactions: null, ...response }];
    respond({ responses: [{ topic: 't', topicId, partitions }], ...(nodeId === 1 ? leader : {}) });
  });
  const consumer = new Consumer(cluster, {});
  consumer.assign([{ topic: 't', partition: 0, start: 0 }]);
  const [record] = await consumer.poll(5_000);
  assert.equal(record?.offset, 0);
  assert.deepEqual(asked.slice(0, 2), [1, 2]);
  await consumer.close();
});
