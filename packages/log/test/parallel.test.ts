/** Tests visiting items with limited concurrency. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { visitAll } from '../src/parallel.ts';

test('after the first error, no visit starts and those in progress are awaited', async () => {
  const events: string[] = [];
  const visiting = visitAll([1, 2, 3, 4], 2, async (item) => {
    events.push(`start ${item}`);
    if (item === 1) throw new Error('first');
    await nextTurn();
    events.push(`end ${item}`);
  });
  await assert.rejects(visiting, /first/);
  assert.deepEqual(events, ['start 1', 'start 2', 'end 2']);
});
