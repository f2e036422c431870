/**
 * Tests ISR expansion and shrinking, and the leader's behavior while a change awaits the controller's response.
 *
 * Each condition of invariant A14 has a test in which it is the only one that is not met.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import { LagMonitor, type IsrProposal } from '../src/index.ts';
import { MemoryLog } from './memory-log.ts';
import { lagTimeMaxMs, leaderFixture, stateOf, type LeaderFixture } from './partition-fixture.ts';

function members(proposal: IsrProposal | null): number[] | null {
  return proposal === null ? null : proposal.isr.map(({ brokerId }) => brokerId);
}

/** Creates a leader with broker 3 outside the ISR. The log has five records from older epochs, and the high watermark is 4. */
function withOutsider(): LeaderFixture {
  const fixture = leaderFixture({ log: MemoryLog.of(0, 0, 0, 0, 0), state: { isr: [1, 2] }, highWatermark: 4 });
  fixture.report(2, 5);
  return fixture;
}

test('A14: a follower with all records of earlier epochs joins the ISR with its reported broker epoch', () => {
  const { leader, report } = withOutsider();
  report(3, 5);
  assert.deepEqual(leader.maybeProposeIsr(0), {
    leaderEpoch: 5,
    partitionEpoch: 10,
    isr: [
      { brokerId: 1, brokerEpoch: 101 },
      { brokerId: 2, brokerEpoch: 102 },
      { brokerId: 3, brokerEpoch: 103 },
    ],
  });
});

test('A14: a follower does not join the ISR before it has fetched in this leader epoch', () => {
  assert.equal(withOutsider().leader.maybeProposeIsr(0), null);
});

test("B14: a follower does not join the ISR before it has the leader's log start offset", () => {
  const { leader, log, report } = withOutsider();
  log.deleteBelow(3);
  report(3, 5, { logStartOffset: 1 });
  assert.equal(leader.maybeProposeIsr(0), null);
  report(3, 5, { logStartOffset: 3 });
  assert.deepEqual(members(leader.maybeProposeIsr(0)), [1, 2, 3]);
});

test('A14: a follower does not join the ISR below the high watermark', () => {
  const { leader, append, report } = withOutsider();
  append(3);
  report(2, 8);
  assert.equal(leader.highWatermark, 8);
  report(3, 7);
  assert.equal(leader.maybeProposeIsr(0), null);
  report(3, 8);
  assert.deepEqual(members(leader.maybeProposeIsr(0)), [1, 2, 3]);
});

test('A14: a follower does not join the ISR below the epoch start offset, even at the high watermark', () => {
  const { leader, report } = leaderFixture({ log: MemoryLog.of(0, 0, 0, 0, 0), state: { isr: [1, 2] }, highWatermark: 2 });
  report(3, 4);
  assert.equal(leader.highWatermark, 2);
  assert.equal(leader.maybeProposeIsr(0), null);
  report(3, 5);
  assert.deepEqual(members(leader.maybeProposeIsr(0)), [1, 2, 3]);
});

test('A14: a follower does not join the ISR on the basis of unsynced records', () => {
  const { leader, report } = withOutsider();
  report(3, 5, { durableOffset: 3 });
  assert.equal(leader.maybeProposeIsr(0), null);
});

test('A14: a follower does not join the ISR with a stale broker epoch', () => {
  const { leader, report, brokers } = withOutsider();
  report(3, 5, { brokerEpoch: 99 });
  assert.equal(leader.maybeProposeIsr(0), null);
  report(3, 5);
  brokers.set(3, { brokerEpoch: 104, isFenced: false, isShuttingDown: false });
  assert.equal(leader.maybeProposeIsr(0), null);
});

test('A14: a follower does not join the ISR while it is fenced, shutting down or unregistered', () => {
  const { leader, report, brokers } = withOutsider();
  report(3, 5);
  brokers.set(3, { brokerEpoch: 103, isFenced: true, isShuttingDown: false });
  assert.equal(leader.maybeProposeIsr(0), null);
  brokers.set(3, { brokerEpoch: 103, isFenced: false, isShuttingDown: true });
  assert.equal(leader.maybeProposeIsr(0), null);
  brokers.delete(3);
  assert.equal(leader.maybeProposeIsr(0), null);
});

test('A14: the high watermark waits for a follower that is about to join the ISR', () => {
  const { leader, append, report } = withOutsider();
  report(3, 5);
  append(2);
  report(2, 7);
  assert.equal(leader.highWatermark, 5);
  report(3, 7);
  assert.equal(leader.highWatermark, 7);
});

test('KIP-858: a replica on a failed disk neither joins the ISR nor holds back the high watermark', () => {
  const { leader, append, report, brokers } = withOutsider();
  report(3, 5);
  brokers.set(3, { brokerEpoch: 103, isFenced: false, isShuttingDown: false, isOffline: true });
  assert.equal(leader.maybeProposeIsr(0), null);
  append(2);
  report(2, 7);
  assert.equal(leader.highWatermark, 7);
});

test('A15: a committed ISR is applied, and responses with a stale partition or leader epoch are ignored', () => {
  const { leader, report } = withOutsider();
  report(3, 5);
  leader.maybeProposeIsr(0);
  leader.onAlterPartitionResponse({ isr: [1, 2, 3], partitionEpoch: 11, leaderEpoch: 4 }, 0);
  leader.onAlterPartitionResponse({ isr: [1], partitionEpoch: 10, leaderEpoch: 5 }, 0);
  assert.deepEqual([...leader.committedIsr], [1, 2]);
  leader.onAlterPartitionResponse({ isr: [1, 2, 3], partitionEpoch: 11, leaderEpoch: 5 }, 0);
  assert.deepEqual([...leader.committedIsr], [1, 2, 3]);
  assert.equal(leader.partitionEpoch, 11);
  leader.onMetadata(stateOf({ isr: [1], partitionEpoch: 9 }), 0);
  assert.deepEqual([...leader.committedIsr], [1, 2, 3]);
});

test('A15: after a definite rejection, the leader reverts to the committed ISR', () => {
  const { leader, append, report } = withOutsider();
  report(3, 5);
  leader.maybeProposeIsr(0);
  append(1);
  report(2, 6);
  leader.onAlterPartitionResponse({ error: ErrorCode.INELIGIBLE_REPLICA }, lagTimeMaxMs + 1);
  assert.deepEqual([...leader.maximalIsr], [1, 2]);
  assert.equal(leader.pendingProposal(), null);
  assert.equal(leader.highWatermark, 6);
});

for (const [name, error] of [
  ['INVALID_UPDATE_VERSION', ErrorCode.INVALID_UPDATE_VERSION],
  ['FENCED_LEADER_EPOCH', ErrorCode.FENCED_LEADER_EPOCH],
] as const) {
  test(`A15: after ${name}, the maximal ISR is kept until new metadata arrives`, () => {
    const { leader, append, report } = withOutsider();
    report(3, 5);
    leader.maybeProposeIsr(0);
    append(1);
    report(2, 6);
    leader.onAlterPartitionResponse({ error }, lagTimeMaxMs + 1);
    assert.deepEqual([...leader.maximalIsr], [1, 2, 3]);
    assert.equal(leader.pendingProposal(), null);
    assert.equal(leader.maybeProposeIsr(lagTimeMaxMs + 1), null);
    assert.equal(leader.highWatermark, 5);
    leader.onMetadata(stateOf({ isr: [1, 2], partitionEpoch: 11 }), lagTimeMaxMs + 1);
    assert.deepEqual([...leader.maximalIsr], [1, 2]);
    assert.equal(leader.highWatermark, 6);
  });
}

test('A15: a change with an unknown outcome is retried with the same epochs', () => {
  const { leader, report } = withOutsider();
  report(3, 5);
  const asked = leader.maybeProposeIsr(0);
  leader.onAlterPartitionResponse({ error: ErrorCode.NOT_CONTROLLER }, 0);
  assert.deepEqual(leader.pendingProposal(), asked);
  assert.equal(leader.maybeProposeIsr(0), null);
});

test('A16: a follower is removed from the ISR after the lag time and no longer holds back the high watermark', () => {
  const { leader, append, report } = leaderFixture();
  append(1);
  report(2, 1, { nowMs: lagTimeMaxMs });
  assert.equal(leader.maybeProposeIsr(lagTimeMaxMs), null);
  assert.deepEqual(members(leader.maybeProposeIsr(lagTimeMaxMs + 1)), [1, 2]);
  leader.onAlterPartitionResponse({ isr: [1, 2], partitionEpoch: 11, leaderEpoch: 5 }, lagTimeMaxMs + 1);
  assert.equal(leader.highWatermark, 1);
});

test('A16: the first append after an idle period does not shrink the ISR', () => {
  const { leader, log, append, report } = leaderFixture();
  append(1);
  report(2, 1);
  report(3, 1);
  for (let nowMs = 0; nowMs <= 10 * lagTimeMaxMs; nowMs += 1_000) assert.equal(leader.maybeProposeIsr(nowMs), null);
  log.append(5, 1);
  assert.equal(leader.maybeProposeIsr(10 * lagTimeMaxMs + 1_000), null);
});

test('A18: a follower that the controller removed from the ISR can rejoin after catching up', () => {
  const { leader, append, report, brokers } = leaderFixture();
  append(4);
  report(2, 4);
  report(3, 4);
  brokers.set(3, { brokerEpoch: 203, isFenced: false, isShuttingDown: false });
  leader.onMetadata(stateOf({ isr: [1, 2], partitionEpoch: 11 }), 0);
  assert.equal(leader.maybeProposeIsr(0), null);
  report(3, 1, { brokerEpoch: 203 });
  assert.equal(leader.maybeProposeIsr(0), null);
  report(3, 4, { brokerEpoch: 203 });
  assert.deepEqual(leader.maybeProposeIsr(0)?.isr.at(-1), { brokerId: 3, brokerEpoch: 203 });
});

test('A24: an added replica is tracked, and a removed one is dropped', () => {
  const { leader, report, brokers } = leaderFixture();
  brokers.set(4, { brokerEpoch: 104, isFenced: false, isShuttingDown: false });
  report(4, 0);
  assert.equal(leader.follower(4), undefined);
  leader.onMetadata(stateOf({ replicas: [1, 2, 4], isr: [1, 2], partitionEpoch: 11 }), 0);
  assert.equal(leader.follower(3), undefined);
  assert.equal(leader.maybeProposeIsr(0), null);
  report(4, 0);
  assert.deepEqual(members(leader.maybeProposeIsr(0)), [1, 2, 4]);
});

test('A23: an uncleanly elected leader reports its recovery once, although the ISR is unchanged', () => {
  const { leader } = leaderFixture({ state: { isr: [1], replicas: [1, 2, 3] } });
  assert.equal(leader.maybeProposeIsr(0), null);
  assert.deepEqual(members(leader.maybeProposeIsr(0, { isRecovering: true })), [1]);
  leader.onAlterPartitionResponse({ isr: [1], partitionEpoch: 11, leaderEpoch: 5 }, 0);
  assert.equal(leader.maybeProposeIsr(0, { isRecovering: false }), null);
});

test('A16: an unresponsive follower is removed once and does not rejoin until it reports again', () => {
  const { leader, append, report } = leaderFixture({ log: MemoryLog.of(0, 0), state: { isr: [1, 2] }, highWatermark: 2 });
  report(2, 2);
  append(1);
  const late = lagTimeMaxMs + 1;
  assert.deepEqual(members(leader.maybeProposeIsr(late)), [1]);
  leader.onAlterPartitionResponse({ isr: [1], partitionEpoch: 11, leaderEpoch: 5 }, late);
  // The follower is at the high watermark, which is held back by min.insync.replicas, but it has not reported since.
  assert.equal(leader.maybeProposeIsr(late), null);
  report(2, 3);
  assert.deepEqual(members(leader.maybeProposeIsr(late)), [1, 2]);
});

test('A15: a response with the current partition epoch completes a no-op change and allows the next one', () => {
  const { leader, report } = withOutsider();
  // The metadata that ends the recovery has not arrived yet, so the leader reports it again.
  assert.deepEqual(members(leader.maybeProposeIsr(0, { isRecovering: true })), [1, 2]);
  leader.onAlterPartitionResponse({ isr: [1, 2], partitionEpoch: 10, leaderEpoch: 5 }, 0);
  assert.equal(leader.pendingProposal(), null);
  report(3, 5);
  assert.deepEqual(members(leader.maybeProposeIsr(0)), [1, 2, 3]);
});

test('A16: a follower that is stuck at a stalled high watermark does not flap in and out of the ISR', () => {
  const { leader, append, report } = leaderFixture({ log: MemoryLog.of(0, 0), state: { isr: [1, 2] }, highWatermark: 2 });
  report(2, 2);
  append(1);
  const late = lagTimeMaxMs + 1;
  assert.deepEqual(members(leader.maybeProposeIsr(late)), [1]);
  leader.onAlterPartitionResponse({ isr: [1], partitionEpoch: 11, leaderEpoch: 5 }, late);
  // The follower's disk is full, so it keeps reporting without making progress.
  for (let nowMs = late; nowMs < late + 100; nowMs += 10) {
    report(2, 2, { nowMs });
    assert.equal(leader.maybeProposeIsr(nowMs), null);
  }
  report(2, 3, { nowMs: late + 100 });
  assert.deepEqual(members(leader.maybeProposeIsr(late + 100)), [1, 2]);
});

test('A14: a follower whose fetch has ended is neither awaited nor proposed once the controller has removed it', () => {
  const { leader, append, report } = leaderFixture();
  const progress = leader.follower(3) ?? assert.fail();
  progress.openFetches++;
  for (const id of [2, 3]) report(id, 0);
  progress.onFetchClosed();
  leader.onMetadata(stateOf({ isr: [1, 2], partitionEpoch: 11 }), 0);
  assert.equal(leader.maybeProposeIsr(0), null);
  append(1);
  report(2, 1);
  assert.equal(leader.highWatermark, 1);
  report(3, 1);
  assert.deepEqual(members(leader.maybeProposeIsr(0)), [1, 2, 3]);
});

test('A14: a live follower rejoins an idle partition although its report arrived before the news of its removal', () => {
  const { leader, report } = leaderFixture();
  for (const id of [2, 3]) report(id, 0);
  leader.onMetadata(stateOf({ isr: [1, 2], partitionEpoch: 11 }), 0);
  assert.deepEqual(members(leader.maybeProposeIsr(0)), [1, 2, 3]);
});

/** Creates a new partition whose followers have not started to fetch it. Both start to fetch another one at `openedMs`. */
function withQueuedFollowers(openedMs: number, records = 0): LeaderFixture {
  const lagMonitor = new LagMonitor();
  const fixture = leaderFixture({ lagMonitor });
  fixture.append(records);
  const other = leaderFixture({ lagMonitor });
  for (const id of [2, 3]) other.report(id, 0, { nowMs: openedMs });
  return fixture;
}

test('A16: a follower that is still creating other logs stays in the ISR of an empty partition', () => {
  const { leader, append } = withQueuedFollowers(2 * lagTimeMaxMs);
  assert.equal(leader.maybeProposeIsr(2 * lagTimeMaxMs), null);
  append(1, 2 * lagTimeMaxMs);
  assert.equal(leader.maybeProposeIsr(3 * lagTimeMaxMs), null);
});

test('A16: a follower that has not fetched leaves the ISR if it creates no more logs, or if the partition has records', () => {
  assert.deepEqual(members(withQueuedFollowers(1).leader.maybeProposeIsr(lagTimeMaxMs + 2)), [1]);
  assert.deepEqual(members(withQueuedFollowers(lagTimeMaxMs, 1).leader.maybeProposeIsr(lagTimeMaxMs + 1)), [1]);
});
