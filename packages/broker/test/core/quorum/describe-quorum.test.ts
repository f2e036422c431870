/** Tests how the leader builds a DescribeQuorum response from the Raft status. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode, zeroUuid } from '@jackdaw/protocol';
import type { PeerStatus, RaftStatus } from '@jackdaw/raft';
import { describeQuorum } from '../../../src/core/quorum/describe-quorum.ts';

const directoryId = 'k55-LFef-O6-OxucHYtKVQ';

function peer(id: number, changes: Partial<PeerStatus>): PeerStatus {
  const common = {
    directoryId,
    state: 'replicate',
    nextIndex: 11,
    lastContactTicks: 2,
    inflightMessages: 0,
    isCounted: true,
  } as const;
  return { id, matchIndex: 10, ...common, ...changes };
}

const status: RaftStatus = {
  id: 2,
  directoryId,
  role: 'leader',
  term: 7,
  vote: 2,
  leaderId: 2,
  noLeaderReason: null,
  commitIndex: 9,
  appliedIndex: 9,
  firstIndex: 1,
  lastIndex: 10,
  snapshotIndex: 0,
  uncommittedBytes: 0,
  transferringTo: null,
  voters: [1, 2, 3].map((id) => ({ id, data: null, directoryId, mismatchedDirectoryId: null })),
  areVotersInLog: false,
  pendingChange: null,
  peers: [peer(1, {}), peer(3, { matchIndex: 4 })],
  observers: [peer(9, { directoryId: null, matchIndex: 0 })],
};
const facts = {
  status,
  voters: null,
  tickMs: 50,
  wallMs: 1_000_000,
  endpointsOf: (id: number) => (id === 3 ? [] : [{ name: 'CONTROLLER', host: `host-${id}`, port: 9093 }]),
};
const metadata = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }];

test('the leader reports its log end offset, its followers and their last contact times', () => {
  const response = describeQuorum({ topics: metadata }, facts);
  const partition = response.topics[0]?.partitions[0];
  assert.equal(partition?.leaderId, 2);
  assert.equal(partition?.leaderEpoch, 7);
  assert.equal(partition?.highWatermark, 10);
  assert.deepEqual(
    partition?.currentVoters.map((it) => [it.replicaId, it.logEndOffset, it.lastFetchTimestamp, it.lastCaughtUpTimestamp]),
    [
      [1, 11, 999_900, 999_900],
      [2, 11, 1_000_000, 1_000_000],
      [3, 5, 999_900, -1],
    ],
  );
  assert.deepEqual(
    partition?.observers.map((it) => [it.replicaId, it.replicaDirectoryId, it.logEndOffset, it.lastFetchTimestamp]),
    [[9, zeroUuid, -1, -1]],
  );
  assert.deepEqual(
    response.nodes?.map(({ nodeId, listeners }) => [nodeId, listeners[0]?.host]),
    [
      [1, 'host-1'],
      [2, 'host-2'],
      [9, 'host-9'],
    ],
    'voters and observers, as far as it is known where they are reached',
  );
});

test('only partition 0 of the metadata topic can be described', () => {
  for (const topics of [
    [{ topicName: 'other', partitions: [{ partitionIndex: 0 }] }],
    [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 1 }] }],
    [...metadata, { topicName: 'other', partitions: [{ partitionIndex: 0 }] }],
  ]) {
    const response = describeQuorum({ topics }, facts);
    const errors = response.topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode));
    assert.ok(errors.every((errorCode) => errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) && errors.length > 0);
  }
});
