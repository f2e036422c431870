/** Tests the shortening of lists in messages. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { abridged } from '../src/abridged.ts';

test('a list is complete up to the limit, and the items beyond it are counted', () => {
  assert.equal(abridged([]), '');
  assert.equal(abridged(['a', 'b', 'c']), 'a, b, c');
  assert.equal(abridged(['a', 'b', 'c', 'd']), 'a, b, c and 1 more');
  assert.equal(abridged(['a', 'b', 'c', 'd'], 1), 'a and 3 more');
});

test('the count includes the items that the caller has already left out', () => {
  assert.equal(abridged(['a', 'b'], 5, { total: 2 }), 'a, b');
  assert.equal(abridged(['a', 'b'], 5, { total: 9 }), 'a, b and 7 more');
  assert.equal(abridged(['a', 'b', 'c'], 1, { total: 9 }), 'a and 8 more');
});

test('the serial comma appears only before a count', () => {
  assert.equal(abridged(['a', 'b'], 2, { hasSerialComma: true }), 'a, b');
  assert.equal(abridged(['a', 'b', 'c'], 2, { hasSerialComma: true }), 'a, b, and 1 more');
});
