/** Tests how work on regular expressions is shared between users and spread over event-loop turns. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { PatternScheduler } from '../../src/time/pattern-scheduler.ts';

function setUp() {
  const clock = new ManualClock(1_000);
  const deferred: (() => void)[] = [];
  const patterns = new PatternScheduler({ clock, scheduler: { defer: (callback) => void deferred.push(callback) } });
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
  const turn = (): string[] => {
    for (const callback of deferred.splice(0)) callback();
    return ran.splice(0);
  };
  return { patterns, task, turn, ran };
}

test('all tasks share one slice per turn, and users take turns however many tasks they have', () => {
  const { patterns, task, turn, ran } = setUp();
  for (let i = 0; i < 100; i++) void patterns.run(task('alice', 50), { owner: 'alice' });
  void patterns.run(task('bob', 50), { owner: 'bob' });
  assert.equal(ran.splice(0).length, 4);
  for (let i = 0; i < 3; i++) assert.deepEqual(turn(), ['alice', 'bob', 'alice', 'bob']);
});

test('a full queue rejects only the user who filled it, until tasks are cancelled', async () => {
  const { patterns, task, turn, ran } = setUp();
  let isClosed = false;
  const options = { owner: 'alice', isCancelled: () => isClosed };
  const outcomes = Array.from({ length: 256 }, () => patterns.run(task('alice', 50), options));
  assert.deepEqual(await patterns.run(task('alice', 1), options), { kind: 'rejected' });
  const other = patterns.run(task('bob', 1), { owner: 'bob' });
  isClosed = true;
  ran.length = 0;
  assert.deepEqual(turn(), ['bob']);
  assert.equal((await other).kind, 'done');
  assert.ok((await Promise.all(outcomes)).every(({ kind }) => kind === 'cancelled'));
  const again = patterns.run(task('alice', 1), { owner: 'alice' });
  turn();
  assert.equal((await again).kind, 'done');
});

test('background tasks run once for each key, and leave half of the queue to requests', () => {
  const { patterns, task, turn } = setUp();
  for (let i = 0; i < 600; i++) patterns.runInBackground(task(`group-${i >> 1}`, 10), 'alice', `group-${i >> 1}`);
  void patterns.run(task('request', 1), { owner: 'alice' });
  const steps = Array.from({ length: 1_000 }, turn).flat();
  assert.equal(steps.length, 128 * 10 + 1);
  assert.ok(steps.includes('request'));
});

test('a task that throws fails alone', async () => {
  const { patterns, task } = setUp();
  await assert.rejects(patterns.run({ next: () => assert.fail('too large') }, { owner: 'alice' }), /too large/);
  assert.equal((await patterns.run(task('alice', 1), { owner: 'alice' })).kind, 'done');
});
