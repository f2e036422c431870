/** Tests timers whose delay exceeds what one JavaScript timer allows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maxTimerMs, setLongTimer, type Timers } from '../src/clock.ts';

test('a long timer fires after its whole delay, and can be cancelled in any step', (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const timers: Timers = {
    setTimer(delayMs, callback) {
      if (delayMs > maxTimerMs) return setLongTimer(timers, delayMs, callback);
      const timer = setTimeout(callback, delayMs);
      return { cancel: () => clearTimeout(timer) };
    },
  };
  const fired: string[] = [];
  timers.setTimer(2 * maxTimerMs + 5, () => fired.push('kept'));
  const cancelled = timers.setTimer(2 * maxTimerMs + 5, () => fired.push('cancelled'));
  context.mock.timers.tick(maxTimerMs);
  context.mock.timers.tick(maxTimerMs);
  cancelled.cancel();
  context.mock.timers.tick(4);
  assert.equal(fired.length, 0);
  context.mock.timers.tick(1);
  assert.deepEqual(fired, ['kept']);
});
