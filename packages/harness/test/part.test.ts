/** Tests how a table of cases is divided among the rotations of the product run. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partOf } from '../src/index.ts';

test('the parts of a list contain each item once, and differ in size by at most one', () => {
  for (const length of [0, 3, 8, 25]) {
    const items = Array.from({ length }, (_item, index) => index);
    const parts = ['1/4', '2/4', '3/4', '4/4'].map((part) => partOf(items, part));
    assert.deepEqual(parts.flat(), items);
    assert.ok(parts.every((part) => Math.abs(part.length - length / 4) < 1));
    assert.deepEqual(partOf(items), items);
  }
});

test('a part that does not exist is rejected', () => {
  for (const part of ['0/4', '5/4', '2', '']) assert.throws(() => partOf([1], part), /must be from 1\/N to N\/N/);
});
