/** A quick version of the bit-flip sweep. `src/sweep/main.ts` runs the full one. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileKinds, kindOfFile } from '../../src/sweep/file-kinds.ts';
import { runSweep } from '../../src/sweep/sweep.ts';

test('B3: a flipped bit in any kind of file loses nothing with three replicas, and at most its own batch with one', async () => {
  const trials = await runSweep({ seed: 1, flipsPerKind: 1 });
  assert.deepEqual(
    trials.filter(({ failure }) => failure !== undefined).map(({ name, failure }) => `${name}: ${failure}`),
    [],
  );
  assert.ok(trials.some(({ outcome }) => outcome === 'recovered'));
});

test('a file of an unknown kind is an error', () => {
  assert.throws(() => kindOfFile('/data/orders-0/00000000000000000000.bloom'), /a new kind of file/);
});

test('the manual lists every kind of file', () => {
  const manual = readFileSync(new URL('../../../../../docs/internals/stored-files.md', import.meta.url), 'utf8');
  for (const kind of fileKinds.keys()) assert.ok(manual.includes(kind), kind);
});
