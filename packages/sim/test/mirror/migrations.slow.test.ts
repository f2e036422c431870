/** Runs simulated migrations with the faults that expose the mirror's mutants. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runMirror } from '../../src/mirror/mirror-run.ts';

const run = (seed: number, faults: string[], isForced = false) => runMirror({ seed, faults, isForced });

test('G1, G2: a copy continues after its configs are replaced, and after the source deletes what was copied', async () => {
  const { failure } = await run(1, ['replace the configs of a copy', 'pause and delete what was copied']);
  assert.equal(failure, null);
});

test('G3: after a forced promotion, no group is beyond the end of a partition', async () => {
  for (const seed of [1, 2, 3, 4, 5, 6]) assert.equal((await run(seed, [], true)).failure, null, `seed ${seed}`);
});

test('G4: a compacted topic is copied again after long pauses', async () => {
  const { failure, sometimes } = await run(1, ['pause for long', 'pause for long', 'pause for long']);
  assert.equal(failure, null);
  assert.ok(sometimes.has('copy again'));
});

test('G4: raising delete.retention.ms and restarting does not resume a copy that has missed tombstones', async () => {
  const { failure, sometimes } = await run(1, ['pause for too long and raise delete.retention.ms']);
  assert.equal(failure, null);
  assert.ok(sometimes.has('copy again'));
});

test('a plan always gives the same run', async () => {
  const faults = ['crash a target broker'];
  assert.equal((await run(2, faults)).hash, (await run(2, faults)).hash);
});
