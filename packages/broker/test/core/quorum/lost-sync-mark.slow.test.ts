/** Tests voters whose sync mark is lost, which would hide a truncated metadata log. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { openLevelDatabase } from '../../../src/runtime/database/level-database.ts';
import { LogVerification } from '../../../src/core/quorum/log-verification.ts';

const electionTimeoutMs = 300;

async function startThree(t: TestContext): Promise<TestCluster> {
  const config = { 'controller.quorum.election.timeout.ms': electionTimeoutMs };
  const cluster = await startCluster({ brokers: 3, topics: ['orders'], config: { ...config, 'jackdaw.durability': 'fsync' } });
  t.after(() => cluster.stop());
  await cluster.waitForIsr('orders', 3);
  return cluster;
}

function raftPath(cluster: TestCluster, id: number, name = ''): string {
  return join(cluster.directory, String(id), 'raft', name);
}

test('a voter with a truncated log and a damaged sync mark forms no quorum with a voter that is behind', async (t) => {
  const cluster = await startThree(t);
  await cluster.broker(3).kill();
  await cluster.waitForIsr('orders', 2);
  const logName = readdirSync(raftPath(cluster, 1)).find((name) => name.endsWith('.log')) ?? assert.fail();
  const { size } = statSync(raftPath(cluster, 1, logName));
  await cluster.createTopic('late', { replicationFactor: 2 });
  await cluster.produce('late', ['acknowledged']);
  await Promise.all([cluster.broker(1).kill(), cluster.broker(2).kill()]);
  truncateSync(raftPath(cluster, 1, logName), size);
  writeFileSync(raftPath(cluster, 1, 'sync-mark'), 'garbage');

  const starts = Promise.all([cluster.broker(1).start(), cluster.broker(3).start()]);
  // Only time can show that there is no election. An unrestricted voter would be elected within five timeouts.
  const pause = new Promise((resolve) => setTimeout(resolve, 12 * electionTimeoutMs, 'waiting'));
  assert.equal(await Promise.race([starts, pause]), 'waiting');
  await Promise.all([starts, cluster.broker(2).start()]);
  assert.deepEqual(await cluster.values('late', { count: 1 }), ['acknowledged']);

  // Node 1 has caught up, so it counts again, also after a restart.
  await cluster.waitForIsr('orders', 3);
  await Promise.all([cluster.broker(1).stop(), cluster.broker(2).kill()]);
  await cluster.broker(1).start();
  await cluster.createTopic('after', { replicationFactor: 1 });
});

test('a cluster starts after every sync mark was removed, as after restoring a backup', async (t) => {
  const cluster = await startThree(t);
  await cluster.produce('orders', ['kept']);
  await Promise.all(cluster.brokers.map((broker) => broker.stop()));
  for (const id of [1, 2, 3]) rmSync(raftPath(cluster, id, 'sync-mark'));
  await Promise.all(cluster.brokers.map((broker) => broker.start()));
  assert.deepEqual(await cluster.values('orders', { count: 1 }), ['kept']);
});

test("verification is pending across restarts once a mark is lost, but not in an older release's database", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-verification-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const run = async (work: 'olderRelease' | 'start' | 'catchUp'): Promise<boolean | undefined> => {
    const database = await openLevelDatabase(directory);
    const verification = work === 'olderRelease' ? null : await LogVerification.load(database);
    if (work === 'catchUp') await verification?.complete();
    await database.write([{ type: 'put', key: 'other', value: Buffer.from('value') }], true);
    await database.close();
    return verification?.isPending;
  };
  await run('olderRelease');
  rmSync(join(directory, 'sync-mark'));
  assert.equal(await run('start'), false);
  rmSync(join(directory, 'sync-mark'));
  assert.deepEqual([await run('start'), await run('start')], [true, true]);
  await run('catchUp');
  assert.equal(await run('start'), false);
});
