/** Tests that fetch session state is bounded, and that clients beyond the limit fetch without a session. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ledger, ManualClock, Prng } from '@jackdaw/base';
import { ErrorCode, zeroUuid, type FetchRequest } from '@jackdaw/protocol';
import {
  FetchSessions,
  minSessionPartitions,
  type FetchPlan,
  type FetchPlanResult,
} from '../../../src/core/fetch/fetch-sessions.ts';

const connectionOf = (owner: string) => ({ owner, isClosed: false, addCloseListener: () => undefined });
const [alice, bob] = [connectionOf('alice'), connectionOf('bob')];

function newSessions(maxSessions = 10): { sessions: FetchSessions; clock: ManualClock } {
  const clock = new ManualClock();
  return { sessions: new FetchSessions({ clock, random: new Prng(1), slots: new Ledger(maxSessions) }), clock };
}

interface RequestParams {
  readonly sessionId?: number;
  readonly sessionEpoch?: number;
  /** The number of partitions, starting at `from`. */
  readonly count?: number;
  readonly from?: number;
  readonly forget?: readonly number[];
}

function requestOf({ sessionId = 0, sessionEpoch = 0, count = 0, from = 0, forget = [] }: RequestParams): FetchRequest {
  const partitions = Array.from({ length: count }, (_, i) => ({
    partition: from + i,
    currentLeaderEpoch: -1,
    fetchOffset: 0,
    lastFetchedEpoch: -1,
    logStartOffset: -1,
    partitionMaxBytes: 1,
    replicaDirectoryId: zeroUuid,
    highWatermark: -1,
  }));
  return {
    clusterId: null,
    replicaId: -1,
    replicaState: { replicaId: -1, replicaEpoch: -1 },
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: 1,
    isolationLevel: 0,
    sessionId,
    sessionEpoch,
    topics: count === 0 ? [] : [{ topic: 'a', topicId: zeroUuid, partitions }],
    forgottenTopicsData: forget.length === 0 ? [] : [{ topic: 'a', topicId: zeroUuid, partitions: [...forget] }],
    rackId: '',
    withDelayed: false,
  };
}

function planned(result: FetchPlanResult): FetchPlan {
  if ('error' in result) assert.fail(`rejected with error ${result.error}`);
  return result;
}

test('F11: total session partitions are bounded, and a consumer beyond the limit gets no session', () => {
  const { sessions } = newSessions();
  const first = planned(sessions.plan(requestOf({ count: minSessionPartitions - 1 }), false, alice));
  assert.ok(first.sessionId > 0);
  const second = planned(sessions.plan(requestOf({ count: 2 }), false, alice));
  assert.deepEqual([second.sessionId, second.partitions.size], [0, 2]);
  const third = planned(sessions.plan(requestOf({ count: 1 }), false, alice));
  assert.ok(third.sessionId > 0);
  assert.equal(sessions.partitionCount, minSessionPartitions);
});

test('F11: idle sessions are evicted to make room for a new one', () => {
  const { sessions, clock } = newSessions();
  planned(sessions.plan(requestOf({ count: minSessionPartitions }), false, alice));
  clock.advance(60_000);
  assert.equal(planned(sessions.plan(requestOf({ count: 1 }), false, alice)).sessionId, 0);
  clock.advance(60_000);
  assert.ok(planned(sessions.plan(requestOf({ count: 1 }), false, alice)).sessionId > 0);
  assert.deepEqual([sessions.size, sessions.partitionCount], [1, 1]);
});

test('F11: a session that grows past the limit is dropped with FETCH_SESSION_ID_NOT_FOUND', () => {
  const { sessions } = newSessions();
  const { sessionId } = planned(sessions.plan(requestOf({ count: 3 }), false, alice));
  planned(sessions.plan(requestOf({ sessionId, sessionEpoch: 1, count: minSessionPartitions }), false, alice));
  assert.equal(sessions.partitionCount, minSessionPartitions);
  const beyond = sessions.plan(requestOf({ sessionId, sessionEpoch: 2, count: 1, from: minSessionPartitions }), false, alice);
  assert.deepEqual(beyond, { error: ErrorCode.FETCH_SESSION_ID_NOT_FOUND });
  assert.deepEqual([sessions.size, sessions.partitionCount], [0, 0]);
});

test('the partition count stays correct as sessions shrink, are replaced and are evicted', () => {
  const { sessions, clock } = newSessions(2);
  const a = planned(sessions.plan(requestOf({ count: 5 }), false, alice)).sessionId;
  planned(sessions.plan(requestOf({ sessionId: a, sessionEpoch: 1, forget: [0, 1] }), false, alice));
  assert.equal(sessions.partitionCount, 3);
  const b = planned(sessions.plan(requestOf({ sessionId: a, sessionEpoch: 0, count: 4 }), false, alice)).sessionId;
  assert.deepEqual([sessions.size, sessions.partitionCount], [1, 4]);
  planned(sessions.plan(requestOf({ count: 2 }), false, alice));
  clock.advance(200_000);
  planned(sessions.plan(requestOf({ count: 1 }), false, alice));
  assert.deepEqual([sessions.size, sessions.partitionCount], [2, 3]);
  assert.deepEqual(sessions.plan(requestOf({ sessionId: b, sessionEpoch: 1 }), false, alice), {
    error: ErrorCode.FETCH_SESSION_ID_NOT_FOUND,
  });
});

test('another user can neither continue nor close a fetch session', () => {
  const { sessions } = newSessions();
  const { sessionId } = planned(sessions.plan(requestOf({ count: 1 }), false, bob));
  const next = requestOf({ sessionId, sessionEpoch: 1 });
  assert.deepEqual(sessions.plan(next, false, alice), { error: ErrorCode.FETCH_SESSION_ID_NOT_FOUND });
  for (const sessionEpoch of [0, -1]) sessions.plan(requestOf({ sessionId, sessionEpoch }), false, alice);
  assert.equal(planned(sessions.plan(next, false, bob)).sessionId, sessionId);
});

test('hidden sessions leave half of the cache to the clients that ask for a session', () => {
  const { sessions } = newSessions();
  const wide = requestOf({ sessionEpoch: -1, count: 1_000 });
  const plans = Array.from({ length: 10 }, () => planned(sessions.plan(wide, false, connectionOf('alice'))));
  assert.deepEqual([sessions.size, plans.filter(({ isKept }) => isKept).length], [5, 5]);
  assert.ok(plans.every(({ sessionId }) => sessionId === 0));
});

test('a hidden session is not reused after its connection has logged in as another user', () => {
  const { sessions } = newSessions();
  const connection = connectionOf('alice');
  const plan = () => planned(sessions.plan(requestOf({ sessionEpoch: -1, count: 1_000 }), false, connection)).partitions;
  const first = plan();
  assert.ok(plan() === first);
  connection.owner = 'bob';
  assert.ok(plan() !== first);
  assert.equal(sessions.size, 1);
});
