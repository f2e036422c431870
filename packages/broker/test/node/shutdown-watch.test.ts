/** Tests how a shutdown distinguishes a hung disk from a slow one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ShutdownWatch } from '../../src/node/shutdown-watch.ts';
import { DiskQueue } from '../../src/runtime/platform/disk-queue.ts';
import { ManualTimers } from '../runtime/time/manual-timers.ts';

test('a shutdown gives up on a hung disk, but waits for a slow one for as long as it makes progress', async () => {
  const timers = new ManualTimers();
  const [hung, slow] = [new DiskQueue(timers.clock, 1), new DiskQueue(timers.clock, 1)];
  const queueOf = (directory: string): DiskQueue => (directory === '/hung' ? hung : slow);
  const events: string[] = [];
  const watch = new ShutdownWatch({
    disks: {
      directories: ['/hung', '/slow'],
      stalledMs: (path) => queueOf(path).stalledMs,
      idleMs: (path) => queueOf(path).idleMs,
    },
    timers,
    timeoutMs: 20_000,
    onHung: (directory) => events.push(directory),
  });
  const slowSync = (): Promise<void> => slow.run(() => new Promise((resolve) => timers.setTimer(15_000, resolve)));
  void Promise.all(Array.from({ length: 10 }, slowSync)).then(() => events.push('slow disk done'));
  void watch.untilStuck(hung.run(() => new Promise(() => undefined))).then(() => events.push('given up'));
  for (let seconds = 0; seconds < 155; seconds++) {
    timers.pass(1_000);
    await nextTurn();
  }
  assert.deepEqual(events, ['/hung', 'slow disk done', 'given up']);
  assert.equal(timers.open, 0);
});
