/** Tests transactional id patterns, which use RE2 syntax and match in linear time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { idPattern } from '../../src/transactions/id-pattern.ts';

function found(pattern: string, ids: readonly string[]): readonly string[] | null {
  const matches = idPattern(pattern);
  return matches === null ? null : ids.filter(matches);
}

test('a pattern is held against the whole id, and an empty one takes every id', () => {
  const ids = ['pay-1', 'pay-22', 'repay-1', 'PAY-1', ''];
  assert.deepEqual(found('pay-[0-9]', ids), ['pay-1']);
  assert.deepEqual(found('.*pay-\\d+', ids), ['pay-1', 'pay-22', 'repay-1']);
  assert.deepEqual(found('', ids), ids);
  assert.deepEqual(found('(?P<what>pay|repay)-1', ids), ['pay-1', 'repay-1']);
});

test('flags are those of RE2', () => {
  assert.deepEqual(found('(?i)pay-1', ['pay-1', 'PAY-1', 'pay_1']), ['pay-1', 'PAY-1']);
  assert.deepEqual(found('(?i)[a-c]x', ['ax', 'BX', 'dx']), ['ax', 'BX']);
});

test('what RE2 does not know is no pattern', () => {
  for (const pattern of ['(', '[a', '(a)\\1', '(?=a)a', 'a(?!b)']) assert.equal(idPattern(pattern), null, pattern);
});

test('no pattern takes long', () => {
  const matches = idPattern('(a+)+$');
  const startMs = performance.now();
  assert.equal(matches?.(`${'a'.repeat(5_000)}b`), false);
  assert.ok(performance.now() - startMs < 1_000);
});
