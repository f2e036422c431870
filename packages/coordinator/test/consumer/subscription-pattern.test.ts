/**
 * Tests subscription patterns: RE2 syntax, whole-name matching and size limits.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { RE2JS } from 're2js';
import { compilePattern } from '../../src/consumer/subscription-pattern.ts';

function matching(text: string, topics: readonly string[]): string[] {
  const pattern = compilePattern(text);
  assert.ok('match' in pattern, JSON.stringify(pattern));
  return topics.filter((topic) => pattern.match(topic)({ steps: Infinity }));
}

function errorOf(text: string): string {
  const pattern = compilePattern(text);
  assert.ok('error' in pattern, `${text} is accepted`);
  return pattern.error;
}

test('an expression must match the whole name', () => {
  const topics = ['orders', 'orders.eu', 'old-orders', 'ORDERS'];
  assert.deepEqual(matching('orders', topics), ['orders']);
  assert.deepEqual(matching('orders.*', topics), ['orders', 'orders.eu']);
  assert.deepEqual(matching('(?i)orders|old-.+', topics), ['orders', 'old-orders', 'ORDERS']);
  assert.deepEqual(matching(String.raw`\w+\.[[:alpha:]]{2}`, topics), ['orders.eu']);
  assert.deepEqual(matching('', topics), []);
});

test('an invalid RE2 expression is rejected with the reason', () => {
  assert.equal(errorOf('orders('), 'missing closing ): orders(');
  assert.equal(errorOf('*'), 'missing argument to repetition operator: *');
  assert.equal(errorOf('(?=orders).*'), 'invalid or unsupported Perl syntax: (?=');
  assert.equal(errorOf(String.raw`(a)\1`), String.raw`invalid escape sequence: \1`);
  assert.equal(errorOf('a{1001}'), 'invalid repeat count: {1001}');
});

test('an expression that would be slow to compile is rejected', () => {
  assert.match(errorOf('a'.repeat(32_001)), /it has 32001 characters, but the limit is 32000/);
  const topics = Array.from({ length: 1_000 }, (_, i) => `${i}-`.padEnd(30, 'topic'));
  assert.ok(!('error' in compilePattern(topics.join('|'))));
  assert.match(errorOf(String.raw`\pL{1000}`.repeat(2)), /more than 10000 steps/);
  assert.match(errorOf(`[${'é'.repeat(1_000)}]{1000}`), /more than 10000 steps/);
  assert.match(errorOf(`(${'a'.repeat(20)}){600}`), /more than 10000 steps/);
  assert.match(errorOf('[a-z]{900}'.repeat(12)), /more than 10000 steps/);
  assert.match(errorOf('((ab){20}){20}'.repeat(13)), /more than 10000 steps/);
  assert.deepEqual(matching(String.raw`[)(\]{900}]{900}x|\({3}|ab{0,}`, ['(((', 'abbb', 'x']), ['(((', 'abbb']);
});

test('an expression prone to catastrophic backtracking completes', () => {
  assert.deepEqual(matching('(a|aa)*b', ['a'.repeat(249)]), []);
});

test('no syntax hides a part of the pattern from the size limit', () => {
  const large = `(${'ab'.repeat(100)})`;
  for (const text of [
    `(?i)[[:alpha:]${'b-\u{1E900}'.repeat(50)}]`,
    `(?i)[${'b-\\\u{1E900}'.repeat(50)}]`,
    `(${'ab'.repeat(100)}[[:alpha:])(]){1000}`,
    `[:-[:alpha:]${large}{1000}`,
    `(${'ab'.repeat(100)}[\\d-[:alpha:])(]){1000}`,
    `(${'ab'.repeat(100)}[0-\\x{41}-[:alpha:])(]){1000}`,
    `${large}(?i){1000}`,
    `${large}?(?s){1000}`,
    `${large}\\Q\\E{1000}`,
  ])
    assert.match(errorOf(text), /expands by more than|too many Unicode classes/, text);
});

test('an alternation of hundreds of topic names is accepted', () => {
  const names = Array.from({ length: 350 }, (_, i) => `${i}-payments-eu-settled`);
  for (const flags of ['', '(?i)']) assert.deepEqual(matching(`${flags}^(${names.join('|')})$`, [...names, 'other']), names);
});

test('a match that is interrupted after every character agrees with RE2JS', async () => {
  const atoms = String.raw`a a b K é 😀 . . \n \w \W \pL [a-c] [^a] [aA] [kK] [b] ^ $ \A \z \b \B (?i) (?s) (?m) (?U) ()`.split(
    ' ',
  );
  const { pattern: patterns } = fc.letrec<{ pattern: string }>((tie) => ({
    pattern: fc.oneof(
      { maxDepth: 4 },
      fc.constantFrom(...atoms),
      fc.array(tie('pattern'), { minLength: 2, maxLength: 3 }).map((parts) => parts.join('')),
      fc.array(tie('pattern'), { minLength: 2, maxLength: 3 }).map((parts) => `(${parts.join('|')})`),
      fc
        .tuple(tie('pattern'), fc.constantFrom('*', '+', '?', '*?', '{2}', '{0,2}'))
        .map(([body, count]) => `(?:${body})${count}`),
    ),
  }));
  const unit = fc.constantFrom('a', 'a', 'b', 'A', 'k', '\u212A', 'É', '😀', '\n', '-');
  let matches = 0;
  await fc.assert(
    fc.property(patterns, fc.array(fc.string({ unit, maxLength: 3 }), { minLength: 20, maxLength: 20 }), (text, names) => {
      const pattern = compilePattern(text);
      assert.ok('match' in pattern);
      const reference = RE2JS.compile(text);
      for (const name of names) {
        const match = pattern.match(name);
        let isMatch: boolean | null = null;
        while (isMatch === null) isMatch = match({ steps: 1 });
        assert.equal(isMatch, reference.matches(name), JSON.stringify(name));
        if (isMatch) matches++;
      }
    }),
    { numRuns: 3_000 },
  );
  assert.ok(matches > 3_000);
});

test('the estimated size bounds the compiled size of any pattern', async () => {
  const structure = String.raw`( ( ) ) ) (?: (?i) (?P<n> [ [^ ] [:alpha:] [: :] \Q \E`;
  const parts = String.raw`${structure} \] \x{41} \pL | * ? - {30} {30} {0,30} {30,} abcdefgh`;
  const patterns = fc.array(fc.constantFrom(...parts.split(' ')), { maxLength: 9, size: 'max' }).map((all) => all.join(''));
  await fc.assert(
    fc.property(patterns, (text) => {
      const pattern = compilePattern(text);
      return 'error' in pattern || RE2JS.compile(text).programSize() <= 4 * (pattern.size + 1);
    }),
    { numRuns: 10_000 },
  );
});
