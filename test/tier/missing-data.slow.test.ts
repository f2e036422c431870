/** Tests a tiered partition whose disk is replaced (H3), or whose store lacks a part of its tier (H4). */
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { deleteRecords } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { named, restartAll } from './disk-copy.ts';
import { listed, tiered, TieredCluster } from './tiered-cluster.ts';

const [first, second, last] = [named('first', 10), named('second', 10), named('last', 10)];

async function writeToTier(cluster: TieredCluster, values: string[]): Promise<void> {
  await cluster.jackdaw.produce('orders', values);
  await cluster.whenOffloaded('orders');
}

test('H3: on a replaced disk, the only replica continues after its tiered records, even without the store', async (context) => {
  const cluster = await TieredCluster.start(context, 3);
  const { jackdaw } = cluster;
  await jackdaw.createTopic('orders', { replicationFactor: 1, configs: tiered });
  for (const values of [first, second]) await writeToTier(cluster, values);
  const broker = jackdaw.broker(await jackdaw.waitForLeader('orders', 0));
  await broker.kill();
  rmSync(join(jackdaw.directory, String(broker.id)), { recursive: true });
  const remount = cluster.unmountStore();
  await broker.start();
  await jackdaw.produce('orders', last);
  remount();
  assert.equal(await cluster.whenOffloaded('orders'), 30);
  assert.deepEqual(await jackdaw.values('orders'), [...first, ...second, ...last]);
});

test('health names an empty store and a corrupt manifest, and recovers with the store', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw } = cluster;
  await jackdaw.createTopic('orders', { configs: tiered });
  await writeToTier(cluster, first);
  let remount = (): void => undefined;
  await restartAll(jackdaw, () => (remount = cluster.unmountStore()));
  await cluster.whenUnhealthy(/Tier unreadable: +broker 1 .*tier-id should contain[^]*mount the store/);
  await restartAll(jackdaw, remount);
  assert.deepEqual(await jackdaw.values('orders'), first);
  assert.match(await cluster.run('cluster health'), /Healthy: +yes/);
  await restartAll(jackdaw, () => writeFileSync(cluster.objects('manifest')[0] ?? '', 'corrupt'));
  await cluster.whenUnhealthy(/Tier unreadable: .*manifests of 1 partition/);
});

for (const [state, gapStart] of [
  ['has lost its folder', 3],
  ['has an older manifest', 10],
] as const) {
  test(`H4: a partition that ${state} fails the readers of the gap, until it is trimmed`, async (context) => {
    const cluster = await TieredCluster.start(context);
    const { jackdaw } = cluster;
    await jackdaw.createTopic('orders', { configs: tiered });
    await writeToTier(cluster, first);
    const [manifest = ''] = cluster.objects('manifest');
    const older = readFileSync(manifest);
    await deleteRecords(cluster.client, [{ topic: 'orders', partition: 0, beforeOffset: 3 }]);
    await writeToTier(cluster, second);
    await restartAll(jackdaw, () =>
      gapStart === 3 ? rmSync(dirname(manifest), { recursive: true }) : writeFileSync(manifest, older),
    );
    await jackdaw.produce('orders', last);
    await cluster.whenHealthReports(new RegExp(`lacks offsets ${gapStart} to 19 of orders-0`));

    assert.equal((await cluster.list('orders', listed.earliest)).offset, 3);
    for (const offset of [gapStart, 19])
      assert.equal((await cluster.fetch('orders', offset)).errorCode, ErrorCode.KAFKA_STORAGE_ERROR);
    assert.ok((await cluster.fetch('orders', 20)).sizeBytes > 0);
    if (gapStart === 3) assert.equal((await cluster.list('orders', 0)).errorCode, ErrorCode.KAFKA_STORAGE_ERROR);
    else await jackdaw.waitFor('the records before the gap', async () => (await cluster.fetch('orders', 3)).sizeBytes > 0);
    assert.equal((await cluster.list('orders', Date.now() + 60_000)).errorCode, ErrorCode.NONE);

    await cluster.whenUnhealthy(/Gap in the tier/);
    const [, command = ''] = /`jackdaw (topic trim .*?)`/.exec(await cluster.run('cluster health')) ?? [];
    assert.equal(command, 'topic trim orders:0 --before-offset 20');
    await cluster.run(`${command} --yes`);
    await cluster.whenOffloaded('orders');
    assert.deepEqual(await jackdaw.values('orders'), last);
    assert.doesNotMatch(await cluster.adminPage('/health/ready'), /tier/);
  });
}
