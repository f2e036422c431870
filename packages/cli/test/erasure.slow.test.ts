/** Tests that an erased key leaves the disks and the backup of a topic that gets no more writes. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeDirectory } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';
import { jackdaw } from './jackdaw-process.ts';

/** Returns the files below the directory that contain the text. A file that is deleted meanwhile contains nothing. */
function filesWith(directory: string, text: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => {
      try {
        return readFileSync(path).includes(text);
      } catch {
        return false;
      }
    });
}

test('a key and its value leave every replica and the backup, and other keys stay', async (context) => {
  const [directory, store] = [makeDirectory('erasure'), makeDirectory('erasure-store')];
  const config = {
    'log.cleaner.backoff.ms': 100,
    'log.retention.check.interval.ms': 200,
    'jackdaw.store.url': store,
    'jackdaw.backup.enable': true,
    'jackdaw.backup.encryption.key': 'a key for tests, which has enough characters',
    'jackdaw.backup.interval.ms': 200,
    'jackdaw.backup.retention.ms': 1_000,
  };
  const cluster = await startCluster({ brokers: 3, directory, config });
  context.after(() => cluster.stop());
  const run = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await jackdaw([...line.split(' '), '-b', cluster.bootstrapServers]);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const configs = {
    'cleanup.policy': 'compact',
    'max.compaction.lag.ms': '1000',
    'delete.retention.ms': '1000',
    'file.delete.delay.ms': '0',
  };
  await cluster.createTopic('customers', { partitions: 2, replicationFactor: 3, configs });
  await cluster.produce('customers', [
    { key: 'ada@example.com', value: 'erased-value' },
    { key: 'bob@example.com', value: 'kept-value' },
  ]);
  await cluster.waitFor('the backup', () => Promise.resolve(filesWith(store, 'erased-value').length > 0));

  await cluster.createTopic('visits');
  const erase = (topic: string) => jackdaw(['produce', topic, '-k', 'ada', '--tombstone', '-b', cluster.bootstrapServers]);
  assert.match((await erase('visits')).stderr, /visits is not compacted/);
  assert.doesNotMatch((await erase('customers')).stderr, /not compacted/);
  await run('produce customers --key ada@example.com --tombstone');
  const holders = (text: string): string[] => [...filesWith(directory, text), ...filesWith(store, text)];
  const isErased = (): boolean =>
    [...holders('erased-value'), ...holders('ada@example.com')].every((path) => path.includes('.jackdaw-journal'));
  await cluster.waitFor('the erasure', () => Promise.resolve(isErased()), 120_000);
  assert.equal(await run('consume customers --key ada@example.com --isolation-level read_uncommitted -f json'), '');
  assert.equal(await run('consume customers --latest'), 'kept-value\n');
  assert.notDeepEqual(filesWith(store, 'kept-value'), []);

  for (const broker of cluster.brokers) {
    await broker.stop();
    await broker.start();
  }
  assert.deepEqual([...holders('erased-value'), ...holders('ada@example.com')], []);
});
