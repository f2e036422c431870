/** Tests transactional id patterns, which use RE2 syntax and match in linear time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { filterByIdPattern } from '../../../src/core/transactions/id-pattern.ts';

function found(pattern: string, ids: readonly string[]): readonly string[] | null {
  const steps = filterByIdPattern(
    pattern,
    ids.map((transactionalId) => ({ transactionalId })),
  );
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value?.map(({ transactionalId }) => transactionalId) ?? null;
}

test('a pattern must match the whole id', () => {
  const ids = ['pay-1', 'pay-22', 'repay-1', 'PAY-1', ''];
  assert.deepEqual(found('pay-[0-9]', ids), ['pay-1']);
  assert.deepEqual(found('.*pay-\\d+', ids), ['pay-1', 'pay-22', 'repay-1']);
  assert.deepEqual(found('(?P<what>pay|repay)-1', ids), ['pay-1', 'repay-1']);
});

test('RE2 inline flags are supported', () => {
  assert.deepEqual(found('(?i)pay-1', ['pay-1', 'PAY-1', 'pay_1']), ['pay-1', 'PAY-1']);
  assert.deepEqual(found('(?i)[a-c]x', ['ax', 'BX', 'dx']), ['ax', 'BX']);
});

test('syntax that RE2 does not support is rejected', () => {
  for (const pattern of ['(', '[a', '(a)\\1', '(?=a)a', 'a(?!b)']) assert.equal(found(pattern, []), null, pattern);
});

test('a pathological pattern does not backtrack', () => {
  // A backtracking matcher would need 2^5000 steps, and never return.
  assert.deepEqual(found('(a+)+$', [`${'a'.repeat(5_000)}b`]), []);
});
