/**
 * Tests the partition leader: the high watermark, produce requests and validation of follower fetch offsets.
 *
 * ISR changes are tested in isr-changes.test.ts, and complete failover scenarios in the simulator.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvariantError } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { PartitionLeader } from '../src/index.ts';
import { MemoryLog } from './memory-log.ts';
import { leaderFixture, stateOf } from './partition-fixture.ts';

const start = { brokerId: 2, currentLeaderEpoch: 5, fetchOffset: 0, lastFetchedEpoch: -1 };

test("A2: a follower whose log is a prefix of the leader's is accepted", () => {
  const { leader } = leaderFixture({ log: MemoryLog.of(0, 0, 3) });
  for (const [fetchOffset, lastFetchedEpoch] of [
    [0, -1],
    [1, 0],
    [2, 0],
    [3, 3],
  ] as const) {
    assert.deepEqual(leader.checkFetchStart({ ...start, fetchOffset, lastFetchedEpoch }), { kind: 'accepted' });
  }
});

test('A2: a diverging follower gets the largest common epoch and its end offset', () => {
  const { leader } = leaderFixture({ log: MemoryLog.of(0, 0, 3) });
  const tooLong = leader.checkFetchStart({ ...start, fetchOffset: 3, lastFetchedEpoch: 0 });
  assert.deepEqual(tooLong, { kind: 'diverging', epochEnd: { leaderEpoch: 0, endOffset: 2 } });
  const unknownEpoch = leader.checkFetchStart({ ...start, fetchOffset: 2, lastFetchedEpoch: 2 });
  assert.deepEqual(unknownEpoch, { kind: 'diverging', epochEnd: { leaderEpoch: 0, endOffset: 2 } });
});

test('A4: an epoch that the leader does not know is out of range instead of resolving to the log end', () => {
  const { leader, log } = leaderFixture({ log: MemoryLog.of(0, 0, 3) });
  assert.deepEqual(log.endOffsetForEpoch(6), { leaderEpoch: -1, endOffset: -1 });
  assert.deepEqual(log.endOffsetForEpoch(-1), { leaderEpoch: -1, endOffset: -1 });
  const response = leader.checkFetchStart({ ...start, fetchOffset: 3, lastFetchedEpoch: 6 });
  assert.deepEqual(response, { kind: 'error', error: ErrorCode.OFFSET_OUT_OF_RANGE });
});

test('A2: offsets outside the log are out of range', () => {
  const log = MemoryLog.of(0, 0, 0, 0);
  log.deleteBelow(2);
  const { leader } = leaderFixture({ log });
  for (const [fetchOffset, lastFetchedEpoch] of [
    [1, 0],
    [1, -1],
    [5, -1],
  ] as const) {
    const response = leader.checkFetchStart({ ...start, fetchOffset, lastFetchedEpoch });
    assert.deepEqual(response, { kind: 'error', error: ErrorCode.OFFSET_OUT_OF_RANGE });
  }
});

test("A20: a follower that diverges below the leader's log start offset is out of range", () => {
  const log = MemoryLog.of(0, 0, 3, 3, 3);
  log.deleteBelow(3);
  const { leader } = leaderFixture({ log });
  // The follower's offsets 2 and 3 are from epoch 0. Truncating to the leader's start offset would keep a divergent record at
  // 2.
  const response = leader.checkFetchStart({ ...start, fetchOffset: 4, lastFetchedEpoch: 0 });
  assert.deepEqual(response, { kind: 'error', error: ErrorCode.OFFSET_OUT_OF_RANGE });
});

test("A20: a divergent follower that ends exactly at the leader's log start offset is out of range", () => {
  const log = MemoryLog.of(0, 3, 3, 3);
  log.deleteBelow(3);
  const { leader } = leaderFixture({ log });
  const other = leader.checkFetchStart({ ...start, fetchOffset: 3, lastFetchedEpoch: 0 });
  assert.deepEqual(other, { kind: 'error', error: ErrorCode.OFFSET_OUT_OF_RANGE });
  assert.deepEqual(leader.checkFetchStart({ ...start, fetchOffset: 3, lastFetchedEpoch: 3 }), { kind: 'accepted' });
});

test('A20: a follower in the current epoch keeps its log even if the leader has deleted every record', () => {
  const log = MemoryLog.of(0, 5, 5, 5);
  log.deleteBelow(4);
  const { leader } = leaderFixture({ log });
  assert.deepEqual(leader.checkFetchStart({ ...start, fetchOffset: 4, lastFetchedEpoch: 5 }), { kind: 'accepted' });
});

test('A7: an older epoch is fenced, a newer one is unknown, and a non-replica is rejected', () => {
  const { leader } = leaderFixture();
  assert.deepEqual(leader.checkFetchStart({ ...start, currentLeaderEpoch: 4 }), {
    kind: 'error',
    error: ErrorCode.FENCED_LEADER_EPOCH,
  });
  assert.deepEqual(leader.checkFetchStart({ ...start, currentLeaderEpoch: 6 }), {
    kind: 'error',
    error: ErrorCode.UNKNOWN_LEADER_EPOCH,
  });
  assert.deepEqual(leader.checkFetchStart({ ...start, brokerId: 9 }), {
    kind: 'error',
    error: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  });
  assert.equal(leader.checkEpoch(-1), ErrorCode.NONE);
  assert.equal(leader.checkEpoch(5), ErrorCode.NONE);
});

test('A8: a deposed leader without follower reports never acknowledges a produce request', () => {
  const { leader, append } = leaderFixture();
  const results: number[] = [];
  append(1);
  leader.whenReplicated(1, (error) => results.push(error));
  leader.onLocalProgress(3_600_000);
  assert.equal(leader.highWatermark, 0);
  assert.deepEqual(results, []);
  leader.resign();
  assert.deepEqual(results, [ErrorCode.NOT_LEADER_OR_FOLLOWER]);
});

test('A8: a leader ignores all input after it has resigned', () => {
  const { leader, append, report, highWatermarks } = leaderFixture();
  append(1);
  leader.resign();
  report(2, 1);
  report(3, 1);
  leader.onLocalProgress(0);
  assert.equal(leader.highWatermark, 0);
  assert.deepEqual(highWatermarks, []);
  assert.equal(leader.maybeProposeIsr(3_600_000), null);
  assert.equal(leader.checkAppend(-1), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  const results: number[] = [];
  assert.equal(
    leader.whenReplicated(1, (error) => results.push(error)),
    null,
  );
  assert.deepEqual(results, [ErrorCode.NOT_LEADER_OR_FOLLOWER]);
});

test('A9: a PartitionLeader is bound to one leader epoch', () => {
  const { leader } = leaderFixture();
  assert.throws(() => leader.onMetadata(stateOf({ leaderEpoch: 6, partitionEpoch: 11 }), 0), /another epoch/);
  const other = stateOf({ leader: 2 });
  const config = { minInsyncReplicas: () => 1, replicaLagTimeMaxMs: () => 1, broker: () => undefined };
  assert.throws(
    () => new PartitionLeader({ nodeId: 1, state: other, log: new MemoryLog(), highWatermark: 0, config, nowMs: 0 }),
    /only the elected replica/,
  );
});

test('A9: follower positions from a previous leader epoch are discarded', () => {
  const log = new MemoryLog();
  const first = leaderFixture({ log });
  first.append(3);
  first.report(2, 3);
  const second = leaderFixture({ log, state: { leaderEpoch: 6 } });
  assert.equal(second.leader.follower(2)?.hasReported, false);
  second.report(3, 3);
  assert.equal(second.leader.highWatermark, 0);
  second.report(2, 3);
  assert.equal(second.leader.highWatermark, 3);
});

test('A10: the high watermark is ready once it reaches the epoch start offset', () => {
  const { leader, report } = leaderFixture({ log: MemoryLog.of(0, 0, 0), highWatermark: 1 });
  assert.equal(leader.leaderEpochStartOffset, 3);
  assert.equal(leader.isHighWatermarkReady, false);
  report(2, 3);
  report(3, 2);
  assert.equal(leader.highWatermark, 2);
  assert.equal(leader.isHighWatermarkReady, false);
  report(3, 3);
  assert.equal(leader.isHighWatermarkReady, true);
});

test("B1: the high watermark is the lowest durable offset in the ISR, including the leader's", () => {
  const { leader, log, append, report, highWatermarks } = leaderFixture();
  append(4);
  log.append(5, 99);
  report(2, 5, { durableOffset: 5 });
  report(3, 5, { durableOffset: 2 });
  assert.equal(leader.highWatermark, 2);
  report(3, 5);
  assert.equal(leader.highWatermark, 4);
  log.flush();
  leader.onLocalProgress(0);
  assert.equal(leader.highWatermark, 5);
  assert.deepEqual(highWatermarks, [2, 4, 5]);
});

test('A5: the high watermark never decreases, and a position beyond the log end is ignored', () => {
  const { leader, append, report } = leaderFixture();
  append(3);
  report(2, 3);
  report(3, 3);
  report(3, 1);
  assert.equal(leader.highWatermark, 3);
  append(1);
  report(2, 9);
  assert.equal(leader.follower(2)?.fetchOffset, 3);
});

test('A11: a proposed ISR member holds back the high watermark while the change is in flight', () => {
  const { leader, append, report } = leaderFixture({ state: { isr: [1, 2] } });
  report(2, 0);
  report(3, 0);
  assert.deepEqual(
    leader.maybeProposeIsr(0)?.isr.map(({ brokerId }) => brokerId),
    [1, 2, 3],
  );
  append(2);
  report(2, 2);
  assert.equal(leader.highWatermark, 0);
  leader.onAlterPartitionResponse({ error: ErrorCode.REQUEST_TIMED_OUT }, 0);
  assert.equal(leader.highWatermark, 0);
  report(3, 2);
  assert.equal(leader.highWatermark, 2);
});

test('A11: a member that is being removed holds back the high watermark until the removal is committed', () => {
  const { leader, append, report } = leaderFixture();
  append(2);
  report(2, 2, { nowMs: 40_000 });
  const proposal = leader.maybeProposeIsr(40_000);
  assert.deepEqual(
    proposal?.isr.map(({ brokerId }) => brokerId),
    [1, 2],
  );
  assert.equal(leader.highWatermark, 0);
  leader.onAlterPartitionResponse({ isr: [1, 2], partitionEpoch: 11, leaderEpoch: 5 }, 40_000);
  assert.equal(leader.highWatermark, 2);
});

test('A12: the high watermark does not advance below min ISR, even for acks=1 records', () => {
  const { leader, append, report } = leaderFixture({ state: { isr: [1] }, minInsyncReplicas: 2 });
  append(2);
  assert.equal(leader.highWatermark, 0);
  report(2, 2);
  assert.equal(leader.highWatermark, 0);
  leader.maybeProposeIsr(0);
  leader.onAlterPartitionResponse({ isr: [1, 2], partitionEpoch: 11, leaderEpoch: 5 }, 0);
  assert.equal(leader.highWatermark, 2);
});

test('A12: min ISR is capped at the number of replicas', () => {
  const { leader } = leaderFixture({ state: { replicas: [1, 2], isr: [1, 2] }, minInsyncReplicas: 5 });
  assert.equal(leader.effectiveMinIsr, 2);
  assert.equal(leader.isUnderMinIsr, false);
});

test('A13: below min ISR, only acks=all is rejected before the append', () => {
  const { leader } = leaderFixture({ state: { isr: [1] }, minInsyncReplicas: 2 });
  assert.equal(leader.checkAppend(-1), ErrorCode.NOT_ENOUGH_REPLICAS);
  assert.equal(leader.checkAppend(1), ErrorCode.NONE);
  assert.equal(leader.checkAppend(0), ErrorCode.NONE);
});

test('A13: pending produce requests fail if the ISR shrinks below its minimum after the append', () => {
  const { leader, append } = leaderFixture({ minInsyncReplicas: 2 });
  const results: number[] = [];
  append(1);
  leader.whenReplicated(1, (error) => results.push(error));
  leader.onMetadata(stateOf({ isr: [1], partitionEpoch: 11 }), 0);
  assert.deepEqual(results, [ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND]);
  assert.equal(leader.waitingProducers, 0);
});

test('A13: a retry of a committed batch fails below min ISR', () => {
  const { leader, append, report } = leaderFixture({ minInsyncReplicas: 2 });
  append(1);
  report(2, 1);
  report(3, 1);
  leader.onMetadata(stateOf({ isr: [1], partitionEpoch: 11 }), 0);
  const results: number[] = [];
  leader.whenReplicated(1, (error) => results.push(error));
  assert.deepEqual(results, [ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND]);
});

test("D2: a coordinator's write keeps waiting below min ISR, until it commits or the leader resigns", () => {
  const { leader, append, report } = leaderFixture({ minInsyncReplicas: 2 });
  const results: string[] = [];
  append(2);
  leader.whenCommitted(1, (error) => results.push(`first:${error}`));
  leader.whenCommitted(2, (error) => results.push(`second:${error}`));
  leader.onMetadata(stateOf({ isr: [1], partitionEpoch: 11 }), 0);
  leader.failWaiting(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(results.length, 0);
  leader.onMetadata(stateOf({ isr: [1, 2], partitionEpoch: 12 }), 0);
  report(2, 1);
  assert.deepEqual(results, ['first:0']);
  leader.whenCommitted(1, (error) => results.push(`again:${error}`));
  leader.resign();
  leader.whenCommitted(1, (error) => results.push(`late:${error}`));
  const over = ErrorCode.NOT_LEADER_OR_FOLLOWER;
  assert.deepEqual(results, ['first:0', 'again:0', `second:${over}`, `late:${over}`]);
});

test('a wait for the local disk ignores the followers, and ends when the leader resigns', () => {
  const { leader, append } = leaderFixture();
  const results: ErrorCode[] = [];
  for (const offset of [1, 2]) leader.whenDurable(offset, (error) => results.push(error));
  append(1);
  assert.deepEqual([results, leader.highWatermark], [[ErrorCode.NONE], 0]);
  leader.resign(ErrorCode.KAFKA_STORAGE_ERROR);
  assert.deepEqual(results, [ErrorCode.NONE, ErrorCode.KAFKA_STORAGE_ERROR]);
});

test('A22: each pending produce request completes exactly once, unless it was cancelled', () => {
  const { leader, append, report } = leaderFixture();
  const results: string[] = [];
  append(3);
  leader.whenReplicated(1, (error) => results.push(`a:${error}`));
  leader.whenReplicated(2, (error) => results.push(`b:${error}`))?.cancel();
  leader.whenReplicated(3, (error) => results.push(`c:${error}`));
  report(2, 3);
  report(3, 2);
  assert.deepEqual(results, ['a:0']);
  leader.whenReplicated(2, (error) => results.push(`retry:${error}`));
  leader.resign(ErrorCode.KAFKA_STORAGE_ERROR);
  leader.resign();
  report(3, 3);
  assert.deepEqual(results, ['a:0', 'retry:0', `c:${ErrorCode.KAFKA_STORAGE_ERROR}`]);
});

test('A26: a leader detects that a lagging ISR member stalls it, and can fail pending produce requests', () => {
  const { leader, append, report } = leaderFixture({ minInsyncReplicas: 2 });
  report(2, 0, { nowMs: 0 });
  report(3, 0, { nowMs: 0 });
  assert.equal(leader.isHeldUp(60_000, 9_000), false, 'a quiet partition has followers that have everything');
  append(1);
  const errors: number[] = [];
  leader.whenReplicated(1, (error) => errors.push(error));
  report(2, 1, { nowMs: 100 });
  assert.equal(leader.isHeldUp(9_000, 9_000), false);
  assert.equal(leader.isHeldUp(9_001, 9_000), true, 'broker 3 is silent');
  leader.failWaiting(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.deepEqual(errors, [ErrorCode.NOT_LEADER_OR_FOLLOWER]);
  report(3, 1, { nowMs: 9_500 });
  assert.equal(leader.isHeldUp(60_000, 9_000), false);
  assert.equal(leader.highWatermark, 1, 'what was waited for is acknowledged to a later waiter');
});

test('a replica cannot become leader if it is outside the ISR or its durable offset exceeds its log end', () => {
  const outside = { leader: 1, leaderEpoch: 5, partitionEpoch: 1, replicas: [1, 2, 3], isr: [2, 3] };
  const inside = { ...outside, isr: [1, 2, 3] };
  const config = { minInsyncReplicas: () => 1, replicaLagTimeMaxMs: () => 1, broker: () => undefined };
  const lying = MemoryLog.of(0, 0);
  Object.defineProperty(lying, 'durableOffset', { get: () => 3 });
  for (const [state, log] of [[outside, MemoryLog.of(0, 0)] as const, [inside, lying] as const]) {
    assert.throws(() => new PartitionLeader({ nodeId: 1, state, log, highWatermark: 0, config, nowMs: 0 }), InvariantError);
  }
});

test('A14: reports with a stale broker epoch do not count for the restarted broker', () => {
  const { leader, append, report, brokers } = leaderFixture({ minInsyncReplicas: 2 });
  append(10);
  report(2, 4);
  report(3, 10);
  assert.equal(leader.highWatermark, 4);
  brokers.set(2, { brokerEpoch: 200, isFenced: false, isShuttingDown: false });
  report(2, 4, { brokerEpoch: 200 });
  report(2, 10, { brokerEpoch: 102 });
  assert.equal(leader.highWatermark, 4);
  report(2, 10, { brokerEpoch: 200 });
  assert.equal(leader.highWatermark, 10);
});

test('A14: a new leader also ignores reports with a stale broker epoch', () => {
  const { leader, append, report, brokers } = leaderFixture();
  append(10);
  brokers.set(2, { brokerEpoch: 200, isFenced: false, isShuttingDown: false });
  report(3, 10);
  report(2, 10, { brokerEpoch: 102 });
  assert.equal(leader.highWatermark, 0);
});

test('A26: a leader that may have been replaced rejects appends', () => {
  let mayAppend = true;
  const config = {
    minInsyncReplicas: () => 1,
    replicaLagTimeMaxMs: () => 1,
    broker: () => undefined,
    mayAppend: () => mayAppend,
  };
  const log = new MemoryLog();
  const leader = new PartitionLeader({ nodeId: 1, state: stateOf(), log, highWatermark: 0, config, nowMs: 0 });
  assert.equal(leader.checkAppend(1), ErrorCode.NONE);
  mayAppend = false;
  assert.equal(leader.checkAppend(1), ErrorCode.NOT_LEADER_OR_FOLLOWER);
});
