/** Tests the pauses between the steps of a compaction. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pacer } from '../../../src/core/storage/log-cleaner.ts';

test('compaction pauses after a slow step, even without a limit on its read rate', async () => {
  let pausedMs = 0;
  const setTimer = (delayMs: number, callback: () => void) => {
    pausedMs += delayMs;
    queueMicrotask(callback);
    return { cancel: () => undefined };
  };
  const throttle = pacer({ config: { view: { number: () => Infinity } }, timers: { setTimer } } as never);
  await throttle(1_000, () => true, 20);
  assert.equal(pausedMs, 0);
  await throttle(1_000, () => true, 270);
  assert.equal(pausedMs, 1_000);
});
