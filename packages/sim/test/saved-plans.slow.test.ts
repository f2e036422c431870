/**
 * Replays the regression cases in plans/. Each of them fails if a certain bug returns; the mutant that names it shows which.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { planOf, savePlan } from '../src/batch/plan-file.ts';
import { clusterProfile } from '../src/batch/profiles.ts';

const directory = fileURLToPath(new URL('../../test/plans/', import.meta.url));

for (const name of readdirSync(directory)) {
  test(`the saved plan ${name} passes all checks`, async () => {
    const { failure } = await clusterProfile.run(planOf(clusterProfile, { file: directory + name }));
    assert.equal(failure, null);
  });
}

test('a plan survives saving and loading', (context) => {
  const scratch = mkdtempSync(join(tmpdir(), 'jackdaw-plan-'));
  context.after(() => rmSync(scratch, { recursive: true }));
  const file = join(scratch, 'plan.json');
  for (let seed = 1; seed <= 200; seed++) {
    savePlan(file, clusterProfile.draw(seed));
    assert.deepEqual(planOf(clusterProfile, { file }), clusterProfile.draw(seed));
  }
});
