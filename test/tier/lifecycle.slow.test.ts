/** Tests how tiered records are deleted, and that none are when the store is missing or damaged. */
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { createTopics, deleteRecords, deleteTopics } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { openStore, StoreError, type ObjectStore } from '@jackdaw/store';
import { startCluster } from '@jackdaw/testing';
import { listed, tiered, TieredCluster, valuesOf } from './tiered-cluster.ts';

async function restart({ jackdaw }: TieredCluster): Promise<void> {
  await jackdaw.broker(1).kill();
  await jackdaw.broker(1).start();
}

/** Writes three rounds of 1,000 records, each of which ends a piece. */
async function fill(cluster: TieredCluster): Promise<string[]> {
  await cluster.jackdaw.createTopic('orders', { configs: tiered });
  for (const first of [0, 1_000, 2_000]) {
    await cluster.jackdaw.produce('orders', valuesOf(1_000, first));
    await cluster.whenOffloaded('orders');
  }
  return valuesOf(3_000);
}

function whenNoObjects(cluster: TieredCluster, suffix: string): Promise<void> {
  return cluster.jackdaw.waitFor(`no ${suffix}`, () => Promise.resolve(cluster.objects(suffix).length === 0));
}

test('DeleteRecords and retention remove tiered records for good', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw, client } = cluster;
  const values = await fill(cluster);
  const [firstPiece = ''] = cluster.objects('.piece');
  const [deleted] = await deleteRecords(client, [{ topic: 'orders', partition: 0, beforeOffset: 1_500 }]);
  assert.equal(deleted?.logStartOffset, 1_500);
  await restart(cluster);
  assert.deepEqual(await jackdaw.values('orders'), values.slice(1_500));
  assert.equal((await cluster.fetch('orders', 1_499)).errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
  await jackdaw.waitFor('the first piece to go', () => Promise.resolve(!cluster.objects('.piece').includes(firstPiece)));

  assert.equal(await cluster.configure('orders', { 'retention.bytes': '1000000' }), null);
  await jackdaw.waitFor('retention by size', async () => (await cluster.list('orders', listed.earliest)).offset === 2_000);
  assert.equal(await cluster.configure('orders', { 'retention.ms': '1' }), null);
  await whenNoObjects(cluster, '.piece');
  assert.equal((await cluster.list('orders', listed.earliest)).offset, 3_000);
});

test('H6: the objects of a disabled tier and a deleted topic are deleted, but not those of a later tier', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw, client } = cluster;
  await fill(cluster);
  const formerPieces = cluster.objects('.piece');
  assert.match((await cluster.configure('orders', { 'remote.storage.enable': 'false' })) ?? '', /invalid to disable/);
  assert.equal(
    await cluster.configure('orders', { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' }),
    null,
  );
  assert.equal(await cluster.configure('orders', tiered), null);
  await jackdaw.produce('orders', ['new']);
  await cluster.whenOffloaded('orders');
  await jackdaw.waitFor('the purge', () =>
    Promise.resolve(!cluster.objects('.piece').some((path) => formerPieces.includes(path))),
  );
  assert.deepEqual(await jackdaw.values('orders'), ['new']);

  const remount = cluster.unmountStore();
  await cluster.whenHealthReports(/object store is unavailable/);
  await deleteTopics(client, ['orders']);
  await jackdaw.broker(1).kill();
  remount();
  await jackdaw.broker(1).start();
  await whenNoObjects(cluster, '.piece');
  await whenNoObjects(cluster, 'manifest');
});

test('an object that cannot be deleted is reported and retried, and does not keep other pieces or topics', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw, client } = cluster;
  await fill(cluster);
  const [held = ''] = cluster.objects('.piece');
  const store = openStore({ kind: 'directory', path: cluster.storePath });
  context.after(() => store.close());
  const remove = store.delete.bind(store);
  const hold = context.mock.method(Object.getPrototypeOf(store) as ObjectStore, 'delete', (key: string) =>
    held.endsWith(key) ? Promise.reject(new StoreError('denied', 'a legal hold')) : remove(key),
  );
  const whenOnlyHeld = (): Promise<void> =>
    jackdaw.waitFor('the other pieces to go', () => Promise.resolve(cluster.objects('.piece').join() === held));

  await deleteRecords(client, [{ topic: 'orders', partition: 0, beforeOffset: 3_000 }]);
  await whenOnlyHeld();
  await cluster.whenHealthReports(/cannot delete objects for orders-0: a legal hold/);

  await deleteTopics(client, ['orders']);
  await fill(cluster);
  await deleteTopics(client, ['orders']);
  await whenOnlyHeld();
  await whenNoObjects(cluster, 'manifest');
  await cluster.whenHealthReports(/cannot delete the objects of a deleted topic: a legal hold/);

  hold.mock.restore();
  await whenNoObjects(cluster, '.piece');
  await jackdaw.waitFor('good health', async () => !(await cluster.adminPage('/health/ready')).includes('legal hold'));
});

test('H1, H4, H5: an empty directory in place of the store is reported, and is not taken for an empty tier', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw } = cluster;
  const values = await fill(cluster);
  const remount = cluster.unmountStore();
  await restart(cluster);
  await cluster.whenHealthReports(/does not have this cluster's tier/);
  await jackdaw.produce('orders', ['tail']);
  assert.ok((await cluster.fetch('orders', 3_000)).sizeBytes > 0);
  assert.deepEqual(await cluster.fetch('orders', 0), { errorCode: ErrorCode.NONE, sizeBytes: 0 });
  for (const timestamp of [listed.earliest, listed.latestTiered, 0]) {
    assert.equal((await cluster.list('orders', timestamp)).errorCode, ErrorCode.OFFSET_NOT_AVAILABLE);
  }
  assert.equal((await cluster.list('orders', listed.earliestLocal)).offset, 3_000);
  assert.match(await cluster.adminPage('/metrics'), /^jackdaw_tier_store_failing 1$/m);

  remount();
  assert.deepEqual(await jackdaw.values('orders'), [...values, 'tail']);
  await jackdaw.waitFor('good health', async () => !(await cluster.adminPage('/health/ready')).includes('tier'));
});

test('H1: a flipped bit in an object, or a missing manifest, is reported and deletes nothing', async (context) => {
  const cluster = await TieredCluster.start(context);
  const values = await fill(cluster);
  const pieces = cluster.objects('.piece');
  const flip = (path: string): void => {
    const bytes = readFileSync(path);
    // In a piece, this bit is in the first batch's offset, which the batch's CRC does not cover.
    bytes.writeUInt8(bytes.readUInt8(7) ^ 1, 7);
    writeFileSync(path, bytes);
  };
  flip(pieces[0] ?? '');
  assert.equal((await cluster.fetch('orders', 0)).errorCode, ErrorCode.KAFKA_STORAGE_ERROR);
  await cluster.whenHealthReports(/block that ends at offset \d+ fails its checksum/);
  flip(pieces[0] ?? '');

  const [manifest = ''] = cluster.objects('manifest');
  const intact = readFileSync(manifest);
  flip(manifest);
  await restart(cluster);
  await cluster.whenHealthReports(/the manifest fails its checksum/);
  rmSync(manifest);
  await cluster.whenHealthReports(/lacks offsets 0 to \d+ of orders-0/);
  assert.deepEqual(await cluster.fetch('orders', 0), { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, sizeBytes: 0 });
  assert.deepEqual(cluster.objects('manifest'), []);
  assert.deepEqual(cluster.objects('.piece'), pieces);
  writeFileSync(manifest, intact);
  await cluster.jackdaw.waitFor('the manifest', async () => !(await cluster.adminPage('/health/ready')).includes('tier'));
  assert.deepEqual(await cluster.jackdaw.values('orders'), values);
});

test('configs that cannot work with a tier are rejected', async (context) => {
  const cluster = await TieredCluster.start(context);
  await cluster.jackdaw.createTopic('orders', { configs: tiered });
  const rejected: [Record<string, string>, RegExp][] = [
    [{ 'cleanup.policy': 'compact,delete' }, /only supports topics with cleanup.policy=delete/],
    [{ 'jackdaw.schedule.enable': 'true' }, /schedule or retry topic/],
    [{ 'local.retention.ms': '604800001' }, /must not be more than retention.ms property value: 604800000/],
    [{ 'retention.bytes': '5', 'local.retention.bytes': '-1' }, /must not be -1 as retention.bytes value is set as 5/],
    [{ 'remote.copy.lag.ms': '2' }, /must not exceed local.retention.ms \(effective value: 1\)/],
    [{ 'remote.log.copy.disable': 'true' }, /must be set to the identical value/],
  ];
  for (const [configs, message] of rejected) assert.match((await cluster.configure('orders', configs)) ?? '', message);
});

test('a cluster without a store rejects a tiered topic with the error of Kafka', async (context) => {
  const jackdaw = await startCluster({ config: { 'remote.log.storage.system.enable': true } });
  context.after(() => jackdaw.stop());
  const [created] = await createTopics(await jackdaw.client(), [{ name: 'orders', configs: tiered }]);
  assert.equal(created?.error?.code, ErrorCode.INVALID_CONFIG);
  assert.match(created.error.message, /Tiered Storage functionality is disabled in the broker/);
});
