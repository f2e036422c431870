/** Tests which offset a group gets in a mirrored partition. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { offsetToCommit, type OffsetFacts } from '../src/offset-choice.ts';

const choose = (facts: Partial<OffsetFacts>) =>
  offsetToCommit({ source: 100, local: null, previous: null, copiedEndOffset: 1_000, logEndOffset: 1_000, ...facts });
const previous = { offset: 100, source: 100 };

test('M4: an offset never lies beyond the replicated end of the copy', () => {
  assert.equal(choose({ source: 3_000 }), 1_000);
  assert.equal(choose({ source: 3_000, copiedEndOffset: 900 }), 900);
  assert.equal(choose({ source: 3_000, local: 900, previous: { offset: 900, source: 3_000 } }), 1_000);
  assert.equal(choose({ source: 3_000, local: 3_000 }), 1_000, 'an offset that 0.3.0 stored is corrected');
});

test('a stale high watermark does not move a group back', () => {
  assert.equal(choose({ source: 900, local: 900, previous: { offset: 900, source: 900 }, copiedEndOffset: 800 }), 900);
});

test('M8: a group that has committed here keeps its offset until the source passes it', () => {
  assert.equal(choose({ local: 500, previous }), null);
  assert.equal(choose({ local: 500 }), null, 'after a change of the coordinator');
  assert.equal(choose({ local: 500, source: 200, previous }), null);
  assert.equal(choose({ local: 500, source: 600, previous }), 600);
  assert.equal(choose({ local: 0, previous }), null, 'a reset in this cluster is not undone');
});

test('a reset at the source is copied', () => {
  assert.equal(choose({ source: 0, local: 100, previous }), 0);
});
