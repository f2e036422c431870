/** Tests what a producer reports when a batch exceeds its delivery timeout. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, ErrorCode } from '@jackdaw/protocol';
import { Cluster } from '../src/cluster.ts';
import { Producer } from '../src/producer.ts';
import { startFakeBroker } from './fake-broker.ts';

const topic = { name: 't', topicId: 'AAAAAAAAAAAAAAAAAAAAAQ' };
const apiKeys = [
  { apiKey: ApiKey.Produce, minVersion: 3, maxVersion: 12 },
  { apiKey: ApiKey.Metadata, minVersion: 0, maxVersion: 12 },
  { apiKey: ApiKey.ApiVersions, minVersion: 0, maxVersion: 3 },
];

test('a delivery timeout names the errors that were retried', async (context) => {
  let attempts = 0;
  const broker = await startFakeBroker(({ header, respond }) => {
    if (header.apiKey === ApiKey.ApiVersions) respond({ errorCode: 0, apiKeys, throttleTimeMs: 0 });
    else if (header.apiKey === ApiKey.Metadata) {
      const partitions = [{ partitionIndex: 0, leaderId: 1, replicaNodes: [1], isrNodes: [1], offlineReplicas: [] }];
      respond({ brokers: [{ nodeId: 1, host: '127.0.0.1', port: broker.port }], topics: [{ ...topic, partitions }] });
    } else {
      const errorCode = attempts++ === 0 ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.NOT_ENOUGH_REPLICAS;
      respond({ responses: [{ ...topic, partitionResponses: [{ index: 0, errorCode, baseOffset: -1, recordErrors: [] }] }] });
    }
    return true;
  });
  const cluster = await Cluster.connect({ bootstrapServers: broker.address, retryBackoffMs: 1 });
  context.after(() => Promise.all([cluster.close(), broker.close()]));
  const producer = new Producer(cluster, { idempotent: false, deliveryTimeoutMs: 2_000 });
  await assert.rejects(producer.send({ topic: 't', partition: 0, value: 'v' }), {
    name: 'TimeoutError',
    message: /retried after KAFKA_STORAGE_ERROR, NOT_ENOUGH_REPLICAS; last: NOT_ENOUGH_REPLICAS: /,
  });
  await producer.close();
});

test('with acks=0, a record that the broker does not read is not reported as sent', async (context) => {
  const broker = await startFakeBroker(({ header, respond, socket }) => {
    if (header.apiKey === ApiKey.ApiVersions) respond({ errorCode: 0, apiKeys, throttleTimeMs: 0 });
    else if (header.apiKey === ApiKey.Metadata) {
      const partitions = [{ partitionIndex: 0, leaderId: 1, replicaNodes: [1], isrNodes: [1], offlineReplicas: [] }];
      respond({ brokers: [{ nodeId: 1, host: '127.0.0.1', port: broker.port }], topics: [{ ...topic, partitions }] });
    } else {
      socket.pause();
      onPaused();
    }
    return true;
  });
  const { promise: paused, resolve: onPaused } = Promise.withResolvers<void>();
  const cluster = await Cluster.connect({ bootstrapServers: broker.address });
  context.after(() => Promise.all([cluster.close(), broker.close()]));
  const timeouts = { deliveryTimeoutMs: 2_000, requestTimeoutMs: 2_000 };
  const producer = new Producer(cluster, { acks: 0, maxRecordSizeBytes: Infinity, ...timeouts });
  await producer.send({ topic: 't', value: new Uint8Array(100_000) });
  await paused;
  // The record is larger than the operating system's socket buffers.
  await assert.rejects(producer.send({ topic: 't', value: new Uint8Array(64 * 1024 * 1024) }), /did not accept Produce within/);
  await producer.close();
});
