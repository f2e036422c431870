/** Tests what a queue's list of outcomes keeps of the ranges that it forgets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JobOutcomes } from '../src/job-outcomes.ts';

function everyOther(from: number, count: number) {
  return Array.from({ length: count }, (_, i) => ({ firstOffset: from + 2 * i, lastOffset: from + 2 * i }));
}

test('the end of the forgotten withdrawals is stored, and forgotten failures do not move it', () => {
  const outcomes = new JobOutcomes({});
  const storedEnd = (): number => new JobOutcomes(outcomes.unwritten ?? assert.fail()).forgottenWithdrawalsEnd;
  outcomes.start(0, []);
  outcomes.add('failed', everyOther(0, 1_500));
  outcomes.add('withdrawn', everyOther(5_000, 10));
  assert.equal(storedEnd(), 0);
  outcomes.add('withdrawn', everyOther(101, 1));
  assert.equal(storedEnd(), 102);
  outcomes.add('failed', everyOther(6_000, 1_500));
  assert.equal(storedEnd(), 5_019);
  assert.equal(outcomes.reader()(8_998).outcome, 'failed');
});
