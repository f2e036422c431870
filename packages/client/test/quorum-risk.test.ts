/**
 * Tests the warning for a quorum that cannot tolerate a voter failure.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quorumRisk } from '../src/admin/voters.ts';

test('E5: a multi-node cluster with one or two voters gets a warning, and one with three does not', () => {
  assert.match(quorumRisk([1, 2], 3) ?? '', /^nodes 1 and 2 are the only voters: if one of them stops, metadata changes/);
  assert.match(quorumRisk([1, 2], 2) ?? '', /^nodes 1 and 2/);
  assert.match(quorumRisk([3], 2) ?? '', /^node 3 is the only voter: if it stops/);
  assert.equal(quorumRisk([1, 2, 3], 3), null);
  assert.equal(quorumRisk([1, 2, 3, 4], 9), null);
  assert.equal(quorumRisk([1], 1), null, 'a cluster of one node can have no more');
  assert.equal(quorumRisk([], 3), null, 'not known');
});
