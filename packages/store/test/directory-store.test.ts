/** Tests the directory store in one process. directory-processes.slow.test.ts covers several. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { DirectoryStore, workDirectoryName } from '../src/directory/directory-store.ts';
import { fileCall } from '../src/directory/file-calls.ts';
import { readText, rejectsAs, testStoreContract } from './store-contract.ts';

function newRoot(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-store-'));
  t.after(() => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
  return join(directory, 'store');
}

testStoreContract('directory', (t) => new DirectoryStore(newRoot(t)));

test('objects are plain files, and deleting the last one removes its folders', async (t) => {
  const root = newRoot(t);
  const store = new DirectoryStore(root);
  await store.put('a/b/c', Buffer.from('content'));
  assert.equal(readFileSync(join(root, 'a', 'b', 'c'), 'utf8'), 'content');
  await store.delete('a/b/c');
  const left = [workDirectoryName, join(workDirectoryName, 'locks'), join(workDirectoryName, 'staging')];
  assert.deepEqual(readdirSync(root, { recursive: true, encoding: 'utf8' }).toSorted(), left);
});

test('a folder is not an object, and hidden files and empty folders are not listed', async (t) => {
  const root = newRoot(t);
  const store = new DirectoryStore(root);
  await store.put('a/b', Buffer.from('x'));
  mkdirSync(join(root, 'empty', 'too'), { recursive: true });
  writeFileSync(join(root, '.DS_Store'), '');
  assert.deepEqual(await store.list('', { delimiter: '/' }), { objects: [], prefixes: ['a/'], isTruncated: false });
  await rejectsAs('notFound', store.get('a'));
  await store.delete('a');
  await rejectsAs('invalid', store.put('a/b/c', Buffer.from('x')));
  assert.equal(await readText(store, 'a/b'), 'x');
});

test("a write changes the ETag even if the old file's time is in the future", async (t) => {
  const root = newRoot(t);
  const store = new DirectoryStore(root);
  await store.put('manifest', Buffer.from('0'));
  const tomorrow = new Date(Date.now() + 86_400_000);
  utimesSync(join(root, 'manifest'), tomorrow, tomorrow);
  const etags = new Set([(await store.head('manifest'))?.etag]);
  for (let i = 1; i < 5; i++) etags.add((await store.put('manifest', Buffer.from(String(i)))).etag);
  assert.equal(etags.size, 5);
});

test('an unmounted directory is unavailable rather than empty', async (t) => {
  const root = newRoot(t);
  const store = new DirectoryStore(root);
  await store.put('manifest', Buffer.from('kept'));
  renameSync(root, `${root}.unmounted`);
  const calls = [
    store.get('manifest'),
    store.head('manifest'),
    store.list(''),
    store.put('a', Buffer.alloc(1)),
    store.delete('a'),
  ];
  await Promise.all(calls.map((call) => rejectsAs('unavailable', call)));
  renameSync(`${root}.unmounted`, root);
  assert.equal(await readText(store, 'manifest'), 'kept');
});

test('an upload that a killed process abandoned is removed once it is old', async (t) => {
  const root = newRoot(t);
  const staging = join(root, workDirectoryName, 'staging');
  for (const token of ['old', 'recent']) {
    mkdirSync(join(staging, token, token), { recursive: true });
    writeFileSync(join(staging, token, token, 'object'), 'partial');
  }
  utimesSync(join(staging, 'old'), 1, 1);
  await new DirectoryStore(root).put('a', Buffer.alloc(1));
  assert.deepEqual(readdirSync(staging), ['recent']);
});

test('a hung file system occupies only two threads, and other calls time out', async (t) => {
  const call = { name: 'hung', signal: new AbortController().signal, onProgress: () => undefined };
  let resume = (): void => undefined;
  const resumed = new Promise<void>((resolve) => (resume = resolve));
  let started = 0;
  const hung = [1, 2, 3].map(() => fileCall(call, () => (started++, resumed)));
  await rejectsAs('unavailable', new DirectoryStore(newRoot(t), 20).head('a'), /no progress for 20 ms/);
  assert.equal(started, 2);
  resume();
  await Promise.all(hung);
  assert.equal(await new DirectoryStore(newRoot(t)).head('a'), null);
});

/** Makes every fsync of a file or of a directory fail, until the returned function is called. */
async function failSyncs(t: TestContext, kind: 'file' | 'directory'): Promise<() => void> {
  const any = await open(import.meta.filename);
  const prototype = Object.getPrototypeOf(any) as FileHandle;
  await any.close();
  const { mock } = t.mock.method(prototype, 'sync', async function (this: FileHandle) {
    if ((await this.stat()).isDirectory() === (kind === 'directory')) throw Object.assign(new Error('EIO'), { code: 'EIO' });
  });
  return () => mock.restore();
}

test('an object whose content could not be synced is never stored', async (t) => {
  const store = new DirectoryStore(newRoot(t));
  await store.put('a/old', Buffer.from('old'));
  const heal = await failSyncs(t, 'file');
  for (const key of ['a/old', 'a/new']) await rejectsAs('unavailable', store.put(key, Buffer.from('new')));
  heal();
  assert.equal(await readText(store, 'a/old'), 'old');
  assert.equal(await store.head('a/new'), null);
});

test(
  'an object whose directory could not be synced is not reported as stored until a sync succeeds',
  { skip: process.platform === 'win32' && 'Windows does not sync directories' },
  async (t) => {
    const store = new DirectoryStore(newRoot(t));
    await store.put('a/other', Buffer.from('other'));
    const heal = await failSyncs(t, 'directory');
    await rejectsAs('unavailable', store.put('a/manifest', Buffer.from('new')));
    await rejectsAs('unavailable', store.get('a/manifest'));
    await rejectsAs('unavailable', store.head('a/manifest'));
    await rejectsAs('unavailable', store.list('a/'));
    assert.equal(await readText(store, 'a/other'), 'other');
    heal();
    assert.equal(await readText(store, 'a/manifest'), 'new');
  },
);
