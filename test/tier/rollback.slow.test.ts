/** Tests disks that are older than the store: nothing changes until the store is claimed (H12), and then the log wins (H3). */
import assert from 'node:assert/strict';
import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { deleteRecords, deleteTopics } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { copyDisks, named, restartAll } from './disk-copy.ts';
import { listed, tiered, TieredCluster, valuesOf } from './tiered-cluster.ts';

const keptOnDisk = { ...tiered, 'local.retention.ms': '3600000' };
const [old, base, undone, real] = [named('old', 10), named('base', 100), named('undone', 100), named('real', 150)];

async function offload(cluster: TieredCluster): Promise<void> {
  assert.equal(await cluster.configure('orders', tiered), null);
  await cluster.whenOffloaded('orders');
}

async function claimStore(cluster: TieredCluster): Promise<void> {
  await cluster.whenHealthReports(/jackdaw cluster claim-store/);
  assert.match(await cluster.run('cluster claim-store --yes'), /the store is claimed/);
}

/** In the copy, the `old` records are only in the store, and the `base` records only on disk. `undone` follows the copy. */
async function copyAndContinue(cluster: TieredCluster, restarts = 0): Promise<() => void> {
  const { jackdaw } = cluster;
  await jackdaw.createTopic('orders', { configs: tiered });
  await jackdaw.produce('orders', old);
  await cluster.whenOffloaded('orders');
  assert.equal(await cluster.configure('orders', keptOnDisk), null);
  await jackdaw.produce('orders', base);
  const rollBack = await copyDisks(jackdaw);
  for (let i = 0; i < restarts; i++) await restartAll(jackdaw);
  await jackdaw.produce('orders', undone);
  await offload(cluster);
  return rollBack;
}

/** Writes the `real` records in a leader epoch that the store has seen, and lets only a later leader reach the store. */
async function rollBackWithoutStore(cluster: TieredCluster, rollBack: () => void): Promise<void> {
  let remount = (): void => undefined;
  await restartAll(cluster.jackdaw, () => {
    rollBack();
    remount = cluster.unmountStore();
  });
  await cluster.jackdaw.produce('orders', real);
  await restartAll(cluster.jackdaw, remount);
  await claimStore(cluster);
}

async function expectInTier(cluster: TieredCluster, values: readonly string[]): Promise<void> {
  await offload(cluster);
  assert.deepEqual(await cluster.jackdaw.values('orders'), values);
  assert.doesNotMatch(await cluster.adminPage('/health/ready'), /tier/);
}

for (const [epoch, brokers, restarts] of [
  ['the same', 1, 0],
  ['a later', 3, 2],
] as const) {
  test(`H3: after a rollback, the log replaces the records in a manifest of ${epoch} leader epoch`, async (context) => {
    const cluster = await TieredCluster.start(context, brokers);
    await restartAll(cluster.jackdaw, await copyAndContinue(cluster, restarts));
    await cluster.restartClient();
    await claimStore(cluster);
    await cluster.jackdaw.produce('orders', real);
    await expectInTier(cluster, [...old, ...base, ...real]);
    assert.match(cluster.jackdaw.logs(), /tiered records of orders-0 from offset 10 to 210 are replaced/);
  });
}

test('H3: a rollback is noticed although the leader epochs of the log and the manifest agree', async (context) => {
  const cluster = await TieredCluster.start(context);
  await rollBackWithoutStore(cluster, await copyAndContinue(cluster));
  await expectInTier(cluster, [...old, ...base, ...real]);
});

test('H1: a deletion that was rolled back removes nothing from the disk', async (context) => {
  const cluster = await TieredCluster.start(context);
  const rollBack = await copyAndContinue(cluster);
  await deleteRecords(cluster.client, [{ topic: 'orders', partition: 0, beforeOffset: 210 }]);
  await cluster.jackdaw.waitFor('the deletion', () => Promise.resolve(cluster.objects('.piece').length === 0));
  await rollBackWithoutStore(cluster, rollBack);
  await cluster.whenHealthReports(/lacks offsets 0 to 9 of orders-0/);
  await cluster.run('topic trim orders:0 --before-offset 10 --yes');
  await expectInTier(cluster, [...base, ...real]);
});

test('a topic that was deleted after the copy returns with the records on its disks', async (context) => {
  const cluster = await TieredCluster.start(context);
  const rollBack = await copyAndContinue(cluster);
  // After the purge, only the heartbeat shows that the store is ahead. The metadata of the copy may already have the next one.
  const heartbeat = (): number => {
    const path = cluster.objects('').find((one) => /heartbeats.[\w-]+$/.test(one));
    return path === undefined ? 0 : Number(readFileSync(path, 'utf8'));
  };
  const atCopy = heartbeat();
  await cluster.jackdaw.waitFor('two heartbeats', () => Promise.resolve(heartbeat() >= atCopy + 2));
  await deleteTopics(cluster.client, ['orders']);
  await cluster.jackdaw.waitFor('the purge', () => Promise.resolve(cluster.objects('manifest').length === 0));
  await restartAll(cluster.jackdaw, rollBack);
  await claimStore(cluster);
  await cluster.whenHealthReports(/jackdaw topic trim orders:0 --before-offset 10/);
  await cluster.run('topic trim orders:0 --before-offset 10 --yes');
  await expectInTier(cluster, base);
});

test('H12: a copy changes nothing in the store, even after restarts and the deletion of a topic', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw } = cluster;
  const switchToCopy = await copyAndContinue(cluster);
  assert.match(await cluster.run('cluster claim-store --yes'), /nothing was changed/);
  const contents = (): Buffer[] =>
    [...cluster.objects('manifest'), ...cluster.objects('.piece')].map((path) => readFileSync(path));
  let original: Buffer[] = [];
  await restartAll(jackdaw, () => {
    switchToCopy();
    original = contents();
  });
  await cluster.whenHealthReports(/jackdaw cluster claim-store/);
  for (let i = 0; i < 2; i++) await restartAll(jackdaw);
  await cluster.restartClient();
  await jackdaw.produce('orders', real);
  await deleteTopics(cluster.client, ['orders']);
  assert.match(await cluster.run('cluster health'), /Store is ahead: .*it has a newer[^]*jackdaw cluster claim-store/);
  assert.match(await cluster.run('cluster claim-store'), /requires confirmation/);
  assert.deepEqual(contents(), original);
  await claimStore(cluster);
  await jackdaw.waitFor('the purge', () => Promise.resolve(contents().length === 0));
});

test('H12: the snapshot of a running broker is noticed, although the leader epoch has not changed since', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw } = cluster;
  await jackdaw.createTopic('orders', { configs: tiered });
  await jackdaw.produce('orders', old);
  await cluster.whenOffloaded('orders');
  const directory = join(jackdaw.directory, '1');
  // The copy fails if the broker removes a file meanwhile.
  await retryUntil('a snapshot', () => {
    rmSync(`${directory}-copy`, { recursive: true, force: true });
    cpSync(directory, `${directory}-copy`, { recursive: true, filter: (path) => !/(sync-mark|\.lock)$/.test(path) });
    return Promise.resolve(true);
  });
  await jackdaw.produce('orders', undone);
  await cluster.whenOffloaded('orders');
  await restartAll(jackdaw, () => {
    rmSync(directory, { recursive: true });
    renameSync(`${directory}-copy`, directory);
  });
  await claimStore(cluster);
  await cluster.restartClient();
  await jackdaw.produce('orders', real);
  await expectInTier(cluster, [...old, ...real]);
});

test('an ordinary restart keeps the pieces of records that are still on disk', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw } = cluster;
  await jackdaw.createTopic('orders', { configs: keptOnDisk });
  await jackdaw.produce('orders', valuesOf(3_000));
  await jackdaw.waitFor('a piece', async () => (await cluster.list('orders', listed.latestTiered)).offset > 0);
  await restartAll(jackdaw);
  await jackdaw.broker(1).kill();
  await jackdaw.broker(1).start();
  await expectInTier(cluster, valuesOf(3_000));
  assert.equal(cluster.objects('.piece').filter((path) => path.includes(`${'0'.repeat(20)}-`)).length, 1);
});
