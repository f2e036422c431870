/** Tests TxnOffsetCommit's error codes, and that a failed append leaves the coordinator's offsets equal to those in the log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode, errorName, zeroUuid } from '@jackdaw/protocol';
import type { TxnOffsetCommitRequest } from '../../src/messages.ts';
import { OffsetStore } from '../../src/offsets/offset-store.ts';
import { heartbeatOf, newConsumer } from '../script/consumer.ts';
import { World } from '../script/world.ts';

const topicId = 'orders---------------A';
const producer = { producerId: 7, producerEpoch: 0 };
const maxOffsetsPerGroup = 200_000;
const unstable = 'UNSTABLE_OFFSET_COMMIT';

interface CommitOptions extends Partial<TxnOffsetCommitRequest> {
  readonly version?: number;
  readonly partitions?: readonly number[];
  readonly metadata?: string;
}

function newWorld(partitionCount = 2): World {
  const world = new World();
  world.topicIds.set('orders', topicId);
  world.partitionCounts.set('orders', partitionCount);
  return world;
}

/** Returns each partition's error name. The array is empty until the coordinator responds. */
function commit(world: World, committedOffset: number, options: CommitOptions = {}): string[] {
  const { version = 5, partitions: indexes = [0], metadata: committedMetadata = '', ...fields } = options;
  const partitions = indexes.map((partitionIndex) => ({
    partitionIndex,
    committedOffset,
    committedLeaderEpoch: -1,
    committedMetadata,
  }));
  const request = {
    transactionalId: 't',
    groupId: 'g',
    ...producer,
    generationIdOrMemberEpoch: -1,
    memberId: '',
    groupInstanceId: null,
    topics: [{ name: 'orders', topicId, partitions }],
    ...fields,
  };
  const errors: string[] = [];
  world.shard.transactionalCommit(request, world.context('app', version), ({ topics }) => {
    errors.push(...topics.flatMap((topic) => topic.partitions.map(({ errorCode }) => errorName(errorCode))));
  });
  return errors;
}

function writeCommitMarker(world: World): string[] {
  const errors: string[] = [];
  const marker = { ...producer, coordinatorEpoch: 0, transactionVersion: 0, isCommit: true };
  world.shard.endTransaction(marker, world.now(), (errorCode) => errors.push(errorName(errorCode)));
  return errors;
}

/** Returns the partition's stable offset, or the name of the error. */
function stableOffset(world: World, partition = 0): number | string {
  const topics = [{ name: 'orders', topicId: zeroUuid, partitionIndexes: [partition] }];
  const group = { groupId: 'g', memberId: null, memberEpoch: -1, topics };
  let result: number | string = 'no response';
  world.shard.offsetFetch({ group, requireStable: true }, world.context('app', 9), (response) => {
    const { errorCode, committedOffset } = response.topics[0]?.partitions[0] ?? assert.fail();
    result = errorCode === ErrorCode.NONE ? committedOffset : errorName(errorCode);
  });
  return result;
}

/** Completes the held appends in order, one result each. */
function settle(world: World, ...results: ErrorCode[]): void {
  for (const result of results) world.settle(1, result);
  assert.equal(world.held.length, 0);
  world.isHolding = false;
}

test('an unknown partition and oversized metadata are rejected, and the rest of the commit is written', () => {
  const world = newWorld();
  assert.deepEqual(commit(world, 5, { partitions: [2, 0] }), ['UNKNOWN_TOPIC_OR_PARTITION', 'NONE']);
  const metadata = 'x'.repeat(world.config.offsetMetadataMaxBytes + 1);
  assert.deepEqual(commit(world, 9, { metadata }), ['OFFSET_METADATA_TOO_LARGE']);
  writeCommitMarker(world);
  assert.deepEqual([stableOffset(world), stableOffset(world, 2)], [5, -1]);
});

test('an empty group id is rejected with INVALID_GROUP_ID', () => {
  const world = newWorld();
  assert.deepEqual(commit(world, 5, { groupId: '' }), ['INVALID_GROUP_ID']);
  assert.deepEqual(world.log, []);
});

test('KIP-1319: a member of an unknown group gets GROUP_ID_NOT_FOUND from version 6, and ILLEGAL_GENERATION before', () => {
  const member = { memberId: 'm', generationIdOrMemberEpoch: 3 };
  assert.deepEqual(commit(newWorld(), 5, { ...member, version: 5 }), ['ILLEGAL_GENERATION']);
  assert.deepEqual(commit(newWorld(), 5, { ...member, version: 6 }), ['GROUP_ID_NOT_FOUND']);
});

test('KIP-1319: a stale member epoch gets STALE_MEMBER_EPOCH from version 6, and ILLEGAL_GENERATION before', () => {
  const world = newWorld();
  let memberEpoch = -1;
  world.shard.consumerGroupHeartbeat(heartbeatOf(newConsumer('m'), 'g'), world.context('app', 1), (response) => {
    ({ memberEpoch } = response);
  });
  const stale = { memberId: 'm', generationIdOrMemberEpoch: memberEpoch - 1 };
  assert.deepEqual(commit(world, 5, { ...stale, version: 5 }), ['ILLEGAL_GENERATION']);
  assert.deepEqual(commit(world, 5, { ...stale, version: 6 }), ['STALE_MEMBER_EPOCH']);
  assert.deepEqual(commit(world, 5, { memberId: 'm', generationIdOrMemberEpoch: memberEpoch }), ['NONE']);
});

test('a group at its offset limit can still commit for its partitions, but not for new ones', (t) => {
  const world = newWorld(3);
  commit(world, 1);
  writeCommitMarker(world);
  const entryCount = t.mock.method(OffsetStore.prototype, 'entryCount', () => maxOffsetsPerGroup - 1);
  assert.deepEqual(commit(world, 5, { partitions: [1, 2, 0] }), ['NONE', 'INVALID_COMMIT_OFFSET_SIZE', 'NONE']);
  writeCommitMarker(world);
  entryCount.mock.mockImplementation(() => maxOffsetsPerGroup);
  assert.deepEqual(commit(world, 9, { partitions: [1, 2] }), ['NONE', 'INVALID_COMMIT_OFFSET_SIZE']);
  writeCommitMarker(world);
  assert.deepEqual(
    [0, 1, 2].map((partition) => stableOffset(world, partition)),
    [5, 9, -1],
  );
});

test('C12: an offset whose append failed does not block stable fetches, and the marker does not commit it', () => {
  const world = newWorld();
  world.rejectsWith = ErrorCode.NOT_ENOUGH_REPLICAS;
  assert.deepEqual(commit(world, 5), ['COORDINATOR_NOT_AVAILABLE']);
  world.rejectsWith = null;
  assert.equal(stableOffset(world), -1);
  writeCommitMarker(world);
  assert.equal(stableOffset(world), -1);
});

test('C12: failed appends do not discard the offset that the transaction has already written', () => {
  const world = newWorld();
  commit(world, 5);
  world.isHolding = true;
  commit(world, 7);
  commit(world, 9);
  settle(world, ErrorCode.NOT_ENOUGH_REPLICAS, ErrorCode.NOT_ENOUGH_REPLICAS);
  assert.equal(stableOffset(world), unstable);
  writeCommitMarker(world);
  assert.equal(stableOffset(world), 5);
});

test('C12: a marker that was submitted behind a failing append commits the offset before it', () => {
  const world = newWorld();
  world.isHolding = true;
  commit(world, 5);
  commit(world, 9);
  writeCommitMarker(world);
  settle(world, ErrorCode.NONE, ErrorCode.NOT_ENOUGH_REPLICAS, ErrorCode.NONE);
  assert.equal(stableOffset(world), 5);
});

test('C10, C12: a failed marker leaves the transaction open, and its retry commits the offsets that are in the log', () => {
  const world = newWorld();
  commit(world, 5);
  world.isHolding = true;
  commit(world, 7);
  const errors = writeCommitMarker(world);
  commit(world, 9);
  settle(world, ErrorCode.NOT_ENOUGH_REPLICAS, ErrorCode.NOT_ENOUGH_REPLICAS, ErrorCode.NOT_ENOUGH_REPLICAS);
  assert.deepEqual([errors, stableOffset(world)], [['NOT_ENOUGH_REPLICAS'], unstable]);
  assert.deepEqual([writeCommitMarker(world), stableOffset(world)], [['NONE'], 5]);
});

test('OffsetDelete removes an offset of an open transaction, and a failed append does not restore it', () => {
  const world = newWorld();
  commit(world, 5);
  world.isHolding = true;
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0 }] }];
  world.shard.offsetDelete({ groupId: 'g', topics }, world.context('admin', 0), () => undefined);
  commit(world, 9);
  settle(world, ErrorCode.NONE, ErrorCode.NOT_ENOUGH_REPLICAS);
  writeCommitMarker(world);
  assert.equal(stableOffset(world), -1);
});

test('a long group id limits the offsets of its group, and their tombstones are written in small batches', () => {
  const world = newWorld(2_000);
  const groupId = 'g'.repeat(32_000);
  const errors = commit(world, 1, { groupId, partitions: Array.from({ length: 1_601 }, (_, partition) => partition) });
  assert.deepEqual([errors.filter((error) => error === 'NONE').length, errors.at(-1)], [1_600, 'INVALID_COMMIT_OFFSET_SIZE']);
  writeCommitMarker(world);
  assert.ok(world.shard.sizeOf(groupId) > 1_600 * 31_000);
  world.isHolding = true;
  world.shard.deleteGroups([groupId], world.context('admin', 2), () => undefined);
  assert.deepEqual([world.held.length, world.held[0]?.records.length], [400, 4]);
});
