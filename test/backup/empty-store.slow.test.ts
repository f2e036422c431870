/** Tests a backup whose store has lost its points (H12), and the checks that find a backup which protects nothing. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { describeBackup } from '@jackdaw/client';
import { restartAll } from '../tier/disk-copy.ts';
import { fastTier, tiered } from '../tier/tiered-cluster.ts';
import { BackedUpCluster } from './backed-up-cluster.ts';

test('H12: the backup fails in an empty store, until the store is back or the backup is started over', async (t) => {
  const cluster = await BackedUpCluster.start(t, { topics: { orders: { partitions: 1 } } });
  const { jackdaw } = cluster;
  const store = join(cluster.directory, 'store');
  await jackdaw.produce('orders', ['one']);
  await cluster.nextPoint();
  await cluster.expect('backup start-over --yes', 1, /POINTS_NOT_MISSING/);

  await restartAll(jackdaw, () => renameSync(store, `${store}-away`));
  await cluster.whenHealthReports(/has none of the points/);
  await cluster.expect('backup status --exit-code', 1, /failing[^]*jackdaw backup start-over/);
  assert.match(await cluster.adminPage('/metrics'), /^jackdaw_backup_failing 1$/m);
  assert.match(await cluster.adminPage('/api/v1/attention'), /"backupProblems":.*has none of the points/);
  assert.equal(existsSync(store), false);
  renameSync(`${store}-away`, store);
  await cluster.nextPoint();

  await restartAll(jackdaw, () => rmSync(store, { recursive: true }));
  await cluster.startOver();
  await cluster.nextPoint();
  await jackdaw.stop();
  assert.deepEqual(await (await cluster.restore({})).values('orders'), ['one']);
});

test('H12: a single restore point is enough to make an empty store a failure', async (t) => {
  const cluster = await BackedUpCluster.start(t, { config: { 'jackdaw.backup.interval.ms': 3_600_000 } });
  const { jackdaw } = cluster;
  // The leader records its first point right after it has written it, so a later metadata change shows that it has.
  await jackdaw.waitFor('a point', async () => (await describeBackup(cluster.client)).newestPoint !== null);
  await jackdaw.createTopic('later');
  await restartAll(jackdaw, () => rmSync(join(cluster.directory, 'store'), { recursive: true }));
  await cluster.whenHealthReports(/has none of the points/);
});

test('a cluster that is wiped tiers and backs up into the same store without a command', async (t) => {
  const cluster = await BackedUpCluster.start(t, { config: fastTier });
  const { jackdaw } = cluster;
  const fill = async (value: string): Promise<void> => {
    await jackdaw.createTopic('orders', { partitions: 1, configs: tiered });
    await jackdaw.produce('orders', [value]);
    await jackdaw.waitFor('the tier', async () =>
      /remotelogmetadatacount\{topic="orders"\} 1/.test(await cluster.adminPage('/metrics')),
    );
    await cluster.nextPoint();
  };
  await fill('before');
  await restartAll(jackdaw, () => rmSync(join(jackdaw.directory, '1'), { recursive: true }));
  await fill('after');
  assert.deepEqual(await jackdaw.values('orders'), ['after']);
  assert.doesNotMatch(await cluster.adminPage('/health/ready'), /warnings/);
});

test('verify and rehearse fail if the newest point is over a day old, but a restore does not', async (t) => {
  const now = Date.now.bind(Date);
  const clock = t.mock.method(Date, 'now', () => now() - 25 * 3_600_000);
  const cluster = await BackedUpCluster.start(t);
  const point = await cluster.nextPoint();
  await cluster.jackdaw.broker(1).stop();
  clock.mock.restore();
  const source = '--from store --key-file key';
  await cluster.expect(`backup verify ${source}`, 1, /stale[^]*over a day/);
  await cluster.expect(`backup rehearse ${source}`, 1, /failed[^]*over a day/);
  await cluster.expect(`backup verify ${source} --point ${point}`, 0, /intact/);
  await cluster.expect(`backup verify ${source} --at -1h`, 0, /intact/);
  await cluster.expect(`restore ${source} --data-dir restored/1 --broker-ids 1`, 0);
});

test('check-config refuses a store inside a data directory, also behind a link', async (t) => {
  const cluster = await BackedUpCluster.start(t);
  mkdirSync(join(cluster.directory, 'data'));
  symlinkSync('data', join(cluster.directory, 'link'));
  const check = (path: string): string =>
    `server check-config --data-dir data --set jackdaw.store.url=${join(cluster.directory, path)}`;
  for (const path of ['data', 'data/store', 'link/store']) await cluster.expect(check(path), 2, /is inside .* \(log\.dirs\)/);
  await cluster.expect(check('data-store'), 0);
});
