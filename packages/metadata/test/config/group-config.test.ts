/** Tests reading a group's config overrides. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupOverride } from '../../src/config/group-config.ts';

test('a padded override is read in its short form, also after it changes', () => {
  const name = 'share.release.backoff.ms';
  const overrides = new Map([
    [name, '005'.padEnd(30_000, ' ')],
    ['share.isolation.level', ' read_committed '],
  ]);
  assert.equal(groupOverride('share.isolation.level', overrides), 'read_committed');
  assert.equal(groupOverride(name, overrides), '5');
  overrides.set(name, '6'.padStart(30_000, ' '));
  assert.equal(groupOverride(name, overrides), '6');
});
