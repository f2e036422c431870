/** Tests the delay that follows a long task. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Timers } from '@jackdaw/base';
import { PacedQueue } from '../../src/time/paced-queue.ts';

test('a long task delays the next one by half its duration, up to a second, and a short one does not', async () => {
  let nowMs = 0;
  const timers: Timers = {
    setTimer: (delayMs, callback) => {
      nowMs += delayMs;
      queueMicrotask(callback);
      return { cancel: () => undefined };
    },
  };
  const queue = new PacedQueue({ monotonicMs: () => nowMs, wallMs: () => nowMs }, timers);
  const run = (durationMs: number): Promise<number> =>
    queue.run('ann', () => {
      const startMs = nowMs;
      nowMs += durationMs;
      return Promise.resolve(startMs);
    });
  assert.deepEqual(await Promise.all([50, 400, 5_000, 0].map(run)), [0, 50, 650, 6_650]);
});
