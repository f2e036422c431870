/**
 * Tests that a cluster with temporary data skips its syncs, and that other clusters keep them.
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test, type TestContext } from 'node:test';
import { systemPlatform } from '@jackdaw/broker';
import { makeDirectory } from '@jackdaw/harness';
import { startCluster, type ClusterOptions } from '../src/index.ts';

/** Writes a record, restarts the broker, and returns whether the logs and the metadata database were synced. */
async function syncsOf(context: TestContext, options: ClusterOptions): Promise<{ logs: boolean; metadata: boolean }> {
  const names = ['dataSync', 'dataSyncNow', 'syncDirectory', 'syncDirectoryNow'] as const;
  const spies = names.map((name) => context.mock.method(systemPlatform.fs, name));
  await using cluster = await startCluster({ ...options, topics: ['orders'] });
  await cluster.produce('orders', ['one']);
  await cluster.broker(1).kill();
  await cluster.broker(1).start();
  assert.deepEqual(await cluster.values('orders', { count: 1 }), ['one']);
  return {
    logs: spies.some(({ mock }) => mock.calls.length > 0),
    metadata: readdirSync(cluster.directory, { recursive: true, encoding: 'utf8' }).some((path) => path.endsWith('sync-mark')),
  };
}

test('by default nothing is synced, and the records still survive a killed broker', async (context) => {
  assert.deepEqual(await syncsOf(context, {}), { logs: false, metadata: false });
});

test('a cluster with its own directory syncs', async (context) => {
  assert.deepEqual(await syncsOf(context, { directory: makeDirectory('syncs') }), { logs: true, metadata: true });
});

test('a cluster whose durability is set syncs', async (context) => {
  assert.deepEqual(await syncsOf(context, { config: { 'jackdaw.durability': 'fsync' } }), { logs: true, metadata: true });
});
