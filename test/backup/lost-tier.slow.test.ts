/** Tests the backup of a cluster in which a tiered partition cannot get its manifest. */
import assert from 'node:assert/strict';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { deleteRecords, listOffsets } from '@jackdaw/client';
import { named, restartAll } from '../tier/disk-copy.ts';
import { fastTier, tiered } from '../tier/tiered-cluster.ts';
import { BackedUpCluster } from './backed-up-cluster.ts';

const [before, after] = [named('before', 10), named('after', 10)];

/** Returns a cluster whose topic `clicks` has its records only in the tier and the backup. */
async function startOffloaded(t: TestContext): Promise<BackedUpCluster> {
  const cluster = await BackedUpCluster.start(t, { config: fastTier, topics: { orders: { partitions: 1 } } });
  const { jackdaw } = cluster;
  await jackdaw.createTopic('clicks', { partitions: 1, configs: tiered });
  await jackdaw.produce('clicks', before);
  const firstSegment = `${'0'.repeat(20)}.log`;
  await jackdaw.waitFor('the records to leave the disk', () =>
    Promise.resolve(!readdirSync(join(jackdaw.directory, '1', 'clicks-0')).includes(firstSegment)),
  );
  await deleteRecords(cluster.client, [{ topic: 'clicks', partition: 0, beforeOffset: 3 }]);
  await cluster.nextPoint();
  return cluster;
}

function objectNamed({ directory }: BackedUpCluster, name: string): string {
  const store = join(directory, 'store');
  const path = readdirSync(store, { recursive: true, encoding: 'utf8' }).find((one) => basename(one) === name);
  assert.ok(path !== undefined, `the store has no ${name}`);
  return join(store, path);
}

for (const [state, damage] of [
  ['missing', (path: string) => rmSync(path)],
  ['corrupt', (path: string) => writeFileSync(path, 'not a manifest')],
] as const) {
  test(`restore points continue if a manifest is ${state}, and keep the tiered records`, async (t) => {
    const cluster = await startOffloaded(t);
    const { jackdaw } = cluster;
    await restartAll(jackdaw, () => damage(objectNamed(cluster, 'manifest')));
    for (const topic of ['orders', 'clicks']) await jackdaw.produce(topic, after);
    await cluster.nextPoint();
    await jackdaw.stop();

    const restored = await cluster.restore({}, ' --without-tier');
    assert.deepEqual(await restored.values('orders'), after);
    assert.deepEqual(await restored.values('clicks'), [...before.slice(3), ...after]);
    const [start] = await listOffsets(await restored.client(), [{ topic: 'clicks', partition: 0, at: 'earliest' }]);
    assert.equal(start?.offset, 3);
  });
}

test('the status names the gap in the tier if the backup lacks the tiered records too', async (t) => {
  const cluster = await startOffloaded(t);
  await restartAll(cluster.jackdaw, () => {
    rmSync(objectNamed(cluster, 'manifest'));
    rmSync(join(cluster.directory, 'store', 'backups'), { recursive: true });
  });
  await cluster.startOver();
  await cluster.whenHealthReports(/the tier of partition clicks-0 has a gap, and the backup lacks offset 3/);
});

test("the status names the tier if the store fails the tier's check", async (t) => {
  const cluster = await startOffloaded(t);
  await restartAll(cluster.jackdaw, () => rmSync(objectNamed(cluster, 'tier-id')));
  await cluster.whenHealthReports(/restore point: broker 1: the tier of partition clicks-0 is unavailable: .*tier-id/);
});
