/** Tests what ends a wait, and what its timeout error says. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HopelessError, retryUntil, until, untilWith } from '../src/index.ts';

test('until returns the first result other than false and undefined, even 0', async () => {
  const results = [false, undefined, 0, 1];
  assert.equal(await until('a number', () => results.shift(), { intervalMs: 0 }), 0);
});

test('a timeout error says what was awaited and what was last seen', async () => {
  const briefly = untilWith({ timeoutMs: 1, intervalMs: 0 });
  const waiting = briefly('three brokers', () => false, { lastSeen: () => 'two' });
  await assert.rejects(waiting, { message: 'waited 1 ms for: three brokers; last seen: two' });
  const cause = new Error('refused');
  const retrying = retryUntil('a connection', () => Promise.reject(cause), { timeoutMs: 1, intervalMs: 0 });
  await assert.rejects(retrying, { message: 'waited 1 ms for: a connection; last seen: Error: refused', cause });
});

test('any error ends until, and only a HopelessError ends retryUntil', async () => {
  const errors = [new RangeError('first'), new Error('second'), new HopelessError('third')];
  const fail = (): never => {
    throw errors.shift() ?? new Error('checked too often');
  };
  await assert.rejects(until('nothing', fail), RangeError);
  await assert.rejects(retryUntil('nothing', fail, { intervalMs: 0 }), HopelessError);
});
