/** Tests the stores against mocks of the providers that cannot run here. docs/reference/object-store.md lists them. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, test } from 'node:test';
import { checkConditionalWrites } from '../src/index.ts';
import { startBucket } from './mock-bucket.ts';
import { azure, google, sendAzureError, startThrottledGoogleObject } from './mock-clouds.ts';
import { openWith, startMock } from './mock-server.ts';
import { readText, rejectsAs, streamed } from './store-contract.ts';

const [one, two] = [Buffer.from('one'), Buffer.from('two')];

for (const [isAmazon, header] of [
  [true, 'x-amz-checksum-crc32'],
  [false, 'content-md5'],
] as const) {
  test(`every upload has a signed ${header}, as Object Lock requires`, async (t) => {
    const { store, requests } = await startBucket(t, { isAmazon });
    await checkConditionalWrites(store, 'check');
    const bytes = randomBytes(2 ** 21 + 1);
    for (const body of [Buffer.alloc(0), bytes, streamed(bytes)]) await store.put('piece', body);
    assert.ok((await store.get('piece')).body.equals(bytes));
    const puts = requests.filter(({ method }) => method === 'PUT');
    assert.equal(puts.length, 7);
    for (const { headers } of puts) assert.match(headers.authorization ?? '', new RegExp(`SignedHeaders=\\S*${header}`));
  });

  test(`an upload that does not match its ${header} is not stored, and can be retried`, async (t) => {
    const { store } = await startBucket(t, { isAmazon, inTransit: (body) => (body.equals(two) ? Buffer.from('twp') : body) });
    await store.put('a', one);
    await rejectsAs('unavailable', store.put('a', two), /BadDigest/);
    assert.equal(await readText(store, 'a'), 'one');
  });
}

test('Ceph: an ETag loses its quotes once the server has rejected a condition that holds', async (t) => {
  const { store, requests } = await startBucket(t, { matches: (header, md5) => header === md5 });
  await checkConditionalWrites(store, 'check');
  const { etag } = await store.put('manifest', one);
  await store.put('manifest', two, { ifMatch: etag });
  await rejectsAs('preconditionFailed', store.put('manifest', one, { ifMatch: etag }));
  assert.equal(await readText(store, 'manifest'), 'two');
  assert.equal(requests.filter(({ headers }) => headers['if-match']?.startsWith('"')).length, 1);
});

test('an outdated ETag is never sent without quotes, which a server might ignore', async (t) => {
  const { store } = await startBucket(t, { matches: (header, md5) => !header.startsWith('"') || header === `"${md5}"` });
  const { etag } = await store.put('manifest', one);
  await store.put('manifest', two);
  await rejectsAs('preconditionFailed', store.put('manifest', one, { ifMatch: etag }));
  assert.equal(await readText(store, 'manifest'), 'two');
});

test('a server that rejects quoted ETags and ignores unquoted ones fails the check', async (t) => {
  const { store } = await startBucket(t, { matches: (header) => !header.startsWith('"') });
  await rejectsAs('invalid', checkConditionalWrites(store, 'check'), /ignores If-Match/);
});

test('Backblaze B2: the error names the missing feature', async (t) => {
  const { store } = await startBucket(t, {
    rejectWrite: (headers) => ('if-none-match' in headers ? [501, 'NotImplemented'] : null),
  });
  await rejectsAs('invalid', checkConditionalWrites(store, 'check'), /HTTP 501.*needs a store that supports S3's conditional/);
});

// These tests wait for the store's backoff, so they run side by side.
describe('throttling', { concurrency: true }, () => {
  test('Cloudflare R2: the check passes although a key accepts one write per second', async (t) => {
    const writtenMs = new Map<string, number>();
    const { store } = await startBucket(t, {
      rejectWrite: (_headers, key) => {
        if (performance.now() - (writtenMs.get(key) ?? -Infinity) < 1_000) return [429, 'TooManyRequests'];
        writtenMs.set(key, performance.now());
        return null;
      },
    });
    await checkConditionalWrites(store, 'check');
    assert.equal(await store.head('check'), null);
  });

  test('Google: the check passes although an object accepts one write per second', async (t) => {
    const { url: endpoint, requests } = await startThrottledGoogleObject(t);
    const store = openWith(t, { ...google.options, endpoint });
    await checkConditionalWrites(store, 'check');
    assert.equal(await store.head('check'), null);
    assert.ok(requests.length > 7, 'some writes were throttled');
  });

  test('Azure: a write is sent again while the server is busy, and a read is left to its caller', async (t) => {
    const { url: endpoint } = await startMock(t, (_request, response, number) =>
      number === 3 ? response.writeHead(201, { etag: '"0x2"' }).end() : sendAzureError(response, 503, 'ServerBusy'),
    );
    const store = openWith(t, { ...azure.options, endpoint });
    await rejectsAs('unavailable', store.get('a'), /ServerBusy/);
    assert.deepEqual(await store.put('a', one, { ifAbsent: true }), { etag: '"0x2"' });
  });

  test('Azure: a failed condition after a busy server is unavailable, because the first attempt may have written', async (t) => {
    const { url: endpoint } = await startMock(t, (_request, response, number) =>
      number === 1 ? sendAzureError(response, 503, 'ServerBusy') : sendAzureError(response, 409, 'BlobAlreadyExists'),
    );
    await rejectsAs('unavailable', openWith(t, { ...azure.options, endpoint }).put('a', one, { ifAbsent: true }), /ServerBusy/);
  });

  test('a write that stays throttled is unavailable after four attempts', async (t) => {
    const { store, requests } = await startBucket(t, { rejectWrite: () => [429, 'TooManyRequests'] });
    await rejectsAs('unavailable', store.put('a', one), /HTTP 429/);
    assert.equal(requests.length, 4);
  });
});
