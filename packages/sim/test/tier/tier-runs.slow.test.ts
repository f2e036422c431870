/** Runs simulated clusters with the faults that expose the tier's mutants. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runTier } from '../../src/tier/tier-run.ts';

const run = (seed: number, faults: string[], flakiness = 0) => runTier({ seed, faults, flakiness });

test('H1, H4, H5: a store that hangs while leaders change loses nothing, moves no consumer, and delays no tail', async () => {
  assert.equal((await run(1, ['store hangs while the leaders change', 'store hangs'])).failure, null);
});

test('H3: the tier follows an uncleanly elected leader', async () => {
  assert.equal((await run(1, ['elect a stale replica'])).failure, null);
});

test('H1: a replica that returns after an unclean election refetches the offsets that it had dropped from its disk', async () => {
  assert.equal((await run(1, ['elect a stale replica, and fail back before it has uploaded'])).failure, null);
});

test('H2, H6: lost responses and late writes are harmless, and a plan always gives the same run', async () => {
  const [first, second] = [await run(2, ['isolate a leader'], 0.1), await run(2, ['isolate a leader'], 0.1)];
  assert.equal(first.failure, null);
  assert.equal(first.hash, second.hash);
});
