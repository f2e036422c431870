/** Tests that docs/start/clients.md matches the stored results, and that the results match the client table. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { pageOf } from './page.ts';
import { merge, pageFile, readResults } from './results.ts';

test('docs/start/clients.md is up to date; regenerate it with `npm run clients -- --page`', () => {
  assert.equal(readFileSync(pageFile, 'utf8'), pageOf(readResults()));
});

test('results are kept in table order, and a new result replaces the old one', () => {
  const results = readResults();
  assert.deepEqual(merge([], results), results);
  const [first] = results;
  assert.ok(first !== undefined);
  const again = { ...first, ranOn: '2030-01-01' };
  assert.deepEqual(merge(results, [again]), [again, ...results.slice(1)]);
  const part = { ...again, features: { records: { fails: 'today' } } };
  assert.deepEqual(merge(results, [part])[0], { ...first, features: { ...first.features, records: { fails: 'today' } } });
});
