/** Tests ListOffsets on a new leader, whose high watermark may still be below one that clients have seen (KIP-207). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode, type ListOffsetsRequest } from '@jackdaw/protocol';
import { listOffsets } from '../../src/api/02-list-offsets.ts';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import { systemPlatform } from '../../src/runtime/platform/system-platform.ts';

const [latest, earliest] = [-1, -2];

/** Returns the error code and the offset from a leader whose log starts at 3, with a high watermark of 10. */
async function lookUp(timestamp: number, version: number, isHighWatermarkReady: boolean) {
  const replica = {
    storageFailure: null,
    leader: { isHighWatermarkReady, leaderEpoch: 5, checkEpoch: () => ErrorCode.NONE },
    bounds: { endOffsetFor: () => 10, logStartOffset: 3, reportedLogStartOffset: 3 },
    reader: { epochForOffset: () => 4 },
  };
  const image = { topicByName: () => ({ id: 'an id', partitions: new Map([[0, {}]]) }) };
  const broker: unknown = { ...systemPlatform, image: () => image, replicas: { getById: () => replica } };
  const partitions = [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp }];
  const request: unknown = { timeoutMs: 1_000, isolationLevel: 0, topics: [{ name: 't1', partitions }] };
  const { topics } = await listOffsets(broker as BrokerServices, request as ListOffsetsRequest, { version, delayedReader: null });
  const result = topics[0]?.partitions[0];
  return [result?.errorCode, result?.offset ?? -1];
}

test('A10, A19: a new leader withholds the latest offset until its high watermark has reached its epoch', async () => {
  assert.deepEqual(await lookUp(latest, 5, false), [ErrorCode.OFFSET_NOT_AVAILABLE, -1]);
  assert.deepEqual(await lookUp(latest, 4, false), [ErrorCode.LEADER_NOT_AVAILABLE, -1]);
  assert.deepEqual(await lookUp(latest, 5, true), [ErrorCode.NONE, 10]);
});

test('a new leader returns the earliest offset at once', async () => {
  assert.deepEqual(await lookUp(earliest, 5, false), [ErrorCode.NONE, 3]);
});
