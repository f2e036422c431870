/** Tests which failures end a round of deletions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Deletions, StoreError, type StoreErrorKind } from '../src/index.ts';

/** Deletes 100 objects in turn, of which the first 50 fail. */
async function deleteWith(kind: StoreErrorKind): Promise<{ calls: number; deleted: number; problem: string | null }> {
  let [calls, deleted] = [0, 0];
  const deletions = new Deletions((key) => (++calls <= 50 ? Promise.reject(new StoreError(kind, key)) : Promise.resolve()));
  for (let i = 0; i < 100; i++) if (await deletions.delete(`object ${i}`)) deleted++;
  return { calls, deleted, problem: deletions.problem };
}

test('objects that the store refuses to delete are counted, and do not stop the others', async () => {
  assert.deepEqual(await deleteWith('denied'), { calls: 100, deleted: 50, problem: 'object 0 (and 49 more)' });
});

test('a store that is down is not asked for every object', async () => {
  assert.deepEqual(await deleteWith('unavailable'), { calls: 8, deleted: 0, problem: 'object 0 (and 7 more)' });
});
