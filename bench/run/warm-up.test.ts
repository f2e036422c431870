/** Tests the criterion for ending a cluster's warm-up. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isSteady } from './warm-up.ts';

test('throughput is steady once the last three runs are within 10% of each other', () => {
  assert.equal(isSteady([10, 20, 28, 29, 30]), true);
  assert.equal(isSteady([28, 29, 30, 33.4]), false);
  assert.equal(isSteady([30, 27, 30]), true);
  assert.equal(isSteady([30, 26.9, 30]), false);
  assert.equal(isSteady([30, 30]), false);
});
