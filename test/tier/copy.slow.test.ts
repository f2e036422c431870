/** Tests a copy of a cluster that shares the store, while the original's manifests show no sign of it (H12). */
import assert from 'node:assert/strict';
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { deleteRecords, deleteTopics } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { named, restartAll } from './disk-copy.ts';
import { listed, tiered, TieredCluster } from './tiered-cluster.ts';

const [first, second] = [named('first', 10), named('second', 10)];

async function startWithTwoPieces(context: TestContext, topicConfigs = {}, brokerConfigs = {}): Promise<TieredCluster> {
  const cluster = await TieredCluster.start(context, 1, brokerConfigs);
  await cluster.jackdaw.createTopic('orders', { configs: { ...tiered, ...topicConfigs } });
  for (const values of [first, second]) {
    await cluster.jackdaw.produce('orders', values);
    await cluster.whenOffloaded('orders');
  }
  return cluster;
}

/** Copies the stopped broker's disk. Returns the function that exchanges the disk and its copy. */
function copyDisk({ jackdaw }: TieredCluster): () => void {
  const directory = join(jackdaw.directory, '1');
  cpSync(directory, `${directory}-copy`, { recursive: true });
  return () => {
    renameSync(directory, `${directory}-other`);
    renameSync(`${directory}-copy`, directory);
    renameSync(`${directory}-other`, `${directory}-copy`);
  };
}

for (const [evidence, other, brokerConfigs] of [
  ['heartbeats', null, {}],
  [
    'points',
    'heartbeats',
    {
      'jackdaw.backup.enable': 'true',
      'jackdaw.backup.interval.ms': '200',
      'jackdaw.backup.encryption.key': Buffer.alloc(32, 1).toString('base64'),
    },
  ],
] as const) {
  test(`H12: a copy changes nothing in the tier if only the original's ${evidence} are newer`, async (context) => {
    const cluster = await startWithTwoPieces(context, {}, brokerConfigs);
    const { jackdaw } = cluster;
    const inFolder = (name: string): string[] => cluster.objects('').filter((path) => new RegExp(`/${name}/\\w+$`).test(path));
    const state = (): string =>
      inFolder(evidence)
        .map((path) => (other === null ? readFileSync(path, 'utf8') : path))
        .join();
    await jackdaw.waitFor(`the first ${evidence}`, () => Promise.resolve(inFolder(evidence).length > (other === null ? 0 : 1)));
    let swap = (): void => undefined;
    let manifest = Buffer.alloc(0);
    const [manifestPath = ''] = cluster.objects('manifest');
    await restartAll(jackdaw, () => {
      swap = copyDisk(cluster);
      manifest = readFileSync(manifestPath);
    });
    for (let i = 0; i < 2; i++) {
      const before = state();
      await jackdaw.waitFor(`newer ${evidence}`, () => Promise.resolve(state() !== before));
    }
    await restartAll(jackdaw, () => {
      swap();
      // The original would not have rewritten its manifest if it had kept running.
      writeFileSync(manifestPath, manifest);
      for (const path of other === null ? [] : inFolder(other)) rmSync(path);
    });
    await cluster.whenUnhealthy(new RegExp(`Store is ahead: .*/${evidence}/`));
    await cluster.restartClient();
    await deleteTopics(cluster.client, ['orders']);
    await restartAll(jackdaw, swap);
    assert.deepEqual(await jackdaw.values('orders'), [...first, ...second]);
  });
}

/** Lets a copy of the stopped original delete the records below `beforeOffset`, and then claims the store in the original. */
async function deleteInCopy(cluster: TieredCluster, beforeOffset: number, piecesLeft: number): Promise<void> {
  const { jackdaw } = cluster;
  let swap = (): void => undefined;
  await restartAll(jackdaw, () => (swap = copyDisk(cluster)));
  await deleteRecords(cluster.client, [{ topic: 'orders', partition: 0, beforeOffset }]);
  await jackdaw.waitFor('the deletion', () => Promise.resolve(cluster.objects('.piece').length === piecesLeft));
  await restartAll(jackdaw, swap);
  await cluster.whenUnhealthy(/Store is ahead/);
  assert.match(await cluster.run('cluster claim-store --yes'), /the store is claimed/);
  await cluster.restartClient();
}

test('H12: after a claim, the records that a copy has deleted are readable if their objects remain', async (context) => {
  const cluster = await startWithTwoPieces(context, { 'file.delete.delay.ms': '600000' });
  await deleteInCopy(cluster, 20, 2);
  assert.deepEqual(await cluster.jackdaw.values('orders'), [...first, ...second]);
  await restartAll(cluster.jackdaw);
  assert.deepEqual(await cluster.jackdaw.values('orders'), [...first, ...second]);
  assert.match(await cluster.run('cluster health'), /Healthy: +yes/);
});

for (const [beforeOffset, piecesLeft, gapEnd] of [
  [15, 1, 10],
  [20, 0, 20],
] as const) {
  test(`H12: after a claim, the ${gapEnd} records whose objects a copy has deleted are a gap`, async (context) => {
    const cluster = await startWithTwoPieces(context);
    await deleteInCopy(cluster, beforeOffset, piecesLeft);
    const gap = new RegExp(`Gap in the tier: .*offsets 0 to ${gapEnd - 1} of orders-0`);
    await cluster.whenUnhealthy(gap);
    await restartAll(cluster.jackdaw);
    await cluster.whenUnhealthy(gap);
    assert.equal((await cluster.list('orders', listed.earliest)).offset, 0);
    assert.equal((await cluster.fetch('orders', 0)).errorCode, ErrorCode.KAFKA_STORAGE_ERROR);
    await cluster.run(`topic trim orders:0 --before-offset ${gapEnd} --yes`);
    assert.deepEqual(await cluster.jackdaw.values('orders'), [...first, ...second].slice(gapEnd));
  });
}
