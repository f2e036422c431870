/**
 * Tests the queue of produce requests that wait for replication: ordering, single completion and cancellation.
 *
 * When the leader completes or fails them is tested in partition-leader.test.ts.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import { AppendWaiters } from '../src/index.ts';

function recording(waiters: AppendWaiters): { answers: string[]; add: (name: string, offset: number) => { cancel(): void } } {
  const results: string[] = [];
  return { answers: results, add: (name, offset) => waiters.add(offset, (error) => results.push(`${name}:${error}`)) };
}

test('A22: a waiter completes once, when the high watermark reaches its offset', () => {
  const waiters = new AppendWaiters();
  const { answers: results, add } = recording(waiters);
  add('a', 3);
  add('b', 5);
  waiters.releaseUpTo(2, 0);
  assert.deepEqual(results, []);
  waiters.releaseUpTo(4, 0);
  assert.deepEqual(results, ['a:0']);
  waiters.releaseUpTo(5, 0);
  waiters.releaseUpTo(9, 0);
  waiters.failAll(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.deepEqual(results, ['a:0', 'b:0']);
  assert.equal(waiters.size, 0);
});

test('A22: losing leadership fails all remaining waiters', () => {
  const waiters = new AppendWaiters();
  const { answers: results, add } = recording(waiters);
  add('a', 3);
  add('b', 5);
  waiters.releaseUpTo(3, 0);
  waiters.failAll(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.deepEqual(results, ['a:0', `b:${ErrorCode.NOT_LEADER_OR_FOLLOWER}`]);
});

test('A22: a cancelled waiter does not complete and does not affect the others', () => {
  const waiters = new AppendWaiters();
  const { answers: results, add } = recording(waiters);
  add('a', 3);
  const cancelled = add('b', 4);
  add('c', 5);
  cancelled.cancel();
  waiters.releaseUpTo(5, 0);
  cancelled.cancel();
  assert.deepEqual(results, ['a:0', 'c:0']);
});

test('C1: a retry of an earlier batch completes with that batch, before later appends', () => {
  const waiters = new AppendWaiters();
  const { answers: results, add } = recording(waiters);
  add('first', 3);
  add('second', 6);
  add('retry of the first', 3);
  waiters.releaseUpTo(3, 0);
  assert.deepEqual(results, ['first:0', 'retry of the first:0']);
  waiters.releaseUpTo(6, 0);
  assert.deepEqual(results.at(-1), 'second:0');
});

test('a waiter added from a completion callback waits for its own offset', () => {
  const waiters = new AppendWaiters();
  const results: string[] = [];
  waiters.add(1, () => {
    waiters.add(2, () => results.push('second'));
    results.push('first');
  });
  waiters.releaseUpTo(1, 0);
  assert.deepEqual(results, ['first']);
  waiters.releaseUpTo(2, 0);
  assert.deepEqual(results, ['first', 'second']);
});

test('thousands of waiters complete in order and leave the queue empty', () => {
  const waiters = new AppendWaiters();
  const results: number[] = [];
  for (let offset = 1; offset <= 5000; offset++) waiters.add(offset, () => results.push(offset));
  for (let highWatermark = 0; highWatermark <= 5000; highWatermark += 7) waiters.releaseUpTo(highWatermark, 0);
  waiters.releaseUpTo(5000, 0);
  assert.equal(results.length, 5000);
  assert.ok(results.every((offset, i) => offset === i + 1));
  assert.equal(waiters.size, 0);
});
