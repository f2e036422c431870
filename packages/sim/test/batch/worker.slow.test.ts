/**
 * Tests how the batch runner handles worker processes that crash or hang on a seed.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { SeedOutcome } from '../../src/batch/seed-outcome.ts';
import { Worker } from '../../src/batch/worker.ts';

const program = fileURLToPath(new URL('fake-worker.js', import.meta.url));

async function run(seeds: number[], timeoutMs: number): Promise<SeedOutcome[]> {
  const worker = new Worker({ program, profile: 'cluster', timeoutMs });
  const outcomes: SeedOutcome[] = [];
  try {
    await worker.run(seeds, (outcome) => outcomes.push(outcome));
  } finally {
    worker.stop();
  }
  return outcomes;
}

test('a seed that crashes the worker is reported as failed, and the remaining seeds still run', async () => {
  const outcomes = await run([1, 666, 3], 60_000);
  assert.deepEqual(
    outcomes.map(({ seed, failure }) => [seed, failure?.check ?? null]),
    [
      [1, null],
      [666, 'Crash'],
      [3, null],
    ],
  );
  assert.match(outcomes[1]?.failure?.detail ?? '', /exit code 3\n.*last words/);
});

test('a seed that hangs is reported as failed, and the remaining seeds still run', async () => {
  const outcomes = await run([1, 777, 3], 300);
  assert.deepEqual(
    outcomes.map(({ seed, failure }) => [seed, failure?.check ?? null]),
    [
      [1, null],
      [777, 'Hang'],
      [3, null],
    ],
  );
});
