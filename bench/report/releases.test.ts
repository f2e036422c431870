/** Published results name their release, which is this one or the previous one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRecords } from './bench-record.ts';
import { currentRelease, outdatedReleases, readProjectFile } from './releases.ts';
import { resultsDirectory, resultsPage } from './results-page.ts';

const outdated = outdatedReleases();
const releasePattern = /\b\d+\.\d+\.\d+\b/g;

test('the first release is outdated, and the current one is not', () => {
  assert.ok(outdated.includes('0.1.0'));
  assert.ok(!outdated.includes(currentRelease));
});

test('no saved run is older than the previous release', () => {
  for (const { startedAt, release } of readRecords(resultsDirectory)) {
    assert.match(release, /^\d+\.\d+\.\d+/);
    assert.ok(!outdated.includes(release), `the run of ${startedAt} measured ${release}; delete it from bench/results`);
  }
});

test('bench/results.md is up to date; regenerate it with `npm run bench -- report`', () => {
  assert.equal(readProjectFile('bench/results.md'), resultsPage(readRecords(resultsDirectory)));
});

test('every page with figures names a release, and none that is older than the previous one', () => {
  const paths = ['docs/reference/performance.md', 'bench/interfaces.md', 'bench/sick-broker.md', 'bench/lost-writes.md'];
  const pages = new Map(paths.map((path) => [path, readProjectFile(path)]));
  pages.set('README.md', /^## Performance\n[^#]+/m.exec(readProjectFile('README.md'))?.[0] ?? '');
  for (const [path, text] of pages) {
    assert.match(text, /Jackdaw \d+\.\d+\.\d+/, path);
    const named = text.match(releasePattern)?.filter((release) => outdated.includes(release));
    assert.deepEqual(named, [], `${path} has outdated figures; measure them again, or remove them`);
  }
});
