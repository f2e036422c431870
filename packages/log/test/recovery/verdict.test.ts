/** Tests recovery's verdict for every combination of evidence. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judge, type Evidence, type Finding, type Verdict } from '../../src/recovery/verdict.ts';

const findings: readonly Finding[] = ['tornBatch', 'corruptBatch', 'segmentGap', 'emptiedSegment'];
const facts = [
  'isSegmentSynced',
  'isDurableOffsetUnknown',
  'isRecordSynced',
  'isJournaled',
  'hasLaterSegment',
  'hasLaterBatch',
] as const;

/** Each pattern has one character for each of the `facts`: `y` for true, `n` for false and `.` for either. */
const table: readonly (readonly [Finding, string, 'damage' | 'crash' | 'impossible', Verdict['remains']?])[] = [
  ['corruptBatch', '......', 'damage', 'salvage'],
  ['emptiedSegment', '......', 'damage', 'salvage'],

  ['tornBatch', 'y.....', 'damage', 'salvage'],
  // The last write was interrupted.
  ['tornBatch', 'n.n.nn', 'crash', 'discard'],
  ['tornBatch', 'n.y.nn', 'crash', 'salvage'],
  // Something follows, and no checkpoint says how much was durable.
  ['tornBatch', 'ny..y.', 'damage', 'salvage'],
  ['tornBatch', 'ny..ny', 'damage', 'salvage'],
  // Something follows, and the journal explains why the disk lacks the earlier records.
  ['tornBatch', 'nnnyy.', 'crash', 'copy'],
  ['tornBatch', 'nnnyny', 'crash', 'copy'],
  ['tornBatch', 'nnyyy.', 'crash', 'salvage'],
  ['tornBatch', 'nnyyny', 'crash', 'salvage'],
  // Something follows, and nothing explains it.
  ['tornBatch', 'nnnny.', 'damage', 'copy'],
  ['tornBatch', 'nnnnny', 'damage', 'copy'],
  ['tornBatch', 'nnyny.', 'damage', 'salvage'],
  ['tornBatch', 'nnynny', 'damage', 'salvage'],

  ['segmentGap', '....n.', 'impossible'],
  ['segmentGap', 'y...y.', 'damage', 'salvage'],
  ['segmentGap', 'ny..y.', 'damage', 'salvage'],
  // The power failed at a roll, while the old segment's end was only in the journal.
  ['segmentGap', 'nnnyy.', 'crash', 'copy'],
  ['segmentGap', 'nnyyy.', 'crash', 'salvage'],
  // Only the new segment's name reached the disk.
  ['segmentGap', 'nnnnyn', 'crash', 'copy'],
  ['segmentGap', 'nnynyn', 'crash', 'salvage'],
  ['segmentGap', 'nnnnyy', 'damage', 'copy'],
  ['segmentGap', 'nnynyy', 'damage', 'salvage'],
];

const combinations = findings.flatMap((finding) =>
  Array.from({ length: 2 ** facts.length }, (_, bits) => {
    const values = facts.map((fact, index) => [fact, (bits & (1 << index)) !== 0] as const);
    return { finding, ...Object.fromEntries(values) } as Evidence;
  }),
);

test('B2, B3: every combination of evidence matches exactly one row of the table, and gets its verdict', () => {
  for (const evidence of combinations) {
    const text = facts.map((fact) => (evidence[fact] ? 'y' : 'n')).join('');
    const rows = table.filter(([finding, pattern]) => finding === evidence.finding && new RegExp(pattern).test(text));
    const [, , outcome, remains] = rows[0] ?? [];
    assert.equal(rows.length, 1, `${evidence.finding} ${text}`);
    if (outcome !== 'impossible')
      assert.deepEqual(judge(evidence), { isDamage: outcome === 'damage', remains }, `${evidence.finding} ${text}`);
  }
});

test('B3: synced records are always kept for the salvage, and no valid batch is discarded', () => {
  for (const evidence of combinations) {
    const { remains } = judge(evidence);
    if (evidence.isSegmentSynced || evidence.isRecordSynced) assert.equal(remains, 'salvage');
    if (evidence.hasLaterBatch || evidence.hasLaterSegment) assert.notEqual(remains, 'discard');
  }
});
