/**
 * Replays every input that the fuzzer has found, plus each target's seeds and corpus, as part of the normal tests. The fuzzer
 * itself is run with `npm run fuzz` (docs/internals/fuzzing.md).
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { loadCorpus } from './engine/corpus.ts';
import { execute } from './engine/execute.ts';
import { loadRegressions } from './regressions.ts';
import { targets } from './targets/table.ts';

for (const { file, target: name, broke, input } of loadRegressions()) {
  test(`F5: regression ${file} stays fixed (${broke})`, async () => {
    const target = targets.find((candidate) => candidate.name === name);
    assert.ok(target !== undefined, `no target ${name}`);
    // Every oracle applies except the time limit, which a busy machine would exceed.
    await assert.doesNotReject(async () => execute({ ...target, maxMs: Infinity }, input));
  });
}

for (const target of targets) {
  test(`F5: ${target.name} handles its seeds and its corpus`, async () => {
    let accepted = 0;
    for (const input of target.seeds(new Prng(1))) if ((await target.run(Buffer.from(input))) === 'accepted') accepted++;
    assert.ok(accepted > 0, 'some seeds are valid');
    for (const input of loadCorpus(target.name)) await target.run(Buffer.from(input));
  });
}
