/** Tests the Azure and Google stores against mocks. real-servers/emulators.ts runs the contract against the emulators. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listAll } from '../src/index.ts';
import { azure, google, sendAzureError, sendGoogleError, startListing } from './mock-clouds.ts';
import { openWith, startMock } from './mock-server.ts';
import { rejectsAs } from './store-contract.ts';

const small = Buffer.from('x');
const keys = Array.from({ length: 2_000 }, (_, i) => `points/${10_000 + i}`);
const names = keys.map((key) => `p/${key}`);

for (const cloud of [azure, google]) {
  for (const honorsStart of [true, false]) {
    const server = `a server that ${honorsStart ? 'honors' : 'ignores'} the start`;
    test(`${cloud.name}: a listing follows opaque tokens past short and empty pages, on ${server}`, async (t) => {
      const { url: endpoint, requests } = await startListing(t, cloud, names, honorsStart);
      const store = openWith(t, { ...cloud.options, endpoint });
      const listed: string[] = [];
      for await (const { key } of listAll(store, 'points/')) listed.push(key);
      assert.deepEqual(listed, keys);

      const before = requests.length;
      const { objects, isTruncated } = await store.list('points/', { startAfter: 'points/11900', maxKeys: 1 });
      assert.deepEqual([objects.map(({ key }) => key), isTruncated], [['points/11901'], true]);
      assert.equal(requests.length - before, honorsStart ? 1 : 4);
    });
  }

  test(`${cloud.name}: another server's page is neither an empty listing nor a missing object`, async (t) => {
    const { url: endpoint } = await startMock(t, ({ url = '' }, response) =>
      response.writeHead(url.includes('login') ? 200 : 404).end('<html></html>'),
    );
    const store = openWith(t, { ...cloud.options, endpoint });
    await rejectsAs('unavailable', store.list('login'), /not a complete listing/);
    for (const call of [() => store.get('a'), () => store.head('a'), () => store.delete('a')]) await rejectsAs('invalid', call());
  });
}

test('Azure: errors are classified, and do not reveal the SAS token', async (t) => {
  const cases = [
    [409, 'BlobAlreadyExists', 'preconditionFailed'],
    [412, 'ConditionNotMet', 'preconditionFailed'],
    [404, 'BlobNotFound', 'preconditionFailed'],
    [412, 'LeaseIdMissing', 'invalid'],
    [404, 'ContainerNotFound', 'invalid'],
    [403, 'AuthenticationFailed', 'denied'],
    [409, 'BlobImmutableDueToPolicy', 'denied'],
    [400, 'Md5Mismatch', 'unavailable'],
    [500, 'OperationTimedOut', 'unavailable'],
  ] as const;
  const { url: endpoint } = await startMock(t, (_request, response, number) => {
    const [status, code] = cases[number - 1] ?? [409, 'BlobArchived'];
    sendAzureError(response, status, code);
  });
  const store = openWith(t, { ...azure.options, endpoint });
  for (const [status, code, kind] of cases) {
    const message = new RegExp(`^PUT az://bucket/p/a failed: HTTP ${status} ${code}: no$`);
    await rejectsAs(kind, store.put('a', small, { ifMatch: '"0x1"' }), message);
  }
  await rejectsAs('denied', store.get('a'), /rehydrate it/);
});

test('Azure: the directories of a hierarchical namespace are not objects', async (t) => {
  const xml = azure
    .listingOf(['p/a', 'p/a/b'], null)
    .replace('<Properties>', '<Properties><ResourceType>directory</ResourceType>');
  const { url: endpoint } = await startMock(t, (_request, response) => response.end(xml));
  const { objects } = await openWith(t, { ...azure.options, endpoint }).list('');
  assert.deepEqual(objects, [{ key: 'a/b', sizeBytes: 1, etag: '"0x1"', modifiedMs: 0 }]);
});

test('Google: errors are classified', async (t) => {
  const cases = [
    [412, 'conditionNotMet', 'no', 'preconditionFailed'],
    [412, 'orgPolicyConstraintFailed', 'no', 'denied'],
    [403, 'retentionPolicyNotMet', 'no', 'denied'],
    [404, 'notFound', 'The specified bucket does not exist.', 'invalid'],
    [400, 'invalid', `Provided MD5 hash "a" doesn't match calculated MD5 hash "b".`, 'unavailable'],
    [503, 'backendError', 'no', 'unavailable'],
  ] as const;
  const { url: endpoint, requests } = await startMock(t, (_request, response, number) => {
    const failure = cases[number - 1];
    if (failure === undefined) response.writeHead(404).end('No such object: bucket/p/a');
    else sendGoogleError(response, failure[0], failure[1], failure[2]);
  });
  const store = openWith(t, { ...google.options, endpoint });
  for (const [status, , , kind] of cases)
    await rejectsAs(kind, store.put('a', small, { ifMatch: '"7"' }), new RegExp(`HTTP ${status}`));
  await rejectsAs('notFound', store.get('a'));
  // To Google, generation 0 would mean that the object must not exist.
  await rejectsAs('preconditionFailed', store.put('a', small, { ifMatch: '"0"' }));
  assert.equal(requests.length, cases.length + 1);
});

test("Azure: a blob's snapshots are deleted with it", async (t) => {
  const { url, requests } = await startMock(t, (_request, response) => response.writeHead(202).end());
  await openWith(t, { ...azure.options, endpoint: url }).delete('a');
  assert.equal(requests[0]?.headers['x-ms-delete-snapshots'], 'include');
});
