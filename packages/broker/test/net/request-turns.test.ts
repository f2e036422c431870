/** Tests how simultaneous requests from many connections are spread over event-loop turns. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, type Scheduler } from '@jackdaw/base';
import { RequestTurns } from '../../src/net/request-turns.ts';

function schedulerOf(deferred: (() => void)[], timers: { delayMs: number; fire: () => void }[] = []): Scheduler {
  return {
    defer: (callback) => void deferred.push(callback),
    setTimer: (delayMs, fire) => {
      timers.push({ delayMs, fire });
      return { cancel: () => undefined };
    },
  };
}

test('simultaneous requests start in order, with 8 ms of work per turn', () => {
  const clock = new ManualClock(1_000);
  const deferred: (() => void)[] = [];
  const turns = new RequestTurns({ clock, scheduler: schedulerOf(deferred) });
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
  const turns = new RequestTurns({ clock, scheduler: schedulerOf(deferred) });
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

test('a long request pauses its user for half as long, but only while another user is active', () => {
  const clock = new ManualClock(1_000);
  const deferred: (() => void)[] = [];
  const timers: { delayMs: number; fire: () => void }[] = [];
  const turns = new RequestTurns({ clock, scheduler: schedulerOf(deferred, timers) });
  const begun: string[] = [];
  const send = (owner: string, count: number, durationMs: number): void => {
    const begin = (): void => {
      const startMs = clock.monotonicMs();
      begun.push(owner);
      clock.advance(durationMs);
      turns.charge(owner, startMs);
    };
    for (let i = 0; i < count; i++) if (turns.mayBegin(owner, begin)) begin();
  };
  const runTurns = (): string[] => {
    while (deferred.length > 0) deferred.shift()?.();
    return begun.splice(0);
  };
  send('alice', 3, 100);
  assert.equal(runTurns().length, 3, 'a user who is alone is not paused');
  send('bob', 1, 1);
  send('alice', 2, 100);
  assert.deepEqual(runTurns(), ['bob', 'alice']);
  send('alice', 1, 100);
  send('bob', 2, 1);
  assert.deepEqual(runTurns(), ['bob', 'bob']);
  assert.equal(timers[0]?.delayMs, 50);
  clock.advance(3_000);
  timers.shift()?.fire();
  assert.deepEqual(runTurns(), ['alice']);
  clock.advance(3_000);
  timers.shift()?.fire();
  send('alice', 2, 100);
  assert.equal(runTurns().length, 3, 'the pauses end when the other user has gone');
});

test('a very long request pauses even a user who is alone', () => {
  const clock = new ManualClock(1_000);
  const timers: { delayMs: number; fire: () => void }[] = [];
  const turns = new RequestTurns({ clock, scheduler: schedulerOf([], timers) });
  clock.advance(300);
  turns.charge('alice', 1_000);
  assert.deepEqual(
    timers.map(({ delayMs }) => delayMs),
    [150],
  );
});
