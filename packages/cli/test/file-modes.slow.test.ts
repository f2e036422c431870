/** Tests the permissions of the directories and files that a broker creates, and what `doctor` says about existing ones. */
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeDirectory } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';
import { jackdaw } from './warm-jackdaw.ts';

const skip = process.platform === 'win32';
const isOpen = (path: string): boolean => (statSync(path, { throwIfNoEntry: false })?.mode ?? 0) % 8 !== 0;

function entriesOf(directory: string): string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((name) => join(directory, name));
}

test('new directories are closed to other users, and doctor names an existing one that is open', { skip }, async (t) => {
  const umask = process.umask(0o022);
  t.after(() => process.umask(umask));
  const root = makeDirectory('modes');
  const [directory, store] = [join(root, 'cluster'), join(root, 'store')];
  for (const path of [directory, store]) mkdirSync(path);
  const config = {
    'jackdaw.backup.enable': true,
    'jackdaw.backup.encryption.key': 'k'.repeat(48),
    'jackdaw.backup.interval.ms': 500,
    'jackdaw.store.url': store,
  };
  const cluster = await startCluster({ directory, config, topics: ['salaries'] });
  t.after(() => cluster.stop());
  await cluster.produce('salaries', ['90000']);
  await cluster.waitFor('a backup', async () => readdirSync(store).length > 1);
  // LevelDB creates its files with the umask, in a directory that only the broker's user can enter.
  const entries = [...entriesOf(directory), ...entriesOf(store)].filter((path) => !path.includes('/raft/'));
  assert.ok(entries.some((path) => path.endsWith('.log')));
  assert.deepEqual(
    entries.filter((path) => isOpen(path) && !path.endsWith('.lock')),
    [],
  );

  const doctor = async (): Promise<string[]> => {
    const { stdout } = await jackdaw(['doctor', '-b', cluster.bootstrapServers]);
    return stdout.split('\n').filter((line) => line.includes('open to other users'));
  };
  assert.deepEqual(await doctor(), [
    `[warn] broker 1: ${store} is open to other users of its machine, and ACLs do not protect the files in it`,
  ]);
  chmodSync(store, 0o750);
  assert.deepEqual(await doctor(), []);
});

test('server format creates a closed directory', { skip }, async () => {
  const directory = join(makeDirectory('modes'), 'data');
  assert.equal((await jackdaw(['server', 'format', '--data-dir', directory])).code, 0);
  assert.ok(statSync(directory).isDirectory() && !isOpen(directory));
});
