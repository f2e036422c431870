/** Tests that time-sliced tasks are scheduled fairly and never run two slices in one event-loop turn. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, type Scheduler } from '../src/clock.ts';
import { Slices } from '../src/slices.ts';

/** A manual event loop. Each turn runs the callbacks that were deferred before it started. */
function manualLoop() {
  const clock = new ManualClock();
  let deferred: (() => void)[] = [];
  const scheduler: Scheduler = {
    setTimer: () => ({ cancel: () => undefined }),
    defer: (callback) => void deferred.push(callback),
  };
  const turn = async (): Promise<boolean> => {
    const callbacks = deferred;
    deferred = [];
    for (const callback of callbacks) callback();
    // Let promise continuations run before the next turn.
    await new Promise<void>((resolve) => setImmediate(resolve));
    return callbacks.length > 0;
  };
  return { clock, scheduler, turn };
}

test('two long jobs take turns, with one slice of 8 ms in each turn of the event loop', async () => {
  const loop = manualLoop();
  const steps: string[] = [];
  const work = async (name: string): Promise<void> => {
    const slices = new Slices(name, loop);
    for (let step = 0; step < 12; step++) {
      if (slices.isOver) await new Promise<void>(slices.next);
      loop.clock.advance(2);
      steps.push(name);
    }
  };
  const turns: string[] = [];
  const both = Promise.all([work('a'), work('b')]);
  do turns.push(steps.splice(0).join(''));
  while (await loop.turn());
  await both;
  assert.deepEqual(turns, ['aaaa', 'aaaa', 'bbbb', 'aaaa', 'bbbb', 'bbbb']);
});

test('a periodic job takes 2 ms of each turn', async () => {
  const loop = manualLoop();
  let steps = 0;
  const work = async (): Promise<void> => {
    const slices = new Slices('checkpoint', loop, { isPeriodic: true });
    for (let step = 0; step < 7; step++) {
      if (slices.isOver) await new Promise<void>(slices.next);
      loop.clock.advance(1);
      steps++;
    }
  };
  const totals: number[] = [];
  const done = work();
  do totals.push(steps);
  while (await loop.turn());
  await done;
  assert.deepEqual([...new Set(totals)], [2, 4, 6, 7]);
});

test('tasks are served round-robin, and urgent tasks get every second turn', async () => {
  const loop = manualLoop();
  const started: string[] = [];
  const enqueue = (name: string, times: number, isUrgent = false): void => {
    const slices = new Slices(name, loop, { isUrgent });
    for (let i = 0; i < times; i++) slices.next(() => started.push(name));
  };
  enqueue('directories', 3);
  enqueue('list', 2);
  enqueue('metadata', 4, true);
  while (await loop.turn());
  assert.deepEqual(started, [
    'metadata',
    'directories',
    'metadata',
    'list',
    'metadata',
    'directories',
    'metadata',
    'list',
    'directories',
  ]);
});

test('a chain of tasks yields after each long step', async () => {
  const loop = manualLoop();
  let steps = 0;
  const chain = async (): Promise<void> => {
    for (let i = 0; i < 10; i++) {
      const slices = new Slices('part', loop);
      if (slices.isOver) await new Promise<void>(slices.next);
      loop.clock.advance(100);
      steps++;
    }
  };
  const done = chain();
  const stepsPerTurn: number[] = [];
  do {
    stepsPerTurn.push(steps);
    steps = 0;
  } while (await loop.turn());
  await done;
  assert.ok(Math.max(...stepsPerTurn) <= 2, String(stepsPerTurn));
});
