/** Tests watching a drain that another operator cancels. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from '@jackdaw/testing';
import { jackdaw } from './jackdaw-process.ts';

test('drain --watch fails once the drain is cancelled', async (t) => {
  const cluster = await startCluster({ brokers: 3, topics: { orders: { partitions: 6, replicationFactor: 1 } } });
  t.after(() => cluster.stop());
  const run = (line: string) => jackdaw([...line.split(' '), '-b', cluster.bootstrapServers]);
  assert.equal((await run('cluster balance --pause')).code, 0);
  const watching = run('broker drain 2 --watch --interval 100ms');
  await cluster.waitFor('the drain to be cancelled', async () => (await run('broker drain 2 --cancel')).code === 0);
  const { code, stderr } = await watching;
  assert.match(stderr, /DRAIN_CANCELLED: broker 2: the drain was cancelled with \d replica\(s\) left/);
  assert.equal(code, 1);
});
