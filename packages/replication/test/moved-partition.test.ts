/** Tests the leader during a reassignment: when new replicas start to count, and what happens to pending produce requests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import { MemoryLog } from './memory-log.ts';
import { leaderFixture, stateOf } from './partition-fixture.ts';

test('A24: a single-replica partition accepts writes while two replicas catch up, and then enforces min ISR 2', () => {
  const state = { replicas: [1, 2, 3], adding: [2, 3], isr: [1] };
  const { leader, append, report } = leaderFixture({ state, minInsyncReplicas: 2 });
  assert.equal(leader.checkAppend(-1), ErrorCode.NONE);
  append(3);
  assert.equal(leader.highWatermark, 3);
  report(2, 3);
  report(3, 3);
  const proposal = leader.maybeProposeIsr(0);
  assert.deepEqual(
    proposal?.isr.map(({ brokerId }) => brokerId),
    [1, 2, 3],
  );
  // This ISR change completed the reassignment. A follower may fail before the new metadata arrives.
  leader.onAlterPartitionResponse({ isr: [1, 2, 3], partitionEpoch: 11, leaderEpoch: 5 }, 0);
  assert.equal(leader.effectiveMinIsr, 2);
  leader.onAlterPartitionResponse({ isr: [1], partitionEpoch: 12, leaderEpoch: 5 }, 0);
  append(1);
  assert.equal(leader.highWatermark, 3, 'one replica is not enough any more');
  assert.equal(leader.checkAppend(-1), ErrorCode.NOT_ENOUGH_REPLICAS);
  leader.onMetadata(stateOf({ ...state, partitionEpoch: 10 }), 0);
  assert.equal(leader.effectiveMinIsr, 2, 'older news of the move change nothing');
});

test('A24: the high watermark waits for a new replica only once it has caught up', () => {
  const { leader, append, report } = leaderFixture({ state: { replicas: [1, 2], adding: [2], isr: [1] } });
  append(100);
  report(2, 10, { nowMs: 0 });
  assert.equal(leader.isAwaited(2, 40_000), false);
  append(1, 40_000);
  assert.equal(leader.highWatermark, 101);
  report(2, 101, { nowMs: 41_000 });
  assert.equal(leader.isAwaited(2, 41_000), true);
});

test('pending produce requests survive a leader epoch bump on the same broker', () => {
  const log = new MemoryLog();
  const first = leaderFixture({ log });
  first.append(2);
  const results: (readonly [offset: number, error: number])[] = [];
  for (const offset of [1, 2]) first.leader.whenReplicated(offset, (error) => results.push([offset, error]));
  const given = first.leader.whenReplicated(2, () => assert.fail('it was given up'));
  const second = leaderFixture({ log, state: { leaderEpoch: 6, replicas: [1, 2], isr: [1, 2] }, predecessor: first.leader });
  assert.equal(second.leader.continues(first.leader), true);
  second.leader.takeOver(0);
  assert.equal(second.leader.continues(first.leader), false);
  given?.cancel();
  assert.deepEqual(results, []);
  assert.equal(first.leader.checkAppend(-1), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  second.report(2, 1);
  assert.deepEqual(results, [[1, 0]]);
  second.report(2, 2);
  assert.deepEqual(results, [
    [1, 0],
    [2, 0],
  ]);
});

test('pending produce requests fail if a reassignment leaves the ISR below its minimum', () => {
  const log = new MemoryLog();
  const first = leaderFixture({ log, minInsyncReplicas: 2 });
  first.append(1);
  const results: number[] = [];
  first.leader.whenReplicated(1, (error) => results.push(error));
  const state = { leaderEpoch: 6, isr: [1] };
  const second = leaderFixture({ log, state, minInsyncReplicas: 2, predecessor: first.leader });
  second.leader.takeOver(0);
  assert.deepEqual(results, [ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND]);
});
