/** Tests the timer wheel's accuracy and how often it wakes the process. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, type Timer } from '@jackdaw/base';
import { TimerWheel } from '../../../src/runtime/time/timer-wheel.ts';
import { ManualTimers } from './manual-timers.ts';

function wheelOnTimers(): { wheel: TimerWheel; timers: ManualTimers } {
  const timers = new ManualTimers();
  return { wheel: new TimerWheel(timers.clock, timers), timers };
}

test('each uncancelled timer fires once, never early and at most one slot late', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const prng = new Prng(seed);
    const { wheel, timers } = wheelOnTimers();
    const open = new Set<Timer>();
    const pick = <T>(items: readonly T[]): T => items[prng.below(items.length)] as T;
    const set = (): void => {
      const delayMs = pick([0, 1, 19, 20, 500, 10_240, 30_000]) + prng.below(4);
      const dueMs = timers.clock.monotonicMs() + delayMs;
      const timer = wheel.setTimer(delayMs, () => {
        const lateMs = timers.clock.monotonicMs() - dueMs;
        assert.ok(lateMs >= 0 && lateMs <= 21, `seed ${seed}: ${lateMs} ms late`);
        assert.ok(open.delete(timer));
        if (prng.chance(0.3)) set();
      });
      open.add(timer);
    };
    for (let step = 0; step < 300; step++) {
      set();
      const timer = pick([...open]);
      if (prng.chance(0.5) && open.delete(timer)) timer.cancel();
      timers.pass(pick([0, 3, 50, 2_000, 12_000]));
    }
    timers.pass(1_000_000);
    assert.deepEqual([open.size, wheel.size, timers.open], [0, 0, 0]);
  }
});

test('a fetch that waits for half a second wakes the process once', () => {
  const { wheel, timers } = wheelOnTimers();
  let calls = 0;
  wheel.setTimer(500, () => calls++);
  timers.pass(60_000);
  assert.deepEqual([calls, timers.fired], [1, 1]);
});

test('after a stall of several rotations, exactly the due timers fire', () => {
  const { wheel, timers } = wheelOnTimers();
  const called: number[] = [];
  for (const delayMs of [100, 9_000, 25_000, 50_000]) wheel.setTimer(delayMs, () => called.push(delayMs));
  timers.clock.advance(40_000);
  timers.pass(0);
  assert.deepEqual(new Set(called), new Set([100, 9_000, 25_000]));
  timers.pass(10_021);
  assert.equal(called.length, 4);
});
