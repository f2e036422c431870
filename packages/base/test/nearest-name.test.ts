/** Tests which unknown names count as typos. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { typoFinder } from '../src/nearest-name.ts';

const findTypo = typoFinder(['key', 'limit', 'subjectPrefix']);

test('a name is a typo if it differs in case, separators, a swap, or as many letters as its length allows', () => {
  const typos = { KEY: 'key', limti: 'limit', limits: 'limit', subject_prefix: 'subjectPrefix', subjctPrefx: 'subjectPrefix' };
  for (const [name, intended] of Object.entries(typos)) assert.deepEqual(findTypo(['key', 'other', name]), { name, intended });
  assert.equal(findTypo(['', 'kye', 'keys', 'light', 'subject', 'limit']), null);
});

test('only the first 32 unknown names are compared', () => {
  const unknown = Array.from({ length: 32 }, (_, i) => `other${i}`);
  assert.equal(findTypo([...unknown.slice(1), 'key', 'limti'])?.name, 'limti');
  assert.equal(findTypo([...unknown, 'limti']), null);
});
