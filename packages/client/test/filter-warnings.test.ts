/** Tests the warnings about filters that probably mean something else. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { filterWarnings, type FilterTexts } from '../src/filter-warnings.ts';

const warningOf = (texts: FilterTexts): string => filterWarnings(texts, '--match').join('\n');

test('likely mistakes name their remedy', () => {
  assert.match(warningOf({ contains: 'json.a == 1' }), /for a condition, use --match/);
  assert.match(warningOf({ match: 'timestamp > 1769860800' }), /write 1769860800000$/);
  assert.match(warningOf({ match: 'timestamp >= 20260131' }), /write time\("2026-01-31"\)$/);
  assert.match(warningOf({ match: 'key.lowerAscii().contains("Anna")' }), /write "anna"$/);
});

test('ordinary filters get no warning', () => {
  for (const contains of ['"DE"', 'key=7', 'value']) assert.equal(warningOf({ contains }), '');
  for (const match of ['json.timestamp > 1769860800', 'timestamp > 1769860800000']) assert.equal(warningOf({ match }), '');
});
