/** Compares the prefix tree with a linear scan. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { PrefixTree } from '../../src/access/prefix-tree.ts';

function prefixesOf(tree: PrefixTree<string>, name: string): string[] {
  const found: string[] = [];
  for (let node = tree.next(tree.root, name); node !== undefined; node = tree.next(node, name)) {
    if (node.value !== null) found.push(node.value);
  }
  return found;
}

test('a lookup visits exactly the stored prefixes of a name, shortest first', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'b'), minLength: 1, maxLength: 6 });
  const steps = fc.array(fc.tuple(fc.boolean(), text), { maxLength: 60 });
  const run = (changes: (readonly [isAdded: boolean, prefix: string])[], names: string[]): void => {
    const tree = new PrefixTree<string>();
    const model = new Set<string>();
    for (const [isAdded, prefix] of changes) {
      if (isAdded) {
        tree.set(prefix, prefix);
        model.add(prefix);
      } else {
        tree.delete(prefix);
        model.delete(prefix);
      }
      assert.equal(tree.get(prefix), isAdded ? prefix : null);
    }
    for (const name of [...names, ...model]) {
      const expected = [...model].filter((prefix) => name.startsWith(prefix)).toSorted((a, b) => a.length - b.length);
      assert.deepEqual(prefixesOf(tree, name), expected);
    }
  };
  await fc.assert(fc.property(steps, fc.array(text), run), { numRuns: 1_000 });
});

test('deleting all prefixes leaves no nodes', () => {
  const tree = new PrefixTree<string>();
  const prefixes = ['app-', 'app-a', 'app-b', 'application', 'b'];
  for (const prefix of prefixes) tree.set(prefix, prefix);
  for (const prefix of prefixes) tree.delete(prefix);
  assert.equal(tree.next(tree.root, 'app-a'), undefined);
  assert.equal(tree.next(tree.root, 'b'), undefined);
});
