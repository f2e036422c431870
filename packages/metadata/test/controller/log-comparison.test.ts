/** Tests which replica is elected when the logs of a partition are compared after a crash (A30). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mostCompleteLog, type LogPosition, type ReplicaLog } from '../../src/controller/log-comparison.ts';

/** `ends` maps each leader epoch to its end offset. */
function replica(brokerId: number, ends: Record<number, number>, more: Partial<LogPosition & ReplicaLog> = {}): ReplicaLog {
  const epochs = Object.entries(ends).map(([epoch, endOffset]) => ({ epoch: Number(epoch), endOffset }));
  const offsets = { startOffset: 0, endOffset: epochs.at(-1)?.endOffset ?? 0, salvageEndOffset: 0, dueOffset: 0 };
  const position = { topicId: '', partition: 0, leaderEpoch: 9, isRecreated: false, ...offsets, epochs, ...more };
  return { brokerId, position, isEligible: more.isEligible ?? false };
}

const winner = (candidate: ReplicaLog, ...others: ReplicaLog[]) => mostCompleteLog(candidate, others).brokerId;
const eligible = { isEligible: true };

test('A30: the longest log that contains the candidate replaces it; an equal one does not', () => {
  assert.equal(winner(replica(1, { 0: 5 }, eligible), replica(2, { 0: 7 }), replica(3, { 0: 7, 2: 9 })), 3);
  assert.equal(winner(replica(1, {}, eligible), replica(2, { 4: 7 })), 2);
  assert.equal(winner(replica(1, { 0: 5 }, eligible), replica(2, { 0: 5 })), 1);
});

test('A30: a longer log that has diverged does not win, even with a later epoch', () => {
  assert.equal(winner(replica(1, { 1: 5 }, eligible), replica(2, { 1: 4, 2: 50 })), 1);
  assert.equal(winner(replica(1, { 1: 4, 3: 5 }, eligible), replica(2, { 1: 50 })), 1);
});

test('A30: of two logs that diverge after the candidate ends, the eligible one wins', () => {
  assert.equal(winner(replica(1, { 1: 2 }, eligible), replica(2, { 1: 4, 2: 9 }), replica(3, { 1: 5 }, eligible)), 3);
});

test('A30: a replica that missed a deletion or a due offset does not replace an eligible one', () => {
  assert.equal(winner(replica(1, { 0: 5 }, { ...eligible, startOffset: 3 }), replica(2, { 0: 7 })), 1);
  assert.equal(winner(replica(1, { 0: 5 }, { ...eligible, dueOffset: 3 }), replica(2, { 0: 7 })), 1);
});

test('A30: a corrupt log is replaced only by one that has everything that it could salvage', () => {
  const corrupt = replica(1, { 0: 5 }, { salvageEndOffset: 20 });
  assert.equal(winner(corrupt, replica(2, { 0: 19 })), 1);
  assert.equal(winner(corrupt, replica(2, { 0: 20 })), 2);
});

test('A30: a candidate with an unreadable log is not treated as empty', () => {
  assert.equal(winner(replica(1, {}, { ...eligible, endOffset: -1 }), replica(2, { 0: 7 })), 1);
});
