/** Counts the event-loop turns that the work on many partition directories takes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ManualClock } from '@jackdaw/base';
import { lightWorkPerSlice, ReplicaLogs, type ReplicaLogsOptions } from '../../../src/core/replica/replica-logs.ts';

/** Returns the most tasks that ran in one turn, after checking that all ran in order. */
async function mostInOneTurn(isLight: boolean): Promise<number> {
  const clock = new ManualClock();
  const loop: unknown = { clock, scheduler: { defer: setImmediate } };
  const logs = new ReplicaLogs(loop as ReplicaLogsOptions, () => undefined);
  clock.advance(1_000);
  const all = Array.from({ length: 4 * lightWorkPerSlice }, (_, partition) => partition);
  const done: number[] = [];
  for (const partition of all) logs.enqueue(`t-${partition}`, () => Promise.resolve(void done.push(partition)), { isLight });
  let most = 0;
  for (let before = 0; before < all.length; before = done.length) {
    await nextTurn();
    most = Math.max(most, done.length - before);
  }
  assert.deepEqual(done, all);
  return most;
}

test('logs that are already open share their turns, and others get one each', async () => {
  assert.deepEqual([await mostInOneTurn(true), await mostInOneTurn(false)], [lightWorkPerSlice, 1]);
});
