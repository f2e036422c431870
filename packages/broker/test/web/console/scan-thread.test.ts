/**
 * Tests the console's scan thread: concurrent searches, errors, timeouts and shutdown.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { Timers } from '@jackdaw/base';
import { nodeCodecs } from '@jackdaw/codecs';
import type { ScanRequest } from '@jackdaw/console';
import { codecGzip, codecZstd, encodeBatch, type Codecs } from '@jackdaw/protocol';
import { ScanThread } from '../../../src/web/console/scan-thread.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';

const records = Array.from({ length: 1_000 }, (_, i) => ({ key: null, value: Buffer.from(`record ${i}`), timestamp: i }));
const batch = encodeBatch({ codec: codecGzip, records }, nodeCodecs);

function request(contains: string, bytes: Uint8Array = batch): ScanRequest {
  const part = { partition: 0, from: 0, to: 1_000, offset: 0, bytes, aborted: null };
  return {
    topic: 't',
    parts: [part],
    terms: { contains },
    isBackward: false,
    form: 'message',
    limit: 10,
    maxText: 1e6,
  };
}

function threadWith(context: TestContext, timers: Timers): ScanThread {
  const thread = new ScanThread({ clock: systemPlatform.clock, timers });
  context.after(() => thread.close());
  return thread;
}

async function offsetsFor(thread: ScanThread, contains: string): Promise<number[] | undefined> {
  return (await thread.scan(request(contains), 'anna'))[0]?.found.map(({ offset }) => offset);
}

test('concurrent searches each get their own results', async (context) => {
  const thread = threadWith(context, systemPlatform.scheduler);
  const searches = Array.from({ length: 20 }, (_, i) => offsetsFor(thread, `RECORD 9${i + 10}`));
  assert.deepEqual(
    await Promise.all(searches),
    Array.from({ length: 20 }, (_, i) => [910 + i]),
  );
  assert.equal(batch.length > 0, true, 'the bytes are still those of the caller');
});

test('a search succeeds after a very large zstd batch has left the cache', async (context) => {
  const thread = threadWith(context, systemPlatform.scheduler);
  // Every version of Node decodes several frames in WebAssembly.
  const twoFrames: Codecs = {
    ...nodeCodecs,
    compress: (codec, bytes) =>
      Buffer.concat([bytes.subarray(0, 1), bytes.subarray(1)].map((part) => nodeCodecs.compress(codec, part))),
  };
  const value = Buffer.alloc(65 * 1024 * 1024, 'x');
  const huge = encodeBatch({ codec: codecZstd, records: [{ key: null, value, timestamp: 0 }] }, twoFrames);
  assert.equal((await thread.scan(request('', huge), 'anna'))[0]?.found.length, 1);
  assert.deepEqual(await offsetsFor(thread, 'record 777'), [777]);
});

test('a corrupt batch fails only the search that reads it', async (context) => {
  const thread = threadWith(context, systemPlatform.scheduler);
  const damaged = batch.slice();
  damaged[damaged.length - 9] = (damaged[damaged.length - 9] as number) ^ 1;
  const [rejected, responded] = await Promise.allSettled([
    thread.scan(request('7', damaged), 'anna'),
    offsetsFor(thread, 'record 77'),
  ]);
  assert.match(rejected.status === 'rejected' ? String(rejected.reason) : '', /t-0: a batch at offset 0 fails its checksum/);
  assert.deepEqual(responded.status === 'fulfilled' && responded.value, [77, 770, 771, 772, 773, 774, 775, 776, 777, 778]);
});

test('a scan that times out is aborted, and the next search gets a new thread', async (context) => {
  const due: (() => void)[] = [];
  const timers: Timers = {
    setTimer: (delayMs, callback) => {
      // Capture the first timeout so that the test can fire it. Other timers run in real time.
      if (delayMs !== 10_000 || due.length > 0) return systemPlatform.scheduler.setTimer(delayMs, callback);
      due.push(callback);
      return { cancel: () => undefined };
    },
  };
  const thread = threadWith(context, timers);
  const late = thread.scan(request('1'), 'anna');
  const next = offsetsFor(thread, 'record 500');
  due[0]?.();
  await assert.rejects(late, /scanning a batch of t timed out after 10000 ms/);
  assert.deepEqual(await next, [500]);
});

test('a light user does not wait for the throttle delay that a heavy user caused', async (context) => {
  let nowMs = 0;
  // No timer fires, so a throttled task never runs.
  const timers: Timers = { setTimer: () => ({ cancel: () => undefined }) };
  const thread = new ScanThread({ clock: { monotonicMs: () => nowMs, wallMs: () => 0 }, timers });
  const keepAlive = setInterval(() => undefined, 1_000);
  context.after(() => clearInterval(keepAlive));
  context.after(() => thread.close());
  const heavy = thread.scan(request('1'), 'anna');
  nowMs += 1_000;
  await heavy;
  const resting = assert.rejects(thread.scan(request('2'), 'anna'), /the broker is stopping/);
  assert.equal((await thread.scan(request('record 500'), 'ben'))[0]?.found.length, 1);
  thread.close();
  await resting;
});

test('closing the thread rejects searches in progress', async (context) => {
  const thread = threadWith(context, systemPlatform.scheduler);
  const searches = [thread.scan(request('1'), 'anna'), thread.scan(request('2'), 'anna')];
  thread.close();
  for (const search of searches) await assert.rejects(search, /the broker is stopping/);
});

test('a scan starts only once there is memory for batches', async (context) => {
  const memory = Promise.withResolvers<undefined>();
  const batchMemory = { whenAvailable: () => memory.promise, exclude: () => undefined };
  const thread = new ScanThread({ clock: systemPlatform.clock, timers: systemPlatform.scheduler, batchMemory });
  context.after(() => thread.close());
  // The thread gets a copy of the bytes, so it sees a later change only if the scan has not started.
  const bytes = new Uint8Array(batch.length);
  const scanning = thread.scan(request('record 500', bytes), 'anna');
  bytes.set(batch);
  memory.resolve(undefined);
  assert.equal((await scanning)[0]?.found[0]?.offset, 500);
});
