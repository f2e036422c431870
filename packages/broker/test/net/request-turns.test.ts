/** Tests how simultaneous requests from many connections are spread over event-loop turns. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { RequestTurns } from '../../src/net/request-turns.ts';

test('simultaneous requests start in order, with 8 ms of work per turn', () => {
  const clock = new ManualClock(1_000);
  const deferred: (() => void)[] = [];
  const turns = new RequestTurns({ clock, scheduler: { defer: (callback) => void deferred.push(callback) } });
  const begun: number[] = [];
  const request = (id: number): void => {
    const begin = (): void => {
      begun.push(id);
      clock.advance(1);
      if (id === 7) throw new Error('this one fails');
    };
    if (turns.mayBegin('alice', begin)) begin();
  };
  for (let id = 0; id < 20; id++) request(id);
  const inTurn: number[] = [];
  while (deferred.length > 0) {
    const before = begun.length;
    const callback = deferred.shift();
    if (before === 0) assert.throws(() => callback?.(), /this one fails/);
    else callback?.();
    inTurn.push(begun.length - before);
  }
  assert.deepEqual(inTurn, [8, 8, 4]);
  assert.deepEqual(
    begun,
    Array.from({ length: 20 }, (_none, id) => id),
  );
  request(20);
  assert.equal(begun.at(-1), 20, 'with time left, at once');
});

test('a user with one connection does not wait behind the many connections of another user', () => {
  const clock = new ManualClock(1_000);
  const deferred: (() => void)[] = [];
  const turns = new RequestTurns({ clock, scheduler: { defer: (callback) => void deferred.push(callback) } });
  const begun: string[] = [];
  for (const owner of [...Array.from({ length: 100 }, () => 'alice'), 'bob']) {
    turns.mayBegin(owner, () => {
      begun.push(owner);
      clock.advance(10);
    });
  }
  while (deferred.length > 0) deferred.shift()?.();
  assert.equal(begun.length, 101);
  assert.equal(begun.indexOf('bob'), 1);
});
