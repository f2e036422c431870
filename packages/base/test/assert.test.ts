/** Tests the error messages and return values of the assertion functions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assert as expectInvariant, expectDefined, InvariantError } from '../src/assert.ts';

test('a failed assertion appends the detail to its message', () => {
  expectInvariant(true, 'base offset out of range', -1);
  assert.throws(() => expectInvariant(false, 'base offset out of range', -1), new InvariantError('base offset out of range: -1'));
  assert.throws(() => expectInvariant(false, 'no leader'), new InvariantError('no leader'));
});

test('expectDefined returns 0 and false, and throws for null and undefined', () => {
  assert.equal(expectDefined(0, 'a number'), 0);
  assert.equal(expectDefined(false, 'a flag'), false);
  assert.throws(() => expectDefined(null, 'a leader'), new InvariantError('a leader'));
  assert.throws(() => expectDefined(undefined, 'a leader'), new InvariantError('a leader'));
});
