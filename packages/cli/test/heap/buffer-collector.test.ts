/**
 * Tests that dead buffers are freed by minor collections on the current Node version.
 */
import assert from 'node:assert/strict';
import { constants, PerformanceObserver } from 'node:perf_hooks';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { getHeapStatistics } from 'node:v8';
import { collectGarbage } from '@jackdaw/broker';
import { BufferCollector } from '../../src/heap/buffer-collector.ts';

const mebibyte = 1 << 20;

/** Allocates 64 KiB buffers and keeps the last 4 MiB alive, like a broker under load. */
async function pass(totalBytes: number, check: () => void): Promise<void> {
  const inUse: Buffer[] = [];
  for (let passed = 0; passed < totalBytes; passed += mebibyte) {
    for (let i = 0; i < 16; i++) inUse.push(Buffer.alloc(mebibyte / 16));
    if (inUse.length > 64) inUse.splice(0, inUse.length - 64);
    check();
    await nextTurn();
  }
}

/** Counts garbage collections during `work`, by kind (`constants.NODE_PERFORMANCE_GC_…`). */
async function collectionsDuring(work: () => Promise<void>): Promise<Map<number, number>> {
  const counts = new Map<number, number>();
  const observer = new PerformanceObserver((list) => {
    // Node's type definitions lack the `detail` property.
    for (const { detail } of list.getEntries() as unknown as { detail: { kind: number } }[]) {
      counts.set(detail.kind, (counts.get(detail.kind) ?? 0) + 1);
    }
  });
  observer.observe({ entryTypes: ['gc'] });
  await work();
  await nextTurn();
  observer.disconnect();
  return counts;
}

test('dead buffers are freed by minor collections instead of full ones', async () => {
  const collector = new BufferCollector(collectGarbage);
  const counts = await collectionsDuring(() =>
    pass(800 * mebibyte, () => collector.maybeCollect(getHeapStatistics().external_memory)),
  );
  const young = counts.get(constants.NODE_PERFORMANCE_GC_MINOR) ?? 0;
  // Expect roughly one per 16 MiB. V8 alone ran 11.
  assert.ok(young >= 36, `${young} collections of the young generation`);
  const full = counts.get(constants.NODE_PERFORMANCE_GC_MAJOR) ?? 0;
  assert.ok(full <= 1, `${full} full collections`);
});
