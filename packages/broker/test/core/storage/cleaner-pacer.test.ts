/** Tests the length of the cleaner's slices, and the pauses between them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { CleanerPacer } from '../../../src/core/storage/cleaner-pacer.ts';

interface Setup {
  readonly pendingBytes?: number;
  readonly behindSinceMs?: number | null;
  readonly maxBytesPerSecond?: number;
}

function pacerWith({ pendingBytes = 0, behindSinceMs = null, maxBytesPerSecond = Infinity }: Setup = {}) {
  const usage = { busyMs: 0, cpuMs: 0 };
  let pausedMs = 0;
  const setTimer = (delayMs: number, callback: () => void) => {
    pausedMs += delayMs;
    queueMicrotask(callback);
    return { cancel: () => undefined };
  };
  const config = { view: { number: () => maxBytesPerSecond } };
  const broker = { config, timers: { setTimer }, clock: new ManualClock(), scheduler: { defer: setImmediate } };
  const pacer = new CleanerPacer(broker as never, { pendingBytes, behindSinceMs }, () => ({ ...usage }));
  /** Runs a slice after `otherMs` of requests. By default, it takes as long as it may, and has a CPU all the time. */
  return async (slice: { otherMs?: number; busyMs?: number; cpuMs?: number; bytes?: number }) => {
    usage.busyMs += slice.otherMs ?? 0;
    usage.cpuMs += slice.otherMs ?? 0;
    const sliceMs = pacer.beginSlice();
    const { busyMs = sliceMs, cpuMs = busyMs, bytes = 1_000 } = slice;
    usage.busyMs += busyMs;
    usage.cpuMs += cpuMs;
    pausedMs = 0;
    await pacer.throttle(bytes, () => true, busyMs);
    return { sliceMs, pausedMs };
  };
}

test('on an idle broker, slices take a millisecond and follow each other without a pause', async () => {
  const runSlice = pacerWith({ pendingBytes: 2 ** 40 });
  for (let slice = 0; slice < 100; slice++) assert.deepEqual(await runSlice({}), { sliceMs: 1, pausedMs: 0 });
});

test("on a busy broker, the cleaner's share of each turn grows with its backlog", async () => {
  const setups: Setup[] = [{}, { pendingBytes: 128 << 20 }, { pendingBytes: 2 ** 40 }, { behindSinceMs: 0 }];
  const lengths: number[] = [];
  for (const setup of setups) {
    const runSlice = pacerWith(setup);
    await runSlice({ otherMs: 8 });
    lengths.push((await runSlice({ otherMs: 8 })).sliceMs);
  }
  assert.deepEqual(lengths, [2, 3, 4, 8]);
});

test('unused time carries over to the next slice, up to a limit', async () => {
  const runSlice = pacerWith();
  await runSlice({ otherMs: 20, busyMs: 1 });
  assert.equal((await runSlice({})).sliceMs, 4);
  assert.equal((await runSlice({ otherMs: 10_000 })).sliceMs, 15);
});

test('compaction pauses after a slow step, even without a limit on its read rate', async () => {
  const runSlice = pacerWith();
  assert.equal((await runSlice({ busyMs: 20 })).pausedMs, 0);
  assert.equal((await runSlice({ busyMs: 270 })).pausedMs, 1_000);
});

test('compaction does not pause for the time that it waited for a CPU, or for the work of requests', async () => {
  assert.equal((await pacerWith()({ otherMs: 500, busyMs: 270, cpuMs: 5 })).pausedMs, 0);
});

test('log.cleaner.io.max.bytes.per.second applies even to a cleaner that is behind', async () => {
  const runSlice = pacerWith({ maxBytesPerSecond: 1_000_000, behindSinceMs: 0 });
  assert.equal((await runSlice({ bytes: 2_000_000 })).pausedMs, 2_000);
});
