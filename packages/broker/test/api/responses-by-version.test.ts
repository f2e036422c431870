/** Tests that older API versions get the same fallback responses as in Kafka. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { ErrorCode, type FetchResponseDraft, type MetadataResponseDraft } from '@jackdaw/protocol';
import { fetchHandler } from '../../src/api/01-fetch.ts';
import { metadataHandler } from '../../src/api/03-metadata.ts';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import { imageOfTopics } from '../test-images.ts';
import { contextOf } from './test-context.ts';

const topicId = 'AAAAAAAAAAAAAAAAAAAABA';

/** Requests metadata for topic `t`, whose replicas are on broker 1 and the unregistered broker 2. */
async function partitionFor(version: number) {
  const image = imageOfTopics([{ name: 't', topicId, partitions: 1, replicas: [1, 2] }]);
  image.replay({
    type: 'registerBroker',
    brokerId: 1,
    isMigratingZkBroker: false,
    incarnationId: 'AAAAAAAAAAAAAAAAAAAACA',
    brokerEpoch: 1,
    endPoints: [{ name: 'PLAINTEXT', host: 'a', port: 9092, securityProtocol: 0 }],
    features: [],
    rack: null,
    fenced: false,
    inControlledShutdown: false,
    logDirs: [],
    logDirPaths: [],
    cordonedLogDirs: null,
    fileSettings: null,
    machine: null,
    instance: 1,
  });
  const config = { view: { boolean: () => false } };
  const parts = {
    image: () => image,
    config,
    clusterId: () => 'c',
    controllerId: () => 1,
    clock: new ManualClock(),
    scheduler: { defer: setImmediate },
    workarounds: { recentlyFenced: { listedFor: () => [] }, metadataDelay: { maybeDelay: () => null } },
  };
  const broker = parts as unknown as BrokerServices;
  const request = { topics: [{ name: 't', topicId: 'AAAAAAAAAAAAAAAAAAAAAA' }], allowAutoTopicCreation: false };
  const response = (await metadataHandler.handle(broker, request, contextOf(version))) as MetadataResponseDraft;
  const { errorCode, replicaNodes, isrNodes } = response.topics[0]?.partitions[0] ?? {};
  return { errorCode, replicaNodes, isrNodes };
}

test('Metadata v0 omits unavailable replicas and returns REPLICA_NOT_AVAILABLE', async () => {
  const { REPLICA_NOT_AVAILABLE, NONE } = ErrorCode;
  assert.deepEqual(await partitionFor(0), { errorCode: REPLICA_NOT_AVAILABLE, replicaNodes: [1], isrNodes: [1] });
  assert.deepEqual(await partitionFor(1), { errorCode: NONE, replicaNodes: [1, 2], isrNodes: [1, 2] });
});

test('Fetch below v6 reports a storage error as NOT_LEADER_OR_FOLLOWER', () => {
  const errorOf = (version: number): number | undefined => {
    const request = { topics: [{ topic: 't', topicId, partitions: [{ partition: 0 }] }] };
    const error = { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, errorMessage: '' };
    const response = fetchHandler.errorResponse(request, error, contextOf(version)) as FetchResponseDraft;
    return response.responses[0]?.partitions[0]?.errorCode;
  };
  assert.equal(errorOf(5), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(errorOf(6), ErrorCode.KAFKA_STORAGE_ERROR);
});
