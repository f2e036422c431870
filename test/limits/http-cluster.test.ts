/** Bursts of HTTP requests to a broker with 1 GiB, for large subjects and groups that another broker holds. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, ErrorCode, isRetriable } from '@jackdaw/protocol';
import type { Reply } from '../gateway/http-client.ts';
import { skipUnlessLinux, type CappedBroker } from './capped-broker.ts';
import { HttpBroker, times } from './http-broker.ts';

const peerId = 2;
const versionCount = 25;
const partitionCount = 1_000;

describe('large state on another broker', { skip: skipUnlessLinux }, () => {
  let broker: HttpBroker;
  let peer: CappedBroker;

  before(async () => {
    // The topics that `expectServing` uses must stay on the first broker.
    broker = await HttpBroker.start(['jackdaw.balance.mode=off']);
    await broker.capped.createTopic('wide', { partitions: partitionCount });
    const settings = ['offset.metadata.max.bytes=12000'];
    peer = await broker.capped.startPeer(peerId, { users: ['alice', 'mallory'], settings });
  });

  after(async () => {
    await broker.stop();
    await peer.stop();
  });

  async function moveSchemasToPeer(): Promise<void> {
    const connection = await broker.capped.open();
    const topics = [{ name: '_schemas', partitions: [{ partitionIndex: 0, replicas: [peerId] }] }];
    const body = { timeoutMs: 30_000, topics };
    const { responses } = await connection.request({ ...apis.alterPartitionReassignments, version: 0, body });
    assert.equal(responses[0]?.partitions[0]?.errorCode, ErrorCode.NONE);
    for (;;) {
      const metadata = await connection.request({ ...apis.metadata, version: 9, body: { topics: [{ name: '_schemas' }] } });
      if (metadata.topics[0]?.partitions[0]?.leaderId === peerId) return;
      await sleep(100);
    }
  }

  /** Commits 12 MB of offset metadata for a group that the peer coordinates, and returns the group's id. */
  async function createLargeGroup(): Promise<string> {
    const connection = await peer.open('mallory');
    const lookup = { keyType: 0, coordinatorKeys: times(50, (index) => `large-${index}`) };
    let groupId: string | undefined;
    while (groupId === undefined) {
      await sleep(100);
      const { coordinators } = await connection.request({ ...apis.findCoordinator, version: 4, body: lookup });
      groupId = coordinators.find(({ nodeId }) => nodeId === peerId)?.key;
    }
    const committedMetadata = 'x'.repeat(12_000);
    const committer = { groupId, generationIdOrMemberEpoch: -1, memberId: '' };
    for (let first = 0; first < partitionCount;) {
      const partitions = times(50, (index) => ({ partitionIndex: first + index, committedOffset: 0, committedMetadata }));
      const body = { ...committer, topics: [{ name: 'wide', partitions }] };
      const { topics } = await connection.request({ ...apis.offsetCommit, version: 8, body, timeoutMs: 60_000 });
      const errorCode = topics[0]?.partitions[0]?.errorCode ?? assert.fail('no result');
      if (errorCode === ErrorCode.NONE) first += partitions.length;
      else {
        assert.ok(isRetriable(errorCode), `error ${errorCode}`);
        await sleep(200);
      }
    }
    return groupId;
  }

  test('40 requests for the console page of a subject with 22 MB', { timeout: 180_000 }, async (t) => {
    for (let version = 0; version < versionCount; version++) {
      const doc = `${version}${'x'.repeat(900_000)}`;
      await broker.register('large', JSON.stringify({ type: 'record', name: 'R', doc, fields: [] }));
    }
    await moveSchemasToPeer();
    const page = await broker.console('mallory');
    const request = (): Promise<Reply> => page.request('GET', '/api/v1/subjects/large');
    assert.equal(((await request()).json as { versions: unknown[] }).versions.length, versionCount);
    await broker.expectBounded(t, () => Promise.all([burst(40, request), broker.expectServing()]));
  });

  test('160 requests for the offsets and the lag of a group with 12 MB', { timeout: 180_000 }, async (t) => {
    const groupId = await createLargeGroup();
    const [page, api] = [await broker.console('mallory'), broker.api('mallory')];
    const clusterPath = (await broker.streamPath('wide')).replace(/\/topics\/.*/, '');
    const details = (): Promise<Reply> => page.request('GET', `/api/v1/groups/${groupId}`);
    const lag = (): Promise<Reply> => api.request('GET', `${clusterPath}/consumer-groups/${groupId}/lag-summary`);
    assert.equal(((await details()).json as { offsets: unknown[] }).offsets.length, partitionCount);
    await broker.expectBounded(t, () => Promise.all([burst(60, details), burst(100, lag), broker.expectServing()]));
    assert.ok(peer.isAlive);
  });
});

/** Sends the requests at once. Some must be served, and the others must be told to retry. */
async function burst(count: number, request: () => Promise<Reply>): Promise<void> {
  const statusOf = async (): Promise<number> => {
    const { status, text } = await request();
    assert.ok(status === 200 || status === 503, `status ${status}: ${text.slice(0, 300)}`);
    return status;
  };
  assert.ok((await Promise.all(times(count, statusOf))).includes(200), 'no request was served');
}
