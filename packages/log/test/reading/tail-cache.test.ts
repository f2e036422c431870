/** Tests the tail cache's memory accounting and eviction order. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { ManualClock } from '@jackdaw/base';
import { TailCache, TailCacheBudget, type TailEntry } from '../../src/reading/tail-cache.ts';

const kib = 1024;

function entry(baseOffset: number, bytes: Uint8Array): { baseOffset: number; nextOffset: number; bytes: Uint8Array } {
  return { baseOffset, nextOffset: baseOffset + 1, bytes };
}

test('batches from one request are not copied, and their buffer counts once until the last is evicted', () => {
  const budget = new TailCacheBudget({ maxTotalBytes: 64 * kib, maxBytesPerLog: kib }, new ManualClock());
  const [one, other] = [new TailCache(budget), new TailCache(budget)];
  const request = new Uint8Array(4 * kib);
  const views = [0, 1, 2].map((i) => request.subarray(i * kib, (i + 1) * kib));
  one.append(entry(0, views[0] as Uint8Array));
  other.append(entry(0, views[1] as Uint8Array));
  assert.equal(budget.totalBytes, 4 * kib);
  assert.equal(one.at(one.indexOf(0))?.bytes, views[0]);
  one.append(entry(1, views[2] as Uint8Array));
  assert.deepEqual([one.indexOf(0), budget.totalBytes], [-1, 4 * kib]);
  one.clear();
  assert.equal(budget.totalBytes, 4 * kib);
  other.clear();
  assert.equal(budget.totalBytes, 0);
});

test('a small batch is copied out of a buffer that is large relative to the cache', () => {
  const budget = new TailCacheBudget({ maxTotalBytes: 64 * kib, maxBytesPerLog: 64 * kib }, new ManualClock());
  const cache = new TailCache(budget);
  const request = new Uint8Array(5 * kib).fill(7);
  cache.append(entry(0, request.subarray(0, 100)));
  assert.equal(budget.totalBytes, 100);
  assert.deepEqual(cache.at(0)?.bytes, new Uint8Array(100).fill(7));
  cache.append(entry(1, request.subarray(0, 3 * kib)));
  assert.equal(budget.totalBytes, 100 + 5 * kib);
});

test('above the shared limit, the oldest entry of any log is evicted first', () => {
  const budget = new TailCacheBudget({ maxTotalBytes: 4 * kib, maxBytesPerLog: 4 * kib }, new ManualClock());
  const [one, other] = [new TailCache(budget), new TailCache(budget)];
  one.append(entry(0, new Uint8Array(2 * kib)));
  other.append(entry(0, new Uint8Array(2 * kib)));
  other.append(entry(1, new Uint8Array(kib)));
  assert.deepEqual([one.indexOf(0), other.indexOf(0), budget.totalBytes], [-1, 0, 3 * kib]);
});

test('the objects of tiny batches, such as transaction markers, count toward the shared limit', () => {
  const budget = new TailCacheBudget({ maxTotalBytes: 64 * kib, maxBytesPerLog: 64 * kib }, new ManualClock());
  const cache = new TailCache(budget);
  for (let offset = 0; offset < 500; offset++) cache.append(entry(offset, new Uint8Array(78)));
  assert.equal(cache.sizeBytes, 128 * 78);
  assert.equal(cache.indexOf(371), -1);
  assert.equal(cache.at(cache.indexOf(372))?.baseOffset, 372);
});

test('a truncation evicts the entries above it', () => {
  const budget = new TailCacheBudget({ maxTotalBytes: 4 * kib, maxBytesPerLog: 4 * kib }, new ManualClock());
  const cache = new TailCache(budget);
  cache.append(entry(0, new Uint8Array(kib)));
  cache.append(entry(1, new Uint8Array(kib)));
  cache.truncateTo(1);
  assert.deepEqual([cache.indexOf(0), cache.indexOf(1), budget.totalBytes, cache.sizeBytes], [0, -1, kib, kib]);
});

test('F11: evicted buffers can be garbage collected even if an idle log keeps its old node', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const budget = new TailCacheBudget({ maxTotalBytes: 1024 * kib, maxBytesPerLog: 1024 * kib }, new ManualClock());
  const [quiet, busy] = [new TailCache(budget), new TailCache(budget)];
  quiet.append(entry(0, new Uint8Array(kib)));
  collect();
  const before = process.memoryUsage().arrayBuffers;
  for (let i = 0; i < 640; i++) busy.append(entry(i, new Uint8Array(64 * kib)));
  const held = (): number => (collect(), (process.memoryUsage().arrayBuffers - before) / kib);
  let heldKib = held();
  // Buffers are swept in another thread.
  for (let tries = 0; tries < 100 && heldKib >= 2048; tries++) {
    await new Promise((resolve) => setImmediate(resolve));
    heldKib = held();
  }
  assert.ok(heldKib < 2048, `${heldKib} KiB are held, and the limit is 1024 KiB`);
  assert.equal(quiet.indexOf(0), -1);
});

/** Appends 1 KiB to each cache in turn, 10 ms apart, and returns the buffers in which entries were seen 100 ms later. */
function appendSteadily(caches: readonly TailCache[], clock: ManualClock, rounds: number): Set<ArrayBufferLike> {
  const buffers = new Set<ArrayBufferLike>();
  for (let offset = 0; offset < rounds; offset++) {
    for (const cache of caches) {
      cache.append(entry(offset, new Uint8Array(kib)));
      const index = cache.indexOf(offset - 10);
      if (index >= 0) buffers.add((cache.at(index) as TailEntry).bytes.buffer);
    }
    clock.advance(10);
  }
  return buffers;
}

test('a cache with little traffic allocates no block', () => {
  const clock = new ManualClock();
  let heldBytes = 0;
  const onHeld = (bytes: number): number => (heldBytes = bytes);
  const budget = new TailCacheBudget({ maxTotalBytes: 1024 * kib, maxBytesPerLog: 1024 * kib, onHeld }, clock);
  appendSteadily([new TailCache(budget)], clock, 250);
  assert.deepEqual([budget.blocks.usedBytes, heldBytes], [0, 250 * kib]);
});

for (const [logCount, maxBlocks] of [
  [1, 2],
  [16, 18],
] as const) {
  test(`steady traffic to ${logCount} log(s) keeps its older entries in ${maxBlocks} reused blocks at most`, () => {
    const clock = new ManualClock();
    let peakBytes = 0;
    const onHeld = (bytes: number): number => (peakBytes = Math.max(peakBytes, bytes));
    const budget = new TailCacheBudget({ maxTotalBytes: 512 * kib, maxBytesPerLog: 32 * kib, onHeld }, clock);
    const caches = Array.from({ length: logCount }, () => new TailCache(budget));
    const buffers = [...appendSteadily(caches, clock, 2_000)];
    const blocks = buffers.filter(({ byteLength }) => byteLength === 32 * kib);
    assert.ok(blocks.length > 0 && blocks.length <= maxBlocks, `${blocks.length} blocks`);
    assert.ok(buffers.length - blocks.length <= 128, 'only the first quarter of the limit grows old in its own buffers');
    assert.ok(peakBytes <= (512 + 2 * 32) * kib, `${peakBytes} bytes were held`);
    for (const cache of caches) cache.clear();
    assert.deepEqual([budget.totalBytes, budget.blocks.spareBytes], [0, 0]);
  });
}

test('a busy log does not evict the tail of a quiet one', () => {
  const clock = new ManualClock();
  const budget = new TailCacheBudget({ maxTotalBytes: 512 * kib, maxBytesPerLog: 32 * kib }, clock);
  const [quiet, busy] = [new TailCache(budget), new TailCache(budget)];
  quiet.append(entry(0, new Uint8Array(100).fill(7)));
  appendSteadily([busy], clock, 2_000);
  assert.deepEqual([...(quiet.at(quiet.indexOf(0))?.bytes ?? [])], [...new Uint8Array(100).fill(7)]);
});

test('a reader that reads the same entries again and again causes a bounded amount of copying', () => {
  const clock = new ManualClock();
  const budget = new TailCacheBudget({ maxTotalBytes: 512 * kib, maxBytesPerLog: 32 * kib }, clock);
  const cache = new TailCache(budget);
  appendSteadily([cache], clock, 200);
  const index = cache.indexOf(180);
  const { bytes } = cache.at(index) as TailEntry;
  const reads = Array.from({ length: 1_000 }, () => cache.detach(index, [bytes])[0]);
  assert.equal(reads.filter((read) => read !== bytes).length, 8 * 32);
});
