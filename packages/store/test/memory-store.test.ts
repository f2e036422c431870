/** Tests the store in memory, and uses it to test the functions that work with any store. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { checkConditionalWrites, listAll, MemoryStore, type PutOptions } from '../src/index.ts';
import { rejectsAs, testStoreContract } from './store-contract.ts';

testStoreContract('memory', () => new MemoryStore({ wallMs: Date.now }));

test('as in S3, writing the same bytes again keeps the ETag', async () => {
  const store = new MemoryStore(new ManualClock());
  const first = await store.put('a', Buffer.from('same'));
  assert.deepEqual(await store.put('a', Buffer.from('same')), first);
});

test('listAll continues past the first page', async () => {
  const store = new MemoryStore(new ManualClock());
  for (let i = 0; i < 1_001; i++) await store.put(`k/${i}`, Buffer.alloc(0));
  const keys: string[] = [];
  for await (const { key } of listAll(store, 'k/')) keys.push(key);
  assert.deepEqual(keys, store.keys());
});

for (const [option, header] of [
  ['ifMatch', /ignores If-Match/],
  ['ifAbsent', /ignores If-None-Match/],
] as const) {
  test(`a store that ignores ${option} fails the check of conditional writes`, async (t) => {
    const store = new MemoryStore(new ManualClock());
    const put = store.put.bind(store);
    t.mock.method(store, 'put', (key: string, body: Buffer, options: PutOptions) =>
      put(key, body, { ...options, [option]: undefined }),
    );
    await rejectsAs('invalid', checkConditionalWrites(store, 'check'), header);
    assert.deepEqual(store.keys(), []);
  });
}
