/** Tests how the scheduler divides event-loop turns among lanes and users. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../src/clock.ts';
import { Slices } from '../src/slices.ts';
import { TurnScheduler, type LaneName } from '../src/turn-scheduler.ts';

function setUp() {
  const clock = new ManualClock(1_000);
  const deferred: (() => void)[] = [];
  const timers: { delayMs: number; fire: () => void }[] = [];
  const setTimer = (delayMs: number, fire: () => void) => {
    timers.push({ delayMs, fire });
    return { cancel: () => undefined };
  };
  const loop = { clock, scheduler: { defer: (callback: () => void) => void deferred.push(callback), setTimer } };
  const turns = TurnScheduler.of(loop);
  const ran: string[] = [];
  const work = (name: string, durationMs: number) => (): void => {
    ran.push(name);
    clock.advance(durationMs);
  };
  /** Starts requests as a connection does. */
  const request = (owner: string, count: number, durationMs: number): void => {
    const begin = (): void => {
      const startMs = clock.monotonicMs();
      work(owner, durationMs)();
      turns.charge(owner, startMs);
    };
    for (let i = 0; i < count; i++) if (turns.mayBegin(owner, begin)) begin();
  };
  /** Queues work that takes its time in a promise callback. */
  const enqueue = (lane: LaneName, owner: string, count: number, durationMs: number): void => {
    for (let i = 0; i < count; i++) {
      void new Promise<void>((run) => turns.enqueue(lane, { owner, run })).then(work(owner, durationMs));
    }
  };
  /** Runs one turn, and returns the work since the previous one. */
  const turn = async (): Promise<string> => {
    for (const callback of deferred.splice(0)) {
      callback();
      await new Promise<void>((resolve) => setImmediate(resolve));
    }
    return ran.splice(0).join('');
  };
  const allTurns = async (): Promise<string[]> => {
    const results: string[] = [];
    while (deferred.length > 0) results.push(await turn());
    return results;
  };
  return { loop, turns, deferred, timers, work, request, enqueue, turn, allTurns };
}

test('requests get 8 ms of each turn, and users take turns however many requests they have', async () => {
  const { request, allTurns } = setUp();
  request('a', 9, 2);
  request('b', 1, 2);
  assert.deepEqual(await allTurns(), ['abaa', 'aaaa', 'aa']);
});

test('a steady stream of small requests costs one deferred callback every 8 ms', async () => {
  const { request, deferred, turn } = setUp();
  let callbacks = 0;
  for (let i = 0; i < 800; i++) {
    request('a', 1, 1 / 8);
    callbacks += deferred.length;
    if (deferred.length > 0) await turn();
  }
  assert.equal(callbacks, 13);
});

test('the lanes share one deadline, and a lane that starts late still gets half a turn', async () => {
  const { loop, work, request, enqueue, turn } = setUp();
  request('r', 5, 2);
  enqueue('step', 's', 5, 2);
  const slices = new Slices('task', loop);
  const runSlice = (): void => {
    while (!slices.isOver) work('t', 2)();
    slices.next(runSlice);
  };
  slices.next(runSlice);
  assert.deepEqual([await turn(), await turn(), await turn()], ['rrrrsstt', 'rssstt', 'tttt']);
});

test('only one long request starts per turn, after the small ones', async () => {
  const { turns, work, request, allTurns } = setUp();
  for (let i = 0; i < 2; i++) assert.equal(turns.mayBegin('a', work('L', 0), true), false);
  request('b', 2, 0);
  assert.deepEqual(await allTurns(), ['bbL', 'L']);
});

test("priorities order one user's steps, and do not affect other users", async () => {
  const { turns, work, allTurns } = setUp();
  for (const [index, priority] of [0, 1, 2, 1].entries())
    turns.enqueue('step', { owner: 'a', priority, run: work(`${index}`, 0) });
  turns.enqueue('step', { owner: 'b', run: work('b', 0) });
  assert.deepEqual(await allTurns(), ['2b130']);
});

for (const lane of ['request', 'step', 'slice'] as const) {
  test(`a long ${lane} pauses only its user, for half as long and at most 500 ms`, async () => {
    const { timers, request, enqueue, allTurns } = setUp();
    const add = lane === 'request' ? request : enqueue.bind(null, lane);
    add('a', 1, 300);
    add('a', 1, 5_000);
    add('b', 2, lane === 'step' ? 8 : 100);
    assert.equal((await allTurns()).join(''), 'abb');
    timers[0]?.fire();
    assert.equal((await allTurns()).join(''), 'a');
    assert.deepEqual(
      timers.map(({ delayMs }) => delayMs),
      [150, 500],
    );
  });
}

test("urgent work and the broker's own tasks are never paused", async () => {
  const { turns, work, enqueue, allTurns } = setUp();
  const task = {};
  enqueue('urgent', 'u', 2, 300);
  for (let i = 0; i < 2; i++) turns.enqueue('slice', { owner: task, run: work('t', 300) });
  assert.deepEqual(await allTurns(), ['u', 't', 'u', 't']);
});

test('the turn after an accepted connection is short', async () => {
  const { turns, enqueue, allTurns } = setUp();
  enqueue('step', 'a', 9, 1);
  turns.onAccepted();
  assert.deepEqual(await allTurns(), ['a', 'aaaaaaaa']);
});

test('a burst of connections gets as much time as the steps have overrun, and neither starves', async () => {
  const { loop, turns, enqueue, turn } = setUp();
  enqueue('step', 'a', 3, 4);
  const ran: string[] = [];
  for (let i = 0; i < 9; i++) {
    turns.onAccepted();
    ran.push(await turn());
    loop.clock.advance(1);
  }
  assert.deepEqual(ran, ['a', '', '', 'a', '', '', 'a', '', '']);
});

test('steps resume as soon as no client is connecting', async () => {
  const { turns, enqueue, turn } = setUp();
  enqueue('step', 'a', 2, 7);
  turns.onAccepted();
  assert.equal(await turn(), 'a');
  turns.onAccepted();
  assert.deepEqual([await turn(), await turn()], ['', 'a']);
});

test("a step that is longer than a turn pauses its user, so that another user's queue of short steps drains", async () => {
  const { enqueue, allTurns } = setUp();
  enqueue('step', 'a', 3, 20);
  enqueue('step', 'b', 6, 1);
  assert.equal((await allTurns()).join(''), 'abbbbbb');
});

test('work that throws does not stop the scheduler', async () => {
  const { turns, request, turn } = setUp();
  turns.mayBegin('a', () => assert.fail('this one fails'));
  request('b', 1, 0);
  await assert.rejects(turn(), /this one fails/);
  assert.equal(await turn(), 'b');
});
