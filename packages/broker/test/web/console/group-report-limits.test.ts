/** Tests the limits on what a broker reports to consoles about its groups. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupIdFilter, positionsFingerprint, topicsPerGroup } from '../../../src/web/console/group-report-limits.ts';

test('only the largest groups lose topics, and only if the total is too large', () => {
  assert.equal(topicsPerGroup([40_000, 10_000]), Infinity);
  assert.equal(topicsPerGroup([90_000, 2_000, 30_000]), 24_000);
  assert.equal(topicsPerGroup(Array.from({ length: 60_000 }, () => 2)), 1);
});

test('long group ids are limited in total, and do not displace ordinary ones', () => {
  const isReported = groupIdFilter();
  assert.equal(Array.from({ length: 200 }, () => 'g'.repeat(10_000)).filter((id) => isReported(id)).length, 100);
  assert.equal(isReported('orders'), true);
});

test('the fingerprint of a group with many topics is short, and changes with its offsets', () => {
  const at = (offset: number): string =>
    positionsFingerprint(
      Array.from({ length: 1_000 }, (_, i) => ({ topic: `t${i}`, partitions: [0], offsets: [offset], isWhole: true })),
    );
  assert.ok(at(1).length < 100);
  assert.notEqual(at(1), at(2));
});
