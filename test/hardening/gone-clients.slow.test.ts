/**
 * Tests that delayed requests are cancelled when their connection closes, regardless of their timeout. Otherwise every client
 * that crashes or retries would leak one.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { untilWith } from '@jackdaw/harness';
import {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
  encodeRequestFrame,
  fetchRequest,
  findCoordinatorRequest,
  findCoordinatorResponse,
  joinGroupRequest,
  joinGroupResponse,
  shareFetchRequest,
  shareFetchResponse,
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
  syncGroupRequest,
  type JoinGroupRequestDraft,
  type MessageSchema,
  type ShareFetchRequestDraft,
} from '@jackdaw/protocol';
import { freePorts } from '@jackdaw/testing';
import { metadata } from './broker-probe.ts';
import { liveBroker } from './live-broker.ts';
import type { RawConnection } from './raw-connection.ts';

const until = untilWith({ timeoutMs: 20_000, shouldRetryErrors: true });
const [adminPort = 0] = await freePorts(1);
const broker = liveBroker({
  settings: [`admin.port=${adminPort}`, 'group.initial.rebalance.delay.ms=0', 'offsets.topic.num.partitions=1'],
});
/** The largest possible timeout, about 24 days. */
const longest = 0x7fff_ffff;

async function isWaiting(api: string): Promise<boolean> {
  const text = await (await globalThis.fetch(`http://127.0.0.1:${adminPort}/metrics`)).text();
  return text.includes(`jackdaw_waiting_requests{request="${api}"}`);
}

/** Sends a request, waits until it is pending, closes the connection, and checks that the request is cancelled. */
async function expectEndWith<D>(client: RawConnection, request: MessageSchema<unknown, D>, [version, body]: [number, D]) {
  const header = { apiKey: request.key ?? -1, apiVersion: version, correlationId: 1, clientId: 'gone' };
  const api = request.name.replace(/Request$/, '');
  client.send(...encodeRequestFrame({ schema: request, header, body }));
  await until(`${api} waits`, () => isWaiting(api));
  client.close();
  await until(`${api} has ended`, async () => !(await isWaiting(api)));
}

const member = (groupId: string, memberId = ''): JoinGroupRequestDraft => ({
  groupId,
  memberId,
  sessionTimeoutMs: 1_800_000,
  rebalanceTimeoutMs: longest,
  protocolType: 'consumer',
  protocols: [{ name: 'range', metadata: new Uint8Array(0) }],
});

/** Joins the group and returns the member id. */
async function join(client: RawConnection, groupId: string, memberId = ''): Promise<string> {
  let joinedAs = '';
  await until(`${groupId} has a member`, async () => {
    // The first FindCoordinator request creates the offsets topic.
    const findCoordinator = { request: findCoordinatorRequest, response: findCoordinatorResponse, version: 3 } as const;
    await client.request({ ...findCoordinator, body: { key: groupId, keyType: 0 } });
    const body = member(groupId, memberId);
    const response = await client.request({ request: joinGroupRequest, response: joinGroupResponse, version: 2, body });
    joinedAs = response.memberId;
    return response.errorCode === 0;
  });
  return joinedAs;
}

test('a Fetch waiting at the log end is cancelled on disconnect', async () => {
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }];
  const body = { maxWaitMs: longest, minBytes: longest, topics: [{ topic: 'steady', partitions }] };
  await expectEndWith(await broker.open(), fetchRequest, [12, body]);
});

test('a JoinGroup waiting for another member is cancelled on disconnect', async () => {
  await join(await broker.open(), 'joined');
  await expectEndWith(await broker.open(), joinGroupRequest, [2, member('joined')]);
});

test('a SyncGroup waiting for the group leader is cancelled on disconnect', async () => {
  const [leader, follower] = [await broker.open(), await broker.open()];
  const leaderId = await join(leader, 'synced');
  const joining = join(follower, 'synced');
  await until('the follower joins', () => isWaiting('JoinGroup'));
  await join(leader, 'synced', leaderId);
  const memberId = await joining;
  await expectEndWith(follower, syncGroupRequest, [2, { groupId: 'synced', generationId: 2, memberId, assignments: [] }]);
});

/** Joins a share group and waits for its assignment. Until then, a ShareFetch fails immediately instead of waiting. */
async function beginQueue(client: RawConnection): Promise<void> {
  let memberEpoch = 0;
  await until('the share group has partitions', async () => {
    const { errorCode, ...beat } = await client.request({
      request: shareGroupHeartbeatRequest,
      response: shareGroupHeartbeatResponse,
      version: 1,
      body: { groupId: 'queue', memberId: 'one', memberEpoch, subscribedTopicNames: ['steady'] },
    });
    if (errorCode === 0) ({ memberEpoch } = beat);
    return (beat.assignment?.topicPartitions.length ?? 0) > 0;
  });
}

test('a ShareFetch in a session opened by another connection is cancelled on disconnect', async () => {
  const [opener, other] = [await broker.open(), await broker.open()];
  await beginQueue(opener);
  const [topic] = (await metadata(opener, ['steady'])).topics;
  const topics = [{ topicId: topic?.topicId ?? '', partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }];
  const fetchOf = (shareSessionEpoch: number, maxWaitMs: number): ShareFetchRequestDraft => ({
    groupId: 'queue',
    memberId: 'one',
    shareSessionEpoch,
    maxWaitMs,
    minBytes: 1,
    maxBytes: 1_000,
    maxRecords: 1,
    batchSize: 1,
    topics,
    forgottenTopicsData: [],
  });
  const opened = await opener.request({
    request: shareFetchRequest,
    response: shareFetchResponse,
    version: 1,
    body: fetchOf(0, 0),
  });
  assert.equal(opened.errorCode, 0);
  await expectEndWith(other, shareFetchRequest, [1, fetchOf(1, longest)]);
});

test('DescribeShareGroupOffsets for an unknown partition returns immediately', async () => {
  const client = await broker.open();
  const response = await client.request({
    request: describeShareGroupOffsetsRequest,
    response: describeShareGroupOffsetsResponse,
    version: 1,
    timeoutMs: 10_000,
    body: { groups: [{ groupId: 'queue', topics: [{ topicName: 'steady', partitions: [7] }] }] },
  });
  assert.equal(response.groups[0]?.topics[0]?.partitions[0]?.startOffset, -1);
});
