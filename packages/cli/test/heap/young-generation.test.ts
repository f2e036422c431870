/**
 * Tests that a burst of allocations does not leave the broker with a large young generation.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { YoungGeneration } from '../../src/heap/young-generation.ts';

function spaceForNewObjects(): number {
  return getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.space_size ?? 0;
}

/** Allocates and retains about as many objects as a few thousand partitions need. */
async function makeObjects(check: () => void): Promise<unknown[]> {
  const objects: unknown[] = [];
  for (let turn = 0; turn < 400; turn++) {
    for (let i = 0; i < 5_000; i++) objects.push({ turn, i, name: `${turn}-${i}` });
    check();
    await nextTurn();
  }
  return objects;
}

test('the young generation grows to its target size and no further', async () => {
  const young = new YoungGeneration();
  const sizes: number[] = [];
  const objects = await makeObjects(() => {
    young.adjustGrowth(getHeapStatistics().total_heap_size);
    sizes.push(spaceForNewObjects());
  });
  // V8 exceeds any cap while it waits for its marking threads, so take the median of the last half of the samples.
  const sizeMb = sizes.slice(200).toSorted((a, b) => a - b)[100]! / (1 << 20);
  assert.ok(sizeMb >= 8 && sizeMb <= 17, `${sizeMb} MB`);
  assert.equal(objects.length, 2_000_000);
});
