/**
 * Runs the golden scripts in `test/testdata` and compares their output. `REWRITE=1 node --test …` updates them; review the diff
 * before committing.
 */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { runScript } from './script.ts';

const directory = new URL('../../../test/testdata/', import.meta.url);

for (const name of readdirSync(directory).filter((file) => file.endsWith('.txt'))) {
  const file = new URL(name, directory);
  const recorded = readFileSync(file, 'utf8');
  // A script's first line is its title, including the invariants that it covers.
  const title = recorded.slice(2, recorded.indexOf('\n'));
  test(`${title} (${name})`, () => {
    const present = runScript(recorded);
    if (process.env['REWRITE'] === '1') writeFileSync(file, present);
    else assert.equal(present, recorded);
  });
}
