/** Tests how work on regular expressions is shared between users and spread over event-loop turns. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ManualClock } from '@jackdaw/base';
import { PatternScheduler } from '../../../src/runtime/time/pattern-scheduler.ts';

function setUp() {
  const clock = new ManualClock(1_000);
  const deferred: (() => void)[] = [];
  const scheduler = { defer: (callback: () => void) => void deferred.push(callback) };
  const patterns = new PatternScheduler({ clock, scheduler }, { capacity: 10 });
  const ran: string[] = [];
  /** A task whose steps take 2 ms each. */
  function* task(name: string, steps: number): Generator<void, void> {
    for (let step = 0; step < steps; step++) {
      ran.push(name);
      clock.advance(2);
      yield;
    }
  }
  /** Runs one turn, and returns the steps since the previous one. */
  const turn = async (): Promise<string[]> => {
    for (const callback of deferred.splice(0)) callback();
    await nextTurn();
    return ran.splice(0);
  };
  return { patterns, task, turn };
}

test('one slice runs per turn, and users take turns however many tasks they have', async () => {
  const { patterns, task, turn } = setUp();
  for (let i = 0; i < 100; i++) void patterns.run(task('a', 50), { owner: 'alice' });
  void patterns.run(task('b', 50), { owner: 'bob' });
  for (const expected of ['aaaa', 'aaaa', 'bbbb', 'aaaa', 'bbbb']) assert.equal((await turn()).join(''), expected);
});

test('tasks beyond 256 wait, and a full queue rejects only the user who filled it', async () => {
  const { patterns, task, turn } = setUp();
  let isClosed = false;
  const options = { owner: 'alice', isCancelled: () => isClosed };
  const outcomes = Array.from({ length: 256 + 10 }, () => patterns.run(task('alice', 50), options));
  assert.deepEqual(await patterns.run(task('alice', 1), options), { kind: 'rejected' });
  await turn();
  const other = patterns.run(task('bob', 1), { owner: 'bob' });
  isClosed = true;
  const steps: string[] = [];
  for (let i = 0; i < 300; i++) steps.push(...(await turn()));
  assert.deepEqual(steps, ['bob']);
  assert.equal((await other).kind, 'done');
  assert.ok((await Promise.all(outcomes)).every(({ kind }) => kind === 'cancelled'));
  assert.equal((await patterns.run(task('alice', 1), { owner: 'alice' })).kind, 'done');
});

test('background tasks run once for each key, and leave half of the slots to requests', async () => {
  const { patterns, task, turn } = setUp();
  for (let i = 0; i < 600; i++) patterns.runInBackground(task(`group-${i >> 1}`, 10), 'alice', `group-${i >> 1}`);
  void patterns.run(task('request', 1), { owner: 'alice' });
  const steps: string[] = [];
  for (let i = 0; i < 1_000; i++) steps.push(...(await turn()));
  assert.equal(steps.length, 128 * 10 + 1);
  assert.ok(steps.includes('request'));
});

test('a task that throws fails alone', async () => {
  const { patterns, task } = setUp();
  await assert.rejects(patterns.run({ next: () => assert.fail('too large') }, { owner: 'alice' }), /too large/);
  assert.equal((await patterns.run(task('alice', 1), { owner: 'alice' })).kind, 'done');
});
