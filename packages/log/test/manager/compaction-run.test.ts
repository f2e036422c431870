/** Tests that a log whose compaction is slow does not hold up the others. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CompactionOptions } from '../../src/compaction/compaction.ts';
import { runCompactions } from '../../src/manager/compaction-run.ts';

test('small logs are compacted during a slow compaction, and other slow logs are tried only once', async () => {
  const events: string[] = [];
  const logOf = (name: string, steps: number, dirtyRatio: number) => {
    let isClean = false;
    const compact = async (_range: unknown, { throttle, shouldContinue }: CompactionOptions) => {
      for (let step = 0; step < steps && shouldContinue(); step++) await throttle(1, shouldContinue, 100);
      isClean = shouldContinue();
      events.push(`${name} ${isClean ? 'done' : 'stopped'}`);
      return { kind: isClean ? 'compacted' : 'interrupted' };
    };
    const upkeep = { compact, rollIfOverdue: () => undefined, compactionRange: () => (isClean ? null : { dirtyRatio }) };
    return { config: { isCompact: true, minCleanableDirtyRatio: 0 }, upkeep };
  };
  const logs = [logOf('slow', 20, 1), logOf('also slow', 20, 0.9), logOf('small', 1, 0.5)];
  const hasCompacted = await runCompactions({
    logs: () => logs,
    nowMs: () => 0,
    loop: { clock: { monotonicMs: () => 0 }, scheduler: { defer: () => undefined } },
    guard: (_log: unknown, work: () => unknown) => work(),
    maxKeys: 10,
    throttle: () => Promise.resolve(),
    cleanupLimitOf: () => 0,
    mayCompact: () => true,
    shouldContinue: () => true,
    onResult: () => undefined,
  } as never);
  assert.deepEqual(events, ['also slow stopped', 'small done', 'slow done', 'also slow done']);
  assert.ok(hasCompacted);
});
