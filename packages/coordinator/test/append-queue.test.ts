/**
 * Tests the order in which append results are applied and reported.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import { AppendQueue } from '../src/append-queue.ts';
import { Deadlines } from '../src/deadlines.ts';

function newQueue() {
  const results: ((errorCode: ErrorCode) => void)[] = [];
  const deadlines = new Deadlines();
  deadlines.advanceTo(0);
  const events: string[] = [];
  const queue = new AppendQueue({ append: (_, onResult) => results.push(onResult), deadlines, timeoutMs: 400 });
  const submit = (name: string): void =>
    queue.submit({
      records: [],
      onCommitted: () => events.push(`${name} committed`),
      onFailed: () => events.push(`${name} refused`),
      onDone: (errorCode) => events.push(`${name} done ${errorCode}`),
    });
  return { queue, results, deadlines, events, submit };
}

test('results are applied in append order', () => {
  const { results, events, submit } = newQueue();
  submit('a');
  submit('b');
  submit('c');
  results[2]?.(0);
  results[1]?.(ErrorCode.MESSAGE_TOO_LARGE);
  assert.deepEqual(events, []);
  results[0]?.(0);
  assert.deepEqual(events, ['a committed', 'a done 0', 'b refused', 'b done 10', 'c committed', 'c done 0']);
});

test('afterPending receives the result of the last pending append', () => {
  const { queue, results, events, submit } = newQueue();
  queue.afterPending((errorCode) => events.push(`at once ${errorCode}`));
  submit('a');
  queue.afterPending((errorCode) => events.push(`first ${errorCode}`));
  queue.afterPending((errorCode) => events.push(`second ${errorCode}`));
  results[0]?.(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.deepEqual(events, ['at once 0', 'a refused', 'a done 6', 'first 6', 'second 6']);
  assert.equal(queue.size, 0);
});

test('a slow append times out, but still takes effect when it commits', () => {
  const { results, deadlines, events, submit } = newQueue();
  submit('a');
  deadlines.advanceTo(400);
  deadlines.runDue();
  assert.deepEqual(events, ['a done 7']);
  results[0]?.(0);
  assert.deepEqual(events, ['a done 7', 'a committed']);
});

test('closing the queue fails all waiters and ignores later results', () => {
  const { queue, results, events, submit } = newQueue();
  submit('a');
  queue.afterPending((errorCode) => events.push(`waiter ${errorCode}`));
  queue.close(ErrorCode.NOT_COORDINATOR);
  results[0]?.(0);
  assert.deepEqual(events, ['a done 16', 'waiter 16']);
});

test('an append submitted from a result callback is processed in the same drain', () => {
  const events: string[] = [];
  const deadlines = new Deadlines();
  const queue = new AppendQueue({ append: (_, onResult) => onResult(0), deadlines, timeoutMs: 400 });
  const write = (name: string, onDone: () => void) => ({
    records: [],
    onCommitted: () => events.push(name),
    onFailed: () => {},
    onDone,
  });
  queue.submit(write('a', () => queue.submit(write('b', () => events.push('end')))));
  assert.deepEqual(events, ['a', 'b', 'end']);
});
