/** Tests that group ids become distinct metric labels of bounded length. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupLabel } from '../../../src/runtime/metrics/group-label.ts';

test('long group ids with a common prefix get distinct labels of bounded length', () => {
  const prefix = 'g'.repeat(256);
  assert.equal(groupLabel(prefix), prefix);
  const labels = [prefix, `${prefix}a`, `${prefix}b`, prefix.repeat(100), groupLabel(`${prefix}a`)].map(groupLabel);
  assert.equal(new Set(labels).size, labels.length);
  assert.equal(Math.max(...labels.map(({ length }) => length)), 273);
});

test('a label is not cut inside a surrogate pair', () => {
  assert.match(groupLabel(`${'g'.repeat(255)}😀`), /^g{255}~[0-9a-f]{16}$/);
});
