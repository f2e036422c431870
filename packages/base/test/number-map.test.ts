/** Tests that NumberMap and NumberSet behave like Map and Set for any number. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NumberMap, NumberSet, Prng, smallNumberBound } from '../src/index.ts';

const keys = [0, 1, -1, 0.5, smallNumberBound - 1, smallNumberBound, 2 ** 31, 2 ** 32, 2 ** 32 + 1, 2 ** 53, 2 ** 63, -(2 ** 63)];

test('NumberMap and NumberSet have the contents and order of a Map after random changes', () => {
  const prng = new Prng(1);
  const [expected, map, set] = [new Map<number, number>(), new NumberMap<number>(), new NumberSet()];
  for (let step = 0; step < 1_000; step++) {
    const key = keys[prng.below(keys.length)] as number;
    assert.deepEqual([map.get(key), map.has(key), set.has(key)], [expected.get(key), expected.has(key), expected.has(key)]);
    if (step % 3 === 0) {
      const wasThere = expected.delete(key);
      assert.deepEqual([map.delete(key), set.delete(key)], [wasThere, wasThere]);
    } else {
      expected.set(key, step);
      map.set(key, step);
      set.add(key);
    }
    assert.deepEqual([[...map], [...map.values()], map.size], [[...expected], [...expected.values()], expected.size]);
    assert.deepEqual([[...map.keys()], [...set], set.size], [[...expected.keys()], [...expected.keys()], expected.size]);
  }
});
