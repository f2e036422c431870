/** Tests how work on large batches waits for memory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, type Timers } from '@jackdaw/base';
import { BatchMemory } from '../../../src/runtime/platform/batch-memory.ts';

/** Creates a limit of 1,000 bytes. Timers fire at once, and advance the clock. */
function newMemory(liveBytes: number, garbageBytes = 0) {
  const clock = new ManualClock(0);
  const state = { liveBytes, garbageBytes, collections: 0, freedAtMs: Infinity };
  const timers: Timers = {
    setTimer(delayMs, callback) {
      clock.advance(delayMs);
      if (clock.monotonicMs() >= state.freedAtMs) state.liveBytes = 0;
      queueMicrotask(callback);
      return { cancel: () => undefined };
    },
  };
  const collectGarbage = (): void => {
    state.garbageBytes = 0;
    state.collections++;
    clock.advance(50);
  };
  const usedBytes = (): number => state.liveBytes + state.garbageBytes;
  return { clock, state, memory: new BatchMemory({ clock, timers, limitBytes: 1_000, usedBytes, collectGarbage }) };
}

test('a batch gets its buffer at once if it fits, or if little else is in memory', async () => {
  const { clock, memory } = newMemory(400);
  assert.deepEqual([(await memory.allocate(300)).length, (await memory.allocate(5_000)).length], [300, 5_000]);
  assert.equal(clock.monotonicMs(), 0);
});

test('garbage is collected to make room', async () => {
  const { clock, state, memory } = newMemory(100, 2_000);
  await memory.whenAvailable();
  assert.deepEqual([state.collections, clock.monotonicMs()], [1, 50]);
});

test('a batch waits until other buffers are freed', async () => {
  const { clock, state, memory } = newMemory(900);
  state.freedAtMs = 210;
  await memory.allocate(300);
  assert.equal(clock.monotonicMs(), 210);
});

test('if nothing is freed, one waiter proceeds per second, and collections take a part of that time', async () => {
  const { clock, state, memory } = newMemory(1_100);
  await Promise.all([memory.allocate(300), memory.whenAvailable(), memory.allocate(300)]);
  assert.equal(Math.floor(clock.monotonicMs() / 1_000), 3);
  assert.ok(state.collections <= 13, `${state.collections} collections`);
});

test('far above the limit, a waiter proceeds only after five seconds, but lasting state does not count', async () => {
  const { clock, memory } = newMemory(2_000);
  await memory.whenAvailable();
  const waitedMs = clock.monotonicMs();
  assert.equal(Math.floor(waitedMs / 1_000), 5);
  memory.exclude(() => 1_500);
  await memory.allocate(300);
  assert.equal(clock.monotonicMs(), waitedMs);
});
