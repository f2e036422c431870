/** Tests that pattern matching is incremental and covers only topics that the client may describe. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PatternMatcher } from '../src/consumer/pattern-matcher.ts';
import { compilePattern } from '../src/consumer/subscription-pattern.ts';

const names = Array.from({ length: 100 }, (_, i) => `${i}`.padStart(200, 'a'));
const topics = { topicNames: () => names };

test('unauthorized topics are not matched against the pattern', () => {
  const matcher = new PatternMatcher('(.*a){500}');
  const budget = { steps: 6_000 };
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

test('one expensive match is spread over many calls', () => {
  const matcher = new PatternMatcher('(.*a?){1000}7');
  matcher.requestScan((name) => name === names[7]);
  let calls = 0;
  for (; matcher.isScanning; calls++) {
    const budget = { steps: 50_000 };
    matcher.advance(topics, budget);
    // The call that compiles the pattern is charged more.
    assert.ok(calls === 0 || budget.steps > -20_000, `call ${calls} exceeded its budget by ${-budget.steps} steps`);
  }
  assert.deepEqual(matcher.takeResult(), [names[7]]);
  assert.ok(calls > 10);
});

test('a pattern that is slow to compile is rejected for its size', () => {
  const range = '[B-\\x{1e942}]';
  assert.ok('match' in compilePattern(`(?i)${range}[a-z]+`));
  assert.ok('match' in compilePattern(range.repeat(100)));
  assert.ok('error' in compilePattern(`(?i)${range.repeat(100)}`));
  assert.ok('error' in compilePattern(`[${'\\pL'.repeat(100)}]`));
  assert.ok('error' in compilePattern(`[${'[:'.repeat(4_000)}a]`));
});
