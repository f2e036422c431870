/** Tests ElectLeaders with thousands of partitions, without a cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { ErrorCode, type ElectLeadersRequest, type ElectLeadersResponseDraft } from '@jackdaw/protocol';
import { electLeadersHandler } from '../../src/api/43-elect-leaders.ts';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import { controllerApis } from '../../src/core/quorum/controller-apis.ts';
import { imageOfTopics } from '../test-images.ts';
import { contextOf } from './test-context.ts';

test('elections are forwarded in batches of 1,000 and merged into one response', async () => {
  const asked: number[] = [];
  const call = (api: unknown, { topicPartitions }: ElectLeadersRequest): Promise<object> => {
    if (api === controllerApis.describeQuorum) return Promise.resolve({ topics: [] });
    asked.push(topicPartitions?.length ?? -1);
    const replicaElectionResults = (topicPartitions ?? []).map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({ partitionId, errorCode: ErrorCode.NONE, errorMessage: null })),
    }));
    return Promise.resolve({ throttleTimeMs: 0, errorCode: ErrorCode.NONE, replicaElectionResults });
  };
  const broker = {
    clock: new ManualClock(),
    scheduler: { defer: setImmediate },
    image: () => imageOfTopics([]),
    timers: { setTimer: () => ({ cancel: () => undefined }) },
    config: {},
    controller: { call },
  };
  const names = Array.from({ length: 2_500 }, (_none, i) => `t${i}`);
  const topicPartitions = names.map((topic) => ({ topic, partitions: [0] }));
  const request = { electionType: 0, topicPartitions, timeoutMs: 1_000 };
  const response = await electLeadersHandler.handle(broker as unknown as BrokerServices, request, contextOf(2));
  assert.deepEqual(asked, [1_000, 1_000, 500]);
  assert.deepEqual(
    (response as ElectLeadersResponseDraft).replicaElectionResults.map(({ topic }) => topic),
    names,
  );
  await electLeadersHandler.handle(broker as unknown as BrokerServices, { ...request, topicPartitions: null }, contextOf(2));
  assert.equal(asked.at(-1), -1, 'few are left to the controller, which knows best');
});
