/** Tests consumer reads, including those during which the replica's role changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import type { PartitionLog, ReadOptions } from '@jackdaw/log';
import { ErrorCode, zeroUuid } from '@jackdaw/protocol';
import type { PartitionFollower, PartitionLeader } from '@jackdaw/replication';
import type { BrokerServices } from '../../../src/api/dispatch/broker-services.ts';
import type { FetchPartition } from '../../../src/core/fetch/fetch-partitions.ts';
import { ReadAhead } from '../../../src/core/replica/read-ahead.ts';
import { readPartition, reportedEnds } from '../../../src/core/fetch/read-partition.ts';
import { ResponseMemory } from '../../../src/core/net/response-memory.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';
import { Partition, type DesiredPartition, type Role } from '../../../src/core/replica/partition.ts';

const requested = {
  topic: 't1',
  topicId: zeroUuid,
  partition: 0,
  fetchOffset: 0,
  maxBytes: 1_000,
  currentLeaderEpoch: -1,
  lastFetchedEpoch: -1,
  sentHighWatermark: -1,
  sentLogStartOffset: -1,
} satisfies FetchPartition;

const limits = { owner: 'alice', maxBytes: 1_000, minOneBatch: true, isCommittedOnly: false };

/** Creates a broker that leads one partition, whose log reads complete when the test calls `finish`. */
function slowBroker() {
  let finish: (read: object) => void = () => undefined;
  const leader = { highWatermark: 10, leaderEpochStartOffset: 0, checkEpoch: () => ErrorCode.NONE, replicas: [1, 2, 3] };
  const asked: ReadOptions[] = [];
  const log = {
    logStartOffset: 0,
    logEndOffset: 10,
    lastStableOffset: (highWatermark: number) => Math.min(highWatermark, 4),
    transactionalProducers: () => [{ currentTxnStartOffset: 4 }],
    leaderEpochs: [{ epoch: 5, startOffset: 0 }],
    // The test controls when a read completes, so it must not wait for its turn first.
    isCached: () => true,
    read: (options: ReadOptions) => {
      asked.push(options);
      return new Promise((resolve) => (finish = resolve));
    },
  };
  const host = { clock: new ManualClock(), onCorrupt: () => undefined, onStorageFailure: () => undefined };
  const replica = new Partition({ topicName: 't1', topicId: 'an id', partition: 0 }, desired([1, 2, 3]), host);
  replica.open(log as unknown as PartitionLog, 0);
  replica.changeRole(leading(leader));
  const image = { topicByName: () => ({ id: 'an id', partitions: new Map([[0, {}]]) }) };
  const lifecycle = { isOutOfTouch: false, isCutOff: false };
  const responseMemory = new ResponseMemory(systemPlatform);
  const readAhead = new ReadAhead({ setTimer: () => ({ cancel: () => undefined }) });
  const [replicas, topicConfigs] = [{ getById: () => replica }, { of: () => ({ isRestoreIncomplete: false }) }];
  const broker: unknown = { image: () => image, replicas, topicConfigs, lifecycle, responseMemory, readAhead };
  const read = { kind: 'records', chunks: [new Uint8Array(70)], sizeBytes: 70, nextOffset: 10 };
  return { broker: broker as BrokerServices, localReplica: replica, log, lifecycle, asked, finish: () => finish(read) };
}

function desired(isr: readonly number[]): DesiredPartition {
  const state = { leader: 1, leaderEpoch: 5, partitionEpoch: 0, replicas: [1, 2, 3], isr };
  return { state, isRecovering: false, isLost: false, isOnlyCandidate: false, directoryId: null };
}

function leading(leader: object): Role {
  return { kind: 'leader', leader: leader as PartitionLeader };
}

test('A20: records are returned if the role did not change during the read', async () => {
  const { broker, finish } = slowBroker();
  const reading = readPartition(broker, requested, limits);
  finish();
  const { errorCode, sizeBytes } = await reading;
  assert.deepEqual([errorCode, sizeBytes], [ErrorCode.NONE, 70]);
});

test('C8: with read_committed nothing is read at or above the last stable offset', async () => {
  const { broker, asked, finish } = slowBroker();
  const committed = { ...limits, isCommittedOnly: true };
  const reading = readPartition(broker, requested, committed);
  finish();
  assert.equal(asked[0]?.maxOffset, 4);
  const { highWatermark, lastStableOffset, abortedTransactions } = await reading;
  assert.deepEqual([highWatermark, lastStableOffset, abortedTransactions], [10, 4, []]);
  const atEnd = await readPartition(broker, { ...requested, fetchOffset: 4 }, committed);
  assert.deepEqual([atEnd.sizeBytes, atEnd.errorCode, atEnd.abortedTransactions], [0, ErrorCode.NONE, []]);
  assert.equal((await readPartition(broker, { ...requested, fetchOffset: 11 }, limits)).abortedTransactions, null);
});

test('A20: records are discarded if leadership was lost or regained during the read', async () => {
  for (const next of [null, { highWatermark: 10, checkEpoch: () => ErrorCode.NONE }]) {
    const { broker, localReplica: replica, finish } = slowBroker();
    const reading = readPartition(broker, requested, limits);
    replica.changeRole(next === null ? { kind: 'none' } : leading(next));
    finish();
    const { errorCode, records } = await reading;
    assert.deepEqual([errorCode, records.length], [ErrorCode.NOT_LEADER_OR_FOLLOWER, 0]);
  }
});

test('A26: an isolated leader does not return OFFSET_OUT_OF_RANGE beyond its log end (seed 7900)', async () => {
  const { broker, lifecycle } = slowBroker();
  const errorCodeFor = async (fetchOffset: number): Promise<number> =>
    (await readPartition(broker, { ...requested, fetchOffset }, limits)).errorCode;
  assert.equal(await errorCodeFor(11), ErrorCode.OFFSET_OUT_OF_RANGE);
  lifecycle.isOutOfTouch = true;
  assert.equal(await errorCodeFor(11), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  Object.assign(lifecycle, { isOutOfTouch: false, isCutOff: true });
  assert.equal(await errorCodeFor(11), ErrorCode.NOT_LEADER_OR_FOLLOWER, 'it may have been sidelined');
});

test('A26: an isolated leader does not return OFFSET_OUT_OF_RANGE for an epoch that it does not know', async () => {
  const { broker, localReplica, lifecycle } = slowBroker();
  localReplica.reader.endOffsetForEpoch = () => ({ leaderEpoch: -1, endOffset: -1 });
  const errorCode = async (): Promise<number> =>
    (await readPartition(broker, { ...requested, lastFetchedEpoch: 6 }, limits)).errorCode;
  assert.equal(await errorCode(), ErrorCode.OFFSET_OUT_OF_RANGE);
  lifecycle.isCutOff = true;
  assert.equal(await errorCode(), ErrorCode.NOT_LEADER_OR_FOLLOWER);
});

test('a follower checks the leader epoch before returning NOT_LEADER_OR_FOLLOWER, as in Kafka', async () => {
  const { broker, localReplica: replica } = slowBroker();
  replica.changeRole({ kind: 'none' });
  const errorCodeFor = async (currentLeaderEpoch: number): Promise<number> =>
    (await readPartition(broker, { ...requested, currentLeaderEpoch }, limits)).errorCode;
  assert.equal(await errorCodeFor(-1), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(await errorCodeFor(5), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(await errorCodeFor(4), ErrorCode.FENCED_LEADER_EPOCH);
  assert.equal(await errorCodeFor(6), ErrorCode.UNKNOWN_LEADER_EPOCH);
});

test('only an in-sync follower serves consumers, up to its high watermark (KIP-392)', async () => {
  const { broker, localReplica: replica, lifecycle, finish } = slowBroker();
  replica.changeRole({ kind: 'follower', follower: { highWatermark: 5 } as PartitionFollower });
  replica.onLeaderEnd(12);
  Object.assign(broker, { nodeId: 2, config: { view: { string: () => null } } });
  const consumer = { rack: '', listenerName: 'PLAINTEXT' };
  const read = (fetchOffset: number, currentLeaderEpoch = 5) =>
    readPartition(
      broker,
      { ...requested, fetchOffset, currentLeaderEpoch },
      { owner: 'alice', maxBytes: 1_000, minOneBatch: true, isCommittedOnly: false, consumer },
    );
  const codeOf = async (fetchOffset: number, epoch?: number): Promise<number> => (await read(fetchOffset, epoch)).errorCode;

  const reading = read(0);
  finish();
  const { errorCode, sizeBytes, highWatermark } = await reading;
  assert.deepEqual([errorCode, sizeBytes, highWatermark], [ErrorCode.NONE, 70, 5]);
  const { errorCode: uncommitted, sizeBytes: none } = await read(7);
  assert.deepEqual([uncommitted, none], [ErrorCode.NONE, 0], 'it waits for the high watermark');
  assert.equal(await codeOf(11), ErrorCode.OFFSET_NOT_AVAILABLE, 'the leader has it');
  assert.equal(await codeOf(13), ErrorCode.OFFSET_OUT_OF_RANGE);
  assert.equal(await codeOf(0, -1), ErrorCode.NOT_LEADER_OR_FOLLOWER, 'who knows no epoch may have come for the leader');
  replica.setDesired(desired([1, 3]));
  assert.equal(await codeOf(0), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  replica.setDesired(desired([1, 2]));
  lifecycle.isOutOfTouch = true;
  assert.equal(await codeOf(0), ErrorCode.NOT_LEADER_OR_FOLLOWER);
});

test('A10: a new leader serves the records below its stale high watermark, but does not report it as the end', async () => {
  const { broker, localReplica: replica, asked, finish } = slowBroker();
  const leader = { highWatermark: 2, leaderEpochStartOffset: 8, checkEpoch: () => ErrorCode.NONE };
  replica.changeRole(leading(leader));
  const reading = readPartition(broker, requested, limits);
  finish();
  assert.deepEqual(reportedEnds(await reading), { highWatermark: 8, lastStableOffset: 4 });
  assert.equal(asked[0]?.maxOffset, 2);
  const waiting = await readPartition(broker, { ...requested, fetchOffset: 2 }, limits);
  assert.deepEqual([waiting.errorCode, waiting.sizeBytes, reportedEnds(waiting).highWatermark], [ErrorCode.NONE, 0, 8]);
  leader.highWatermark = 9;
  assert.equal(reportedEnds(await readPartition(broker, { ...requested, fetchOffset: 9 }, limits)).highWatermark, 9);
});

test('A10: a follower reports its own high watermark only after it has heard from a leader that knows it', () => {
  const { localReplica: replica, log } = slowBroker();
  const follower = { highWatermark: 2 };
  replica.changeRole({ kind: 'follower', follower: follower as PartitionFollower });
  const pendingEnd = (): number | undefined => replica.bounds.pendingEndsFor(false)?.highWatermark;
  assert.equal(pendingEnd(), 10, 'after a restart');
  replica.onLeaderEnd(10);
  assert.equal(pendingEnd(), undefined, 'ordinary lag');
  log.leaderEpochs = [{ epoch: 4, startOffset: 0 }];
  assert.equal(pendingEnd(), 10, 'after an election');
  log.leaderEpochs.push({ epoch: 5, startOffset: 8 });
  assert.equal(pendingEnd(), 8, 'the new leader has appended records');
  follower.highWatermark = 8;
  assert.equal(pendingEnd(), undefined);
});
