/** Tests that pattern matching is incremental and covers only topics that the client may describe. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PatternMatcher } from '../src/consumer/pattern-matcher.ts';
import { compilePattern } from '../src/consumer/subscription-pattern.ts';

const names = Array.from({ length: 100 }, (_, i) => `${i}`.padStart(200, 'a'));
const topics = { topicNames: () => names };

test('unauthorized topics are not matched against the pattern', () => {
  const matcher = new PatternMatcher('(.*a){500}');
  const budget = { steps: 2_000 };
  matcher.requestScan(() => false);
  matcher.advance(topics, budget);
  assert.deepEqual(matcher.takeResult(), []);
  assert.ok(budget.steps > 0);
});

test('a scan takes several calls, and finishes although every call requests a new one', () => {
  const matcher = new PatternMatcher('a+7');
  let result: string[] | null = null;
  let calls = 0;
  for (; result === null && calls < 1_000; calls++) {
    matcher.requestScan(undefined);
    matcher.advance(topics, { steps: 5_000 });
    result = matcher.takeResult();
  }
  assert.deepEqual(result, [names[7]]);
  assert.ok(calls > 5);
});

test('a pattern that is slow to compile is rejected for its size', () => {
  const range = '[B-\\x{1e942}]';
  assert.ok('matches' in compilePattern(`(?i)${range}[a-z]+`));
  assert.ok('matches' in compilePattern(range.repeat(100)));
  assert.ok('error' in compilePattern(`(?i)${range.repeat(100)}`));
  assert.ok('error' in compilePattern(`[${'\\pL'.repeat(3_000)}]`));
});
