/** Shows that the soak test's checkers accept a correct history, and fail for each kind of violation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CompactionChecker, JobChecker, SequenceChecker, type CheckedRecord, type Contents } from './checkers.ts';

const numbered = (sequence: number): Contents => ({ key: String(sequence), value: Buffer.from(`value ${sequence}`) });

function recordOf(offset: number, { key, value }: Contents): CheckedRecord {
  return { offset, key: Buffer.from(key), value };
}

/** Reads records with these sequence numbers at consecutive offsets. */
function readSequences(sequences: readonly number[]): SequenceChecker {
  const checker = new SequenceChecker('t-0', numbered);
  for (const [offset, sequence] of sequences.entries()) checker.check(recordOf(offset, numbered(sequence)));
  return checker;
}

test('a lost, duplicated or reordered record fails the sequence check', () => {
  assert.equal(readSequences([0, 1, 2]).checked, 3);
  assert.throws(() => readSequences([0, 2]), /offset 1 has the key 2 instead of 1/);
  assert.throws(() => readSequences([0, 1, 1]), /offset 2 has the key 1 instead of 2/);
  assert.throws(() => readSequences([1, 0]), /offset 0 has the key 1 instead of 0/);
});

test('a reader that skips offsets, as after a reset by retention, fails the sequence check', () => {
  assert.throws(() => readSequences([0]).check(recordOf(5, numbered(5))), /read offset 5 instead of 1/);
});

test('a changed, truncated or missing value fails the sequence check', () => {
  for (const value of [Buffer.from('value 1'), Buffer.from('value '), null]) {
    assert.throws(() => readSequences([]).check(recordOf(0, { key: '0', value })), /value at offset 0 is not the one/);
  }
});

test('an acknowledgement at an unexpected offset fails', () => {
  const checker = readSequences([]);
  checker.onAcknowledged(0, 0);
  assert.equal(checker.acknowledged, 1);
  for (const offset of [0, 2]) assert.throws(() => checker.onAcknowledged(1, offset), /record 1 was acknowledged at offset/);
});

test('transactions may skip offsets, but a visible aborted record fails', () => {
  const checker = readSequences([]);
  checker.checkContents(recordOf(0, numbered(0)));
  checker.checkContents(recordOf(4, numbered(1)));
  assert.throws(() => checker.checkContents(recordOf(6, { key: 'aborted', value: null })), /has the key aborted/);
});

/** The key `a` is updated, and `b` is deleted. */
const updates: readonly Contents[] = [
  { key: 'a', value: Buffer.from('old') },
  { key: 'b', value: Buffer.from('deleted') },
  { key: 'a', value: Buffer.from('new') },
  { key: 'b', value: null },
];
const updateAt = (offset: number): Contents => updates[offset] ?? assert.fail();

function scan(offsets: readonly number[]): number {
  const checker = new CompactionChecker('t-0', updateAt);
  for (const offset of offsets) checker.check(recordOf(offset, updateAt(offset)));
  return checker.finish(new Map(updates.map(({ key }, offset) => [key, offset])));
}

test('compaction may remove old values, and then tombstones', () => {
  assert.deepEqual([scan([0, 1, 2, 3]), scan([2, 3]), scan([2])], [0, 0, 1]);
});

test('a stale, lost, resurrected, repeated or changed value fails the compaction check', () => {
  assert.throws(() => scan([0, 3]), /latest record of a is at offset 2, but the read has 0/);
  assert.throws(() => scan([3]), /latest record of a is at offset 2, but the read has none/);
  assert.throws(() => scan([1, 2]), /latest record of b is at offset 3, but the read has 1/);
  assert.throws(() => scan([2, 2]), /read offset 2 after 2/);
  assert.throws(() => new CompactionChecker('t-0', updateAt).check(recordOf(2, updateAt(0))), /value at offset 2/);
});

test('an undone job holds back the progress, however often the others are done', () => {
  const checker = new JobChecker();
  const [first, second, third] = [checker.create(), checker.create(), checker.create()];
  for (const job of [third, first, first, third]) checker.onDone(job);
  assert.equal(checker.checked, 1);
  checker.onDone(second);
  assert.equal(checker.checked, 3);
});

test('a job that was changed or never added fails', () => {
  const checker = new JobChecker();
  const job = checker.create();
  assert.throws(() => checker.onDone({ ...job, text: 'other' }), /never added/);
  assert.throws(() => new JobChecker().onDone(job), /never added/);
});
