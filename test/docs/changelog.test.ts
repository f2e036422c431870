/** A reader of the changelog learns in a few lines what each release brings. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pages } from './manual.ts';

test('every release in the changelog begins with a summary of at most five lines', () => {
  const changelog = pages.find(({ path }) => path === 'CHANGELOG.md') ?? assert.fail('there is no changelog');
  // A heading that ends in "(unreleased)" does not match.
  const releases = [...changelog.text.matchAll(/^## ([\d.]+)\n((?:(?!#).*\n)*)/gm)];
  assert.ok(releases.length >= 7);
  for (const [, release, summary = ''] of releases) {
    const count = summary.split('\n').filter((line) => line !== '').length;
    assert.ok(count >= 1 && count <= 5, `the summary of ${release} has ${count} lines`);
  }
});
