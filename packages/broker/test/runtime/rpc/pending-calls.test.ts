/** Tests calls that share a stream: correlation, timeouts and retries. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withTimeout, callUntil, PendingCalls } from '../../../src/runtime/rpc/pending-calls.ts';
import { ManualTimers } from '../time/manual-timers.ts';

const timeoutError = (): Error => new Error('silent');

test('responses are matched to their calls in any order, and no timer is leaked', async () => {
  const timers = new ManualTimers();
  const calls = new PendingCalls<string>(timers);
  const ids: number[] = [];
  const begin = (): Promise<string> => calls.begin({ timeoutMs: 100, send: (id) => ids.push(id), timeoutError });
  const [first, second, third] = [begin(), begin(), begin()];
  assert.equal(calls.resolve(ids[1] ?? 0, 'second'), true);
  assert.equal(calls.reject(ids[0] ?? 0, new Error('refused')), true);
  assert.equal(await second, 'second');
  await assert.rejects(first, /refused/);
  calls.rejectAll(new Error('the stream broke'));
  await assert.rejects(third, /the stream broke/);
  assert.deepEqual([calls.size, timers.open], [0, 0]);
});

test('a call without a response times out, and a late response is ignored', async () => {
  const timers = new ManualTimers();
  const calls = new PendingCalls<string>(timers);
  let id = -1;
  const call = calls.begin({ timeoutMs: 100, send: (sent) => (id = sent), timeoutError });
  timers.pass(100);
  await assert.rejects(call, /silent/);
  assert.equal(calls.resolve(id, 'too late'), false);
});

test('a local call also times out, and cancels its timer if it completes', async () => {
  const timers = new ManualTimers();
  const waiting = withTimeout(new Promise<string>(() => undefined), { timers, timeoutMs: 100, timeoutError });
  timers.pass(100);
  await assert.rejects(waiting, /silent/);
  assert.equal(await withTimeout(Promise.resolve('here'), { timers, timeoutMs: 100, timeoutError }), 'here');
  await assert.rejects(withTimeout(Promise.reject(new Error('refused')), { timers, timeoutMs: 100, timeoutError }), /refused/);
  assert.equal(timers.open, 0);
});

test('a call is retried until its deadline, but not after a non-retriable error', async () => {
  const timers = new ManualTimers();
  const clock = { monotonicMs: () => timers.clock.monotonicMs(), wallMs: () => 0 };
  const retries = { clock, timers, timeoutMs: 100, initialBackoffMs: 5, maxBackoffMs: 20, shouldContinue: () => true };
  const isRetriable = (error: unknown): boolean => String(error).includes('again');
  const triedAt: number[] = [];
  const attempt = (message: string) => (): Promise<never> => {
    triedAt.push(timers.clock.monotonicMs());
    return Promise.reject(new Error(message));
  };
  const run = callUntil({ ...retries, isRetriable }, attempt('again'), (last) => new Error(`late: ${String(last)}`));
  const outcome = assert.rejects(run, /late: Error: again/);
  for (let ms = 0; ms < 120; ms++) {
    await new Promise((resolve) => setImmediate(resolve));
    timers.pass(1);
  }
  await outcome;
  assert.deepEqual(triedAt.slice(0, 5), [0, 5, 15, 35, 55]);
  await assert.rejects(callUntil({ ...retries, isRetriable }, attempt('never'), timeoutError), /never/);
});
