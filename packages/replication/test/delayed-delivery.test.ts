/**
 * Tests delayed delivery: a record becomes visible only after every replica that could become leader has stored that it is due.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryLog } from './memory-log.ts';
import { lagTimeMaxMs, leaderFixture, type LeaderFixtureOptions } from './partition-fixture.ts';

/** Creates a leader with five committed records, three of which have just become due. */
function withDueRecords(options: LeaderFixtureOptions = {}) {
  const fixture = leaderFixture({ log: MemoryLog.of(0, 0, 0, 0, 0), highWatermark: 5, ...options });
  const delivery = {
    dueOffset: 3,
    storedDueOffset: 3,
    shownOffset: 0,
    show: (offset: number): void => void (delivery.shownOffset = Math.max(delivery.shownOffset, offset)),
  };
  fixture.leader.delayDelivery(delivery, 0);
  const proposed = (nowMs: number) => fixture.leader.maybeProposeIsr(nowMs)?.isr.map(({ brokerId }) => brokerId);
  return { ...fixture, delivery, proposed };
}

test('A28: records become visible once the leader and all in-sync followers have persisted them as due', () => {
  const { leader, report, delivery } = withDueRecords();
  delivery.storedDueOffset = 2;
  report(2, 5, { dueOffset: 3 });
  assert.equal(delivery.shownOffset, 0);
  report(3, 5, { dueOffset: 1 });
  assert.equal(delivery.shownOffset, 1);
  report(3, 5, { dueOffset: 3 });
  assert.equal(delivery.shownOffset, 2);
  delivery.storedDueOffset = 3;
  leader.onLocalProgress(0);
  assert.equal(delivery.shownOffset, 3);
});

test('A28: no more records become visible below min ISR, because a replica outside the ISR could be elected', () => {
  assert.equal(withDueRecords({ state: { isr: [1] }, minInsyncReplicas: 2 }).delivery.shownOffset, 0);
  assert.equal(withDueRecords({ state: { isr: [1] }, minInsyncReplicas: 1 }).delivery.shownOffset, 3);
});

test('A28: a follower joins the ISR only after its due offset covers all visible records', () => {
  const { report, proposed } = withDueRecords({ state: { isr: [1, 2] } });
  report(2, 5, { dueOffset: 3 });
  report(3, 5, { dueOffset: 2 });
  assert.equal(proposed(0), undefined);
  report(3, 5, { dueOffset: 3 });
  assert.deepEqual(proposed(0), [1, 2, 3]);
});

test('A16: a follower with all records leaves the ISR if it does not confirm the due offset', () => {
  const { leader, report, proposed } = withDueRecords();
  report(2, 5, { dueOffset: 3 });
  report(3, 5);
  assert.equal(leader.maybeSettle(), false);
  assert.equal(proposed(lagTimeMaxMs), undefined);
  assert.deepEqual(proposed(lagTimeMaxMs + 1), [1, 2]);
});

test('A16: a follower that left the ISR for its due offset rejoins an idle partition when the delay is removed', () => {
  const { leader, report, proposed } = withDueRecords();
  report(2, 5, { dueOffset: 3 });
  report(3, 5);
  const nowMs = lagTimeMaxMs + 1;
  assert.deepEqual(proposed(nowMs), [1, 2]);
  const { leaderEpoch, partitionEpoch } = leader;
  leader.onAlterPartitionResponse({ isr: [1, 2], leaderEpoch, partitionEpoch: partitionEpoch + 1 }, nowMs);
  assert.equal(proposed(nowMs), undefined);
  leader.delayDelivery(null, nowMs);
  assert.deepEqual(proposed(nowMs), [1, 2, 3]);
});
