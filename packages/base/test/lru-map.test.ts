/** Tests the eviction order of LruMap. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LruMap } from '../src/index.ts';

test('a full LruMap evicts the entry that was set longest ago, even if it has been read since', () => {
  const map = new LruMap<string, number>(2);
  map.set('a', 1);
  map.set('b', 2);
  map.set('a', 3);
  assert.equal(map.get('b'), 2);
  map.set('c', 4);
  assert.deepEqual(Object.fromEntries(map), { a: 3, c: 4 });
});

test('deleting an entry of a full LruMap makes room for another', () => {
  const map = new LruMap<string, number>(2);
  map.set('a', 1);
  map.set('b', 2);
  map.delete('b');
  map.set('c', 3);
  assert.deepEqual(Object.fromEntries(map), { a: 1, c: 3 });
});
