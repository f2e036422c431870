/** An operator sets a partition's directory aside, or copies it, under a name that looks like another topic's (B16). */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startCluster } from '@jackdaw/testing';

test('a renamed or copied partition directory becomes a stray, and is not deleted', async (context) => {
  const cluster = await startCluster();
  context.after(() => cluster.stop());
  for (const topic of ['orders', 'payments']) {
    await cluster.createTopic(topic, { partitions: 1 });
    await cluster.produce(topic, ['the only copy']);
  }
  const directory = join(cluster.directory, '1');
  await cluster.broker(1).kill();
  renameSync(join(directory, 'orders-0'), join(directory, 'orders.old-0'));
  cpSync(join(directory, 'payments-0'), join(directory, 'backup-payments-0'), { recursive: true });
  await cluster.broker(1).start();
  const suffixes = (): string[] =>
    readdirSync(directory)
      .filter((name) => /^(orders\.old|backup-payments)-0/.test(name))
      .map((name) => name.slice(name.lastIndexOf('-')));
  await cluster.waitFor('both directories have been moved', () => Promise.resolve(!suffixes().includes('-0')));
  assert.deepEqual(suffixes(), ['-stray', '-stray']);
});
