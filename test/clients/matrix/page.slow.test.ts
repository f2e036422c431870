/** Tests that the generated pages match the stored results, and that the results match the client table. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { pagesOf } from './page.ts';
import { merge, readResults, root } from './results.ts';

test('the pages about clients are up to date; regenerate them with `npm run clients -- --page`', () => {
  for (const [path, text] of pagesOf(readResults())) assert.equal(readFileSync(root + path, 'utf8'), text, path);
});

test('results are kept in table order, and a new result replaces the old one', () => {
  const results = readResults();
  assert.deepEqual(merge([], results), results);
  const [first] = results;
  assert.ok(first !== undefined);
  const again = { ...first, release: '9.0.0' };
  assert.deepEqual(merge(results, [again]), [again, ...results.slice(1)]);
  const part = { ...again, features: { records: { fails: 'today' } } };
  assert.deepEqual(merge(results, [part])[0], { ...first, features: { ...first.features, records: { fails: 'today' } } });
});

test('the pages name the release of each result', () => {
  const results = readResults().map((row) => ({ ...row, release: row.version === '4.4.0' ? '9.1.0' : '9.0.0' }));
  const [summary = '', matrix = ''] = pagesOf(results).values();
  assert.match(summary, /^\| Java: kafka-clients \| [^|]+ \| 9\.0\.0, 9\.1\.0 \|/m);
  assert.match(matrix, /^\| Java: kafka-clients \| 4\.4\.0 \| 9\.1\.0 \|/m);
});
