/** Tests ShareFetch, ShareAcknowledge and share sessions on one partition. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { ErrorCode } from '@jackdaw/protocol';
import type { ClientQuota } from '../../../src/core/security/client-quotas.ts';
import { ShareBroker, TestConnection, type TestMember } from './share-broker.ts';

const accept = [1];

/** Creates a broker with ten records and two members with open sessions. */
async function twoMembers(maxSessions?: number): Promise<{ broker: ShareBroker; one: TestMember; other: TestMember }> {
  const broker = new ShareBroker(maxSessions);
  const [one, other] = [broker.member('one'), broker.member('other')];
  await one.sendFetch();
  await other.sendFetch();
  broker.produce(10);
  return { broker, one, other };
}

describe('ShareFetch', () => {
  it('gives each member different records', async () => {
    const { one, other } = await twoMembers();
    assert.deepEqual(await one.take({ maxRecords: 4 }), [[0, 3]]);
    assert.deepEqual(await other.take({ maxRecords: 4 }), [[4, 7]]);
  });

  it('holds no records while it waits for more', async () => {
    const { broker, one } = await twoMembers();
    const waiting = one.take({ minBytes: 1 << 20, maxWaitMs: 30_000 });
    await nextTurn();
    setFlagsFromString('--expose-gc');
    (runInNewContext('gc') as () => void)();
    assert.deepEqual(
      broker.readBuffers.map((buffer) => buffer.deref()),
      [undefined],
    );
    broker.timers.advance(30_000);
    assert.deepEqual(await waiting, [[0, 9]]);
  });

  it('loads at most 50 partitions at a time for one user, and serves other users meanwhile', async () => {
    const broker = new ShareBroker(100);
    broker.produce(10);
    const read = broker.persister.read.bind(broker.persister);
    const held: (() => void)[] = [];
    broker.persister.read = async (key) => {
      if (key.groupId.startsWith('slow')) await new Promise<void>((resolve) => void held.push(resolve));
      return read(key);
    };
    for (let i = 0; i < 60; i++) await broker.member('member', `slow-${i}`).sendFetch();
    assert.equal(held.length, 50);

    const bob = broker.member('member', 'of-bob');
    bob.connection.owner = 'bob';
    assert.deepEqual(await bob.take({ maxWaitMs: 5_000 }), [[0, 9]]);

    const waiting = broker.member('member', 'of-alice').take({ maxWaitMs: 5_000 });
    await new Promise(setImmediate);
    for (const resolve of held) resolve();
    await new Promise(setImmediate);
    broker.timers.advance(100);
    assert.deepEqual(await waiting, [[0, 9]]);
  });

  it('does not let another user continue or close a session', async () => {
    const { broker, one } = await twoMembers();
    const outsider = broker.member('one');
    outsider.connection.owner = 'bob';
    for (const shareSessionEpoch of [one.epoch, -1]) {
      assert.equal((await outsider.sendFetch({ shareSessionEpoch })).errorCode, ErrorCode.SHARE_SESSION_NOT_FOUND);
      assert.equal((await outsider.acknowledge([], shareSessionEpoch)).errorCode, ErrorCode.SHARE_SESSION_NOT_FOUND);
    }
    assert.deepEqual(await one.take({ maxRecords: 4 }), [[0, 3]]);
  });

  it('releases the acquired records when another user reuses a member id', async () => {
    const { broker, one, other } = await twoMembers();
    assert.deepEqual(await one.take(), [[0, 9]]);
    const outsider = broker.member('one');
    outsider.connection.owner = 'bob';
    await outsider.sendFetch({ topics: [] });
    assert.deepEqual(await other.take(), [[0, 9]]);
  });

  it('waits for records and responds when they arrive', async () => {
    const { broker, one, other } = await twoMembers();
    await one.take();
    const waiting = other.take({ maxWaitMs: 500 });
    await new Promise(setImmediate);
    broker.produce(3);
    assert.deepEqual(await waiting, [[10, 12]]);
  });

  it('returns an empty response after maxWaitMs', async () => {
    const { broker, one, other } = await twoMembers();
    await one.take();
    const waiting = other.sendFetch({ maxWaitMs: 500 });
    await new Promise(setImmediate);
    broker.timers.advance(500);
    const { errorCode, responses } = await waiting;
    assert.deepEqual([errorCode, responses], [ErrorCode.NONE, []]);
  });

  it('redelivers records to another member when their lock expires', async () => {
    const { broker, one, other } = await twoMembers();
    await one.take();
    const waiting = other.fetch({ maxWaitMs: 60_000 });
    await new Promise(setImmediate);
    broker.timers.advance(30_000);
    assert.deepEqual((await waiting)?.acquiredRecords, [{ firstOffset: 0, lastOffset: 9, deliveryCount: 2 }]);
  });

  it('redelivers the records of a disconnected member immediately', async () => {
    const { one, other } = await twoMembers();
    await one.take();
    const waiting = other.fetch({ maxWaitMs: 60_000 });
    await new Promise(setImmediate);
    one.connection.close();
    assert.deepEqual((await waiting)?.acquiredRecords, [{ firstOffset: 0, lastOffset: 9, deliveryCount: 2 }]);
  });

  it('ends when its connection closes, even if another connection opened the session', async () => {
    const { one } = await twoMembers();
    await one.take();
    const { connection } = one;
    const other = new TestConnection();
    one.connection = other;
    const waiting = one.sendFetch({ maxWaitMs: 60_000 });
    await new Promise(setImmediate);
    other.close();
    assert.deepEqual((await waiting).responses, []);
    assert.equal(connection.isClosed, false);
  });

  it('throttles a member above its quota, and counts only delivered bytes', async () => {
    const { broker, one, other } = await twoMembers();
    const chunks = (await other.fetch())?.records as readonly Uint8Array[];
    const size = chunks.reduce((sum, { length }) => sum + length, 0);
    broker.produce(10);
    let bytes = 0;
    let pauseMs = 700;
    one.quota = {
      maxFetchBytes: Infinity,
      recordFetch: (bytesOf: () => number) => {
        if (pauseMs === 0) bytes += bytesOf();
        return pauseMs;
      },
      refundFetch: (unsent: number) => void (bytes -= unsent),
    } as unknown as ClientQuota;
    const { throttleTimeMs, responses } = await one.sendFetch();
    assert.deepEqual([throttleTimeMs, responses], [700, []]);
    pauseMs = 0;
    assert.deepEqual((await one.fetch())?.acquiredRecords, [{ firstOffset: 10, lastOffset: 19, deliveryCount: 1 }]);
    assert.equal(bytes, size);
  });

  it('applies piggybacked acknowledgements and redelivers released records', async () => {
    const { one, other } = await twoMembers();
    await one.take();
    const acknowledgements = [
      { firstOffset: 0, lastOffset: 4, acknowledgeTypes: accept },
      { firstOffset: 5, lastOffset: 9, acknowledgeTypes: [2] },
    ];
    const response = await one.fetch({ maxRecords: 0 }, acknowledgements);
    assert.equal(response?.acknowledgeErrorCode, ErrorCode.NONE);
    assert.deepEqual(await other.take(), [[5, 9]]);
  });

  it('reports a failed state write and accepts the retried acknowledgement', async () => {
    const { broker, one } = await twoMembers();
    await one.take();
    const acknowledgements = [{ firstOffset: 0, lastOffset: 9, acknowledgeTypes: accept }];
    broker.persister.errorCode = ErrorCode.NOT_COORDINATOR;
    assert.equal((await one.fetch({}, acknowledgements))?.acknowledgeErrorCode, ErrorCode.COORDINATOR_NOT_AVAILABLE);
    broker.persister.errorCode = ErrorCode.NONE;
    assert.equal((await one.fetch({}, acknowledgements))?.acknowledgeErrorCode, ErrorCode.NONE);
  });

  it('renews locks without fetching records', async () => {
    const { broker, one } = await twoMembers();
    await one.take();
    broker.timers.advance(20_000);
    const acknowledgements = [{ firstOffset: 0, lastOffset: 9, acknowledgeTypes: [4] }];
    assert.equal((await one.sendFetch({ isRenewAck: true }, acknowledgements)).errorCode, ErrorCode.INVALID_REQUEST);
    one.epoch--;
    const none = { maxRecords: 0, maxBytes: 0, minBytes: 0, maxWaitMs: 0 };
    assert.equal((await one.fetch({ ...none, isRenewAck: true }, acknowledgements))?.acknowledgeErrorCode, ErrorCode.NONE);
    broker.timers.advance(20_000);
    assert.deepEqual(await broker.member('third').take(), []);
  });

  it('returns NOT_LEADER_OR_FOLLOWER after a resignation, and the next leader continues', async () => {
    const { broker, one, other } = await twoMembers();
    await one.take();
    await one.fetch({ maxRecords: 0 }, [{ firstOffset: 0, lastOffset: 6, acknowledgeTypes: accept }]);
    broker.lead(null);
    assert.equal((await one.fetch())?.errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    broker.lead(1);
    assert.deepEqual(await other.take({ maxWaitMs: 500 }), [[7, 9]]);
  });

  it('starts at the offset reset position of the group', async () => {
    const broker = new ShareBroker();
    broker.produce(10);
    broker.config.autoOffsetReset = 'latest';
    const member = broker.member('one');
    await member.sendFetch();
    await new Promise(setImmediate);
    broker.produce(2);
    assert.deepEqual(await member.take(), [[10, 11]]);
  });
});

describe('ShareAcknowledge', () => {
  it('returns an acknowledgement result for each partition', async () => {
    const { one, other } = await twoMembers();
    await one.take();
    const acknowledgements = [{ firstOffset: 0, lastOffset: 9, acknowledgeTypes: accept }];
    const codeOf = async (member: TestMember): Promise<number | undefined> =>
      (await member.acknowledge(acknowledgements)).responses[0]?.partitions[0]?.errorCode;
    assert.equal(await codeOf(other), ErrorCode.INVALID_RECORD_STATE);
    assert.equal(await codeOf(one), ErrorCode.NONE);
  });

  it('closes a session, and cannot open one', async () => {
    const { broker, one, other } = await twoMembers();
    await one.take();
    const acknowledgements = [{ firstOffset: 0, lastOffset: 4, acknowledgeTypes: accept }];
    assert.equal((await broker.member('third').acknowledge(acknowledgements)).errorCode, ErrorCode.INVALID_SHARE_SESSION_EPOCH);
    assert.equal((await one.acknowledge(acknowledgements, -1)).errorCode, ErrorCode.NONE);
    assert.deepEqual(await other.take(), [[5, 9]]);
    assert.equal((await one.acknowledge(acknowledgements, -1)).errorCode, ErrorCode.SHARE_SESSION_NOT_FOUND);
  });
});

describe('a share session', () => {
  it('rejects a wrong session epoch', async () => {
    const { one } = await twoMembers();
    assert.equal((await one.sendFetch({ shareSessionEpoch: 7 })).errorCode, ErrorCode.INVALID_SHARE_SESSION_EPOCH);
  });

  it('must be opened first, without acknowledgements', async () => {
    const broker = new ShareBroker();
    const member = broker.member('one');
    assert.equal((await member.sendFetch({ shareSessionEpoch: 1 })).errorCode, ErrorCode.SHARE_SESSION_NOT_FOUND);
    const acknowledgements = [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: accept }];
    assert.equal((await member.sendFetch({ shareSessionEpoch: 0 }, acknowledgements)).errorCode, ErrorCode.INVALID_REQUEST);
  });

  it('counts toward the session limit until it is closed', async () => {
    const { broker, one } = await twoMembers(2);
    assert.equal((await broker.member('third').sendFetch()).errorCode, ErrorCode.SHARE_SESSION_LIMIT_REACHED);
    await one.sendFetch({ shareSessionEpoch: -1 });
    assert.equal((await broker.member('third').sendFetch()).errorCode, ErrorCode.NONE);
  });

  it('releases its records when it is closed', async () => {
    const { one, other } = await twoMembers();
    await one.take();
    await one.sendFetch({ shareSessionEpoch: -1 });
    assert.deepEqual(await other.take(), [[0, 9]]);
  });
});
