/**
 * Tests that the producer waits for its first batch to be acknowledged before sending more. A broker accepts any sequence
 * number from an unknown producer, so it could otherwise reject the first batch and accept the second.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, ErrorCode, readBatchHeader, type ProduceRequest } from '@jackdaw/protocol';
import { Cluster } from '../src/cluster.ts';
import { Consumer } from '../src/consumer.ts';
import { Producer } from '../src/producer.ts';
import { startFakeBroker, type FakeRequest } from './fake-broker.ts';

const offered = [
  { apiKey: ApiKey.Produce, minVersion: 3, maxVersion: 12 },
  { apiKey: ApiKey.Metadata, minVersion: 0, maxVersion: 12 },
  { apiKey: ApiKey.InitProducerId, minVersion: 0, maxVersion: 4 },
  { apiKey: ApiKey.ApiVersions, minVersion: 0, maxVersion: 3 },
];
const topicIds = ['AAAAAAAAAAAAAAAAAAAAAQ', 'AAAAAAAAAAAAAAAAAAAAAg'];

/** A fake leader of t-0 that validates sequence numbers like Kafka. It rejects the first request with NOT_LEADER_OR_FOLLOWER. */
class NewLeader {
  readonly accepted: number[] = [];
  topicId = topicIds[0];
  port = 0;
  isLeading = false;
  #next: number | undefined;

  /** Simulates deleting and recreating the topic, which discards the producer state. */
  createAgain(): void {
    this.topicId = topicIds[1];
    this.#next = undefined;
    this.isLeading = false;
  }

  readonly handle = (request: FakeRequest): boolean => {
    const { apiKey } = request.header;
    if (apiKey === ApiKey.ApiVersions) request.respond({ errorCode: 0, apiKeys: offered, throttleTimeMs: 0 });
    else if (apiKey === ApiKey.InitProducerId) request.respond({ errorCode: 0, producerId: 7, producerEpoch: 0 });
    else if (apiKey === ApiKey.Metadata) request.respond(this.#metadata());
    else this.#produce(request);
    return true;
  };

  #produce(request: FakeRequest): void {
    const { records } = (request.body() as ProduceRequest).topicData[0]?.partitionData[0] ?? {};
    const { baseSequence, recordsCount } = readBatchHeader(records as Uint8Array, 0);
    let errorCode: number = ErrorCode.NONE;
    if (!this.isLeading) errorCode = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    else if (this.#next !== undefined && this.#next !== baseSequence) errorCode = ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
    else {
      this.#next = baseSequence + recordsCount;
      this.accepted.push(baseSequence);
    }
    this.isLeading = true;
    const partition = { index: 0, errorCode, baseOffset: baseSequence, recordErrors: [] };
    request.respond({ responses: [{ name: 't', topicId: this.topicId, partitionResponses: [partition] }] });
  }

  #metadata() {
    const one = { leaderId: 1, leaderEpoch: 0, replicaNodes: [1], isrNodes: [1], offlineReplicas: [], partitionIndex: 0 };
    return {
      brokers: [{ nodeId: 1, host: '127.0.0.1', port: this.port }],
      clusterId: 'fake',
      controllerId: 1,
      topics: [{ name: 't', topicId: this.topicId, errorCode: 0, partitions: [one] }],
    };
  }
}

test('a rejected first batch is retried before the next one is sent, also after the topic is recreated', async (context) => {
  const leader = new NewLeader();
  const broker = await startFakeBroker(leader.handle);
  leader.port = broker.port;
  const cluster = await Cluster.connect({ bootstrapServers: broker.address, retryBackoffMs: 1 });
  context.after(() => Promise.all([cluster.close(), broker.close()]));
  const producer = new Producer(cluster, { batchSizeBytes: 1 });
  const sendFive = () => Promise.all([0, 1, 2, 3, 4].map(() => producer.send({ topic: 't', partition: 0, value: 'v' })));
  await sendFive();
  assert.deepEqual(leader.accepted, [0, 1, 2, 3, 4]);
  leader.createAgain();
  await cluster.fetchMetadata(['t']);
  await sendFive();
  assert.deepEqual(leader.accepted.slice(5), [5, 6, 7, 8, 9]);
  await producer.close();
});

test('records that wait for an earlier batch are batched together', async (context) => {
  const leader = new NewLeader();
  leader.isLeading = true;
  const held: FakeRequest[] = [];
  const isHeld = ({ header }: FakeRequest): boolean => header.apiKey === ApiKey.Produce && leader.accepted.length === 0;
  const broker = await startFakeBroker((request) => (isHeld(request) ? held.push(request) > 0 : leader.handle(request)));
  leader.port = broker.port;
  const cluster = await Cluster.connect({ bootstrapServers: broker.address });
  context.after(() => Promise.all([cluster.close(), broker.close()]));
  const producer = new Producer(cluster);
  const sent = [producer.send({ topic: 't', partition: 0, value: 'first' })];
  while (held.length === 0) await new Promise(setImmediate);
  for (let i = 0; i < 20; i++) {
    sent.push(producer.send({ topic: 't', partition: 0, value: 'later' }));
    await new Promise(setImmediate);
  }
  leader.handle(held[0] as FakeRequest);
  await Promise.all(sent);
  assert.deepEqual(leader.accepted, [0, 1, 2]);
  await producer.close();
});

test('polling a consumer of a closed cluster fails instead of spinning', async () => {
  const leader = new NewLeader();
  const broker = await startFakeBroker(leader.handle);
  leader.port = broker.port;
  const cluster = await Cluster.connect({ bootstrapServers: broker.address });
  const consumer = new Consumer(cluster);
  consumer.assign([{ topic: 't', partition: 0, start: 'earliest' }]);
  await cluster.close();
  await assert.rejects(consumer.poll(1_000), /closed/);
  await consumer.close();
  await broker.close();
});
