/** Compares YoungSet and YoungMap with the built-in collections, and checks that they keep no deleted entry alive. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Prng } from '../src/prng.ts';
import { YoungMap, YoungSet } from '../src/young-collections.ts';

interface Collection extends Iterable<unknown> {
  readonly size: number;
  has(key: number): boolean;
  delete(key: number): boolean;
  clear(): void;
}

/** Applies random operations, also inside nested and abandoned iterations, and returns everything that they observed. */
function observe(seed: number, collection: Collection, add: (key: number, value: number) => unknown): unknown[] {
  const prng = new Prng(seed);
  const keyCount = prng.between(1, 12);
  const seen: unknown[] = [];
  const operate = (depth: number): void => {
    const [choice, key] = [prng.between(0, 100), prng.between(0, keyCount)];
    if (choice < 45) add(key, seen.length);
    else if (choice < 92) seen.push(collection.delete(key));
    else if (choice < 94) collection.clear();
    else if (depth < 2) {
      for (const entry of collection) {
        seen.push(entry);
        if (prng.between(0, 5) === 0) break;
        for (let left = prng.between(0, 20); left > 0; left--) operate(depth + 1);
      }
    }
    seen.push(collection.size, collection.has(key));
  };
  for (let step = 0; step < 300; step++) operate(0);
  return seen;
}

test('a YoungSet behaves like a Set, also when it changes during an iteration', () => {
  for (let seed = 0; seed < 50; seed++) {
    const [actual, expected] = [new YoungSet<number>(), new Set<number>()].map((set) =>
      observe(seed, set, (key) => set.add(key)),
    );
    assert.deepEqual(actual, expected, `seed ${seed}`);
  }
});

test('a YoungMap behaves like a Map, also when it changes during an iteration', () => {
  for (let seed = 0; seed < 50; seed++) {
    const maps = [new YoungMap<number, number>(), new Map<number, number>()];
    const [actual, expected] = maps.map((map) => [
      observe(seed, map, (key, value) => map.set(key, value)),
      [...map.keys()].map((key) => map.get(key)),
      [...map.values()],
    ]);
    assert.deepEqual(actual, expected, `seed ${seed}`);
  }
});

test('entries that come and go do not grow the old generation', () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const oldBytes = (): number => getHeapSpaceStatistics().find((space) => space.space_name === 'old_space')?.space_used_size ?? 0;
  const [set, map] = [new YoungSet<object>(), new YoungMap<object, number>()];
  const permanent = {};
  set.add(permanent);
  map.set(permanent, 0);
  collect();
  collect();
  const before = oldBytes();
  let peak = before;
  for (let request = 0; request < 100_000; request++) {
    const entry = {};
    set.add(entry);
    map.set(entry, request);
    // Listeners remove themselves while they are notified, and such an iteration may end early.
    for (const other of set) if (other === entry && set.delete(entry)) break;
    map.delete(entry);
    if (request % 1_000 === 0) peak = Math.max(peak, oldBytes());
  }
  // The built-in collections add more than 10 MB.
  assert.ok(peak - before < 1 << 20, `the old generation grew by ${peak - before} bytes`);
});
