/** Runs the store's contract against a real S3 server. test/storage/run.sh starts the server and sets the variables. */
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { test, type TestContext } from 'node:test';
import { listAll, openStore, resolveStoreSettings, type ObjectStore, type StoreOptions } from '../../src/index.ts';
import { rejectsAs, streamed, testStoreContract } from '../store-contract.ts';

const { AWS_ENDPOINT_URL: endpoint = '', S3_BUCKET: bucket = '', S3_SERVER: server = 'S3' } = process.env;
assert.match(endpoint, /^http:\/\/127\.0\.0\.1:\d+$/, 'these tests need a server on loopback: use test/storage/run.sh');

function open(t: TestContext, options: Partial<StoreOptions> = {}): ObjectStore {
  const resolved = resolveStoreSettings({ url: `s3://${bucket}/contract/${randomUUID()}`, endpoint, ...options }, process.env);
  assert.ok(resolved.ok, JSON.stringify(resolved));
  const store = openStore(resolved.settings);
  t.after(() => store.close());
  return store;
}

testStoreContract(server, open);

test(`${server}: a large object is streamed, and read in ranges`, async (t) => {
  const store = open(t);
  const bytes = randomBytes(20 * 2 ** 20);
  await store.put('piece', streamed(bytes));
  const { body } = await store.get('piece', { range: { start: 7_000_001, length: 4 * 2 ** 20 } });
  assert.ok(body.equals(bytes.subarray(7_000_001, 7_000_001 + 4 * 2 ** 20)));
});

test(`${server}: more concurrent calls than connections all complete`, async (t) => {
  const store = open(t);
  const keys = Array.from({ length: 100 }, (_, i) => `many/${100 + i}`);
  await Promise.all(keys.map((key) => store.put(key, Buffer.from(key))));
  await Promise.all(keys.map((key) => rejectsAs('notFound', store.get(`${key}-missing`))));
  const listed: string[] = [];
  for await (const { key } of listAll(store, 'many/')) listed.push(key);
  assert.deepEqual(listed, keys);
});

test(`${server}: a wrong secret is denied, even for a large upload`, async (t) => {
  const store = open(t, { accessKeyId: process.env['AWS_ACCESS_KEY_ID'] ?? '', secretAccessKey: 'wrong' });
  await rejectsAs('denied', store.get('a'), /SignatureDoesNotMatch/);
  await rejectsAs('denied', store.put('a', Buffer.alloc(20 * 2 ** 20)));
});

test(`${server}: a missing bucket is not mistaken for a missing object`, async (t) => {
  const store = open(t, { url: 's3://no-such-bucket' });
  await rejectsAs('invalid', store.get('manifest'), /NoSuchBucket/);
  await rejectsAs('invalid', store.list(''), /NoSuchBucket/);
});
