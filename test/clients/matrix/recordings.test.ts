/** Tests that the broker's recognition is checked against every library in the matrix. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRecordings } from './recordings.ts';
import { clients } from './table.ts';

test('requests have been recorded from every version of every library, with npm run clients:record', () => {
  const recordings = readRecordings();
  // The applications and frameworks have other features, and all use Java's client.
  const libraries = clients.filter(({ features }) => features.some(({ name }) => name === 'records'));
  const names = libraries.flatMap(({ name, versions }) => versions.map(({ version }) => `${name} ${version}`));
  assert.deepEqual(
    names.filter((name) => !recordings.has(name)),
    [],
  );
});
