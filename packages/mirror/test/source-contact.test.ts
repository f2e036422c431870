/** Tests what a leader reports about a source partition that it cannot reach, or is behind. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SourceContact } from '../src/source-contact.ts';

test('M5: a failure makes the end offset unknown at once, and becomes a problem if it lasts', () => {
  const contact = new SourceContact();
  contact.onResponse(10, 0, 100);
  contact.onFailure('refused', 200);
  assert.deepEqual([contact.endOffset(10, 200), contact.problem(200)], [-1, null]);
  assert.deepEqual([contact.problem(3_100), contact.ageMs(3_100)], ['refused', 3_000]);
  contact.onResponse(10, 4_000, 4_100);
  assert.deepEqual([contact.endOffset(10, 4_100), contact.problem(4_100)], [10, null]);
});

test('an old response still shows that records are missing, but not that none are', () => {
  const contact = new SourceContact();
  contact.onResponse(10, 0, 0);
  assert.deepEqual([contact.endOffset(5, 60_000), contact.endOffset(10, 60_000)], [10, -1]);
});

test('the source counts as idle only for as long as it was seen not to change', () => {
  const contact = new SourceContact();
  assert.equal(contact.idleMs, -1);
  contact.onResponse(10, 0, 1_000);
  contact.onResponse(10, 1_000, 3_000);
  assert.equal(contact.idleMs, 2_000);
  contact.onResponse(11, 3_000, 3_500);
  assert.equal(contact.idleMs, 0);
});

test('a copy that stays behind is never thought more complete than it is', () => {
  const contact = new SourceContact();
  const behind = 500;
  for (let now = 0; now < 5_000; now++) {
    contact.onResponse(now, now, now);
    contact.onCopied(now - behind);
    if (now < behind) assert.equal(contact.completeAsOfMs, null);
    else assert.ok(contact.completeAsOfMs! <= now - behind && contact.completeAsOfMs! >= now - 2 * behind, `at ${now}`);
  }
});
