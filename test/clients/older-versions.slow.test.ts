/**
 * Tests the requests that librdkafka 1.0 sends to start consuming and to commit. It only supports versions of ListOffsets and
 * OffsetCommit that Kafka 4 has removed.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import {
  ErrorCode,
  findCoordinatorRequest,
  findCoordinatorResponse,
  listOffsetsRequest,
  listOffsetsResponse,
  offsetCommitRequest,
  offsetCommitResponse,
  offsetFetchRequest,
  offsetFetchResponse,
  produceRequest,
  produceResponse,
} from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { RawConnection } from '../hardening/raw-connection.ts';

const topic = 'older-versions';
const latest = -1;
const earliest = -2;

let cluster: TestCluster;
let connection: RawConnection;

before(async () => {
  cluster = await startCluster({ brokers: 1 });
  await cluster.createTopic(topic, { partitions: 1 });
  connection = await RawConnection.open(Number(cluster.bootstrapServers.split(':')[1]));
});

after(async () => {
  connection.close();
  await cluster.stop();
});

async function oldOffsets(timestamp: number): Promise<number[] | undefined> {
  const partitions = [{ partitionIndex: 0, timestamp }];
  const body = { replicaId: -1, topics: [{ name: topic, partitions }] };
  const { topics } = await connection.request({ request: listOffsetsRequest, response: listOffsetsResponse, version: 0, body });
  const result = topics[0]?.partitions[0];
  assert.equal(result?.errorCode, ErrorCode.NONE);
  return result?.oldStyleOffsets;
}

async function committed(groupId: string, version: number): Promise<{ committedOffset: number; errorCode: number } | undefined> {
  const body = { groupId, topics: [{ name: topic, partitionIndexes: [0] }], groups: [] };
  const { topics } = await connection.request({ request: offsetFetchRequest, response: offsetFetchResponse, version, body });
  return topics[0]?.partitions[0];
}

test('ListOffsets v0 returns the earliest and latest offsets as single-element lists', async () => {
  await cluster.produce(
    topic,
    ['a', 'b', 'c'].map((value) => ({ value })),
  );
  assert.deepEqual(await oldOffsets(earliest), [0]);
  assert.deepEqual(await oldOffsets(latest), [3]);
});

test('offsets committed with OffsetCommit v0 and v1 can be fetched again', async () => {
  const coordinator = { request: findCoordinatorRequest, response: findCoordinatorResponse, version: 0, body: { key: 'g' } };
  await cluster.waitFor('a coordinator', async () => (await connection.request(coordinator)).errorCode === ErrorCode.NONE);
  for (const version of [0, 1]) {
    const groupId = `g${version}`;
    const commit = async (): Promise<number | undefined> => {
      const topics = [{ name: topic, partitions: [{ partitionIndex: 0, committedOffset: 2, committedMetadata: '' }] }];
      const body = { groupId, memberId: '', topics };
      const result = await connection.request({ request: offsetCommitRequest, response: offsetCommitResponse, version, body });
      return result.topics[0]?.partitions[0]?.errorCode;
    };
    await cluster.waitFor('the coordinator takes the commit', async () => (await commit()) === ErrorCode.NONE);
    assert.equal((await committed(groupId, version))?.committedOffset, 2);
  }
  assert.equal((await committed('unseen', 0))?.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  assert.equal((await committed('unseen', 1))?.errorCode, ErrorCode.NONE);
});

test('a Produce request that predates record format v2 closes the connection', async () => {
  const older = await RawConnection.open(Number(cluster.bootstrapServers.split(':')[1]));
  const body = { acks: 1, timeoutMs: 1_000, topicData: [] };
  const request = { ...produceRequest, versions: [0, 13] as const };
  await assert.rejects(older.request({ request, response: produceResponse, version: 2, body }), /connection ended/);
});
