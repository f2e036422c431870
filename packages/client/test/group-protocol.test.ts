/** Tests the limits on decoding what other members of a classic group have written. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ElementBudget } from '@jackdaw/protocol';
import { decodeSubscription, encodeAssignment, encodeSubscription, readAssignment } from '../src/group-protocol.ts';

function assignment(topic: string, length: number): Uint8Array {
  return encodeAssignment(Array.from({ length }, (_, partition) => ({ topic, partition })));
}

test('an assignment with too many partitions is rejected with its size and the limit', () => {
  assert.equal(readAssignment(assignment('a', 49_999)).length, 49_999);
  assert.throws(() => readAssignment(assignment('a', 60_000)), /at least 60001 elements.*limit is 50000: use a Kafka client/);
});

test('a long topic name counts for each of its partitions', () => {
  assert.throws(() => readAssignment(assignment('a'.repeat(30_000), 1_000)), { codeName: 'POLICY_VIOLATION' });
});

test('the members of a group share one limit', () => {
  const budget = new ElementBudget(10);
  assert.equal(readAssignment(assignment('a', 7), budget).length, 7);
  assert.deepEqual(decodeSubscription(encodeSubscription(['a', 'b']), budget), ['a', 'b']);
  assert.throws(() => decodeSubscription(encodeSubscription(['a']), budget), { codeName: 'POLICY_VIOLATION' });
});
