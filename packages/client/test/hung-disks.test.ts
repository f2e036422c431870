/** Tests how a hung disk is told from a busy one, on virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Timers } from '@jackdaw/base';
import { findHungDisk } from '../src/health/hung-disks.ts';

function examine(stalledMsAt: (nowMs: number) => number): ReturnType<typeof findHungDisk> {
  let nowMs = 0;
  const setTimer = (delayMs: number, callback: () => void): void => {
    nowMs += delayMs;
    queueMicrotask(callback);
  };
  const clock = { monotonicMs: () => nowMs, wallMs: () => 1_000 + nowMs };
  const probe = () => Promise.resolve({ stalledDirectory: '/data', stalledMs: stalledMsAt(nowMs) });
  return findHungDisk(2, probe, { clock, scheduler: { setTimer } as unknown as Timers });
}

test('a disk that has only just stopped is found to hang', async () => {
  const found = await examine((nowMs) => nowMs + 1);
  assert.deepEqual([found?.detail, found?.sinceMs], ['the disk of /data hangs', 999]);
});

test('a disk that is always busy with slow fsyncs does not hang', async () => {
  for (const fsyncMs of [5, 300, 1_900]) assert.equal(await examine((nowMs) => 1 + (nowMs % fsyncMs)), null);
});
