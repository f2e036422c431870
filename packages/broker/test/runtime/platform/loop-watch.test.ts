/** Tests that the event-loop monitor sleeps while the real loop is idle, without missing a stall. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { during } from '@jackdaw/base';
import { LoopWatch } from '../../../src/runtime/platform/loop-watch.ts';
import type { Stall } from '../../../src/runtime/platform/stall-detector.ts';

function spin(ms: number): void {
  for (const endMs = performance.now() + ms; performance.now() < endMs;);
}

for (const [what, work, pieces] of [
  ['one piece of work', 'long', 1],
  ['many short pieces in one turn', 'short', 100],
] as const) {
  test(`a sleeping monitor detects a stall caused by ${what}`, { timeout: 120_000 }, async (context) => {
    const stalls: Stall[] = [];
    const watch = new LoopWatch();
    context.after(watch.follow({ onStall: (stall) => stalls.push(stall) }));
    while (!watch.isResting) await sleep(100, undefined, { signal: context.signal });
    for (let i = 0; i < pieces; i++) during(work, () => spin(200 / pieces));
    assert.equal(watch.isResting, false);
    while (!stalls.some((stall) => stall.heldMs >= 150 && (pieces > 1 || stall.work === work)))
      await sleep(100, undefined, { signal: context.signal });
  });
}
