/** Tests the notation that the CLI and the console share. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aclResourceName, parseAclResourceName, parseHeader, parseInteger, quotaTypes } from '../src/notation/exports.ts';

test('an ACL resource name with a trailing * is a prefix, and is printed as it was typed', () => {
  assert.deepEqual(parseAclResourceName('blue-*'), { name: 'blue-', isPrefix: true });
  for (const text of ['blue-*', 'blue', '*']) {
    const { name, isPrefix } = parseAclResourceName(text);
    assert.equal(aclResourceName(name, isPrefix), text);
  }
});

test('a header is split at its first colon or equals sign', () => {
  assert.deepEqual(parseHeader('url=http://a?b=c'), { key: 'url', value: 'http://a?b=c' });
  assert.equal(parseHeader('name'), '"name" is not name:value');
});

test('the error for an invalid count quotes the input', () => {
  assert.deepEqual(
    ['6', '1,000', '0'].map((text) => parseInteger(text, { min: 1, max: 9 })),
    [6, '"1,000" is not a whole number', '0 is outside 1..9'],
  );
});

test('every quota accepts its example, and shows a fraction without rounding it to zero', () => {
  for (const { key, parse, show, example } of quotaTypes) {
    assert.notEqual(parse(example), null, key);
    assert.match(show(0.4), /^0\.4/, key);
  }
});
