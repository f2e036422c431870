/** One seed of the bit-flip sweep. `npm run sim -- --profile sweep` runs more. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileKinds, kindOfFile } from '../../src/sweep/file-kinds.ts';
import { runSweep } from '../../src/sweep/sweep.ts';

test('B3: a flipped bit in any kind of file loses nothing with three replicas, and at most its own batch with one', async () => {
  const { failure, sometimes } = await runSweep({ seed: 1 });
  assert.equal(failure?.detail, undefined);
  assert.ok([...sometimes.keys()].some((point) => point.endsWith(': recovered')));
});

test('a file of an unknown kind is an error', () => {
  assert.throws(() => kindOfFile('/data/orders-0/00000000000000000000.bloom'), /a new kind of file/);
});

test('the manual lists every kind of file', () => {
  const manual = readFileSync(new URL('../../../../../docs/internals/stored-files.md', import.meta.url), 'utf8');
  for (const kind of fileKinds.keys()) assert.ok(manual.includes(kind), kind);
});
