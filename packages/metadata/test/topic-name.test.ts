/** Tests topic name validation, name collisions and internal topics. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasCollisionChars, invalidTopicName, isInternalTopic, unifyCollisionChars } from '../src/index.ts';

test('names of letters, digits, dot, underscore and hyphen up to 249 characters are valid', () => {
  for (const name of ['a', 'A-b_c.9', '...', '__proto__', 'constructor', 'x'.repeat(249)])
    assert.equal(invalidTopicName(name), null);
});

test("path traversal and other illegal names are rejected with Kafka's message", () => {
  const bad = ['', '.', '..', '../x', 'a/b', 'a\0b', '%2e%2e/', 'naïve', 'a b', 'x'.repeat(250), '\u202Eabc', 'a\n'];
  for (const name of bad) assert.match(invalidTopicName(name) ?? '', /^Topic name is invalid: /);
  assert.equal(invalidTopicName('..'), "Topic name is invalid: '..' is not allowed");
});

test('only dots and underscores cause name collisions', () => {
  assert.equal(unifyCollisionChars('a.b_c'), 'a_b_c');
  assert.equal(hasCollisionChars('a-b'), false);
});

test("Kafka's internal topics are recognized", () => {
  assert.equal(isInternalTopic('__consumer_offsets'), true);
  assert.equal(isInternalTopic('offsets'), false);
});
