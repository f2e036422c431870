/** Tests that new restore points follow the logs when the cluster's disks are older than the store (H9). */
import assert from 'node:assert/strict';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { apis, commitOffsets, deleteRecords, deleteTopics, fetchOffsets } from '@jackdaw/client';
import { encodeBatch } from '@jackdaw/protocol';
import { copyDisks, named, restartAll } from '../tier/disk-copy.ts';
import { BackedUpCluster } from './backed-up-cluster.ts';

const [base, undone, real] = [named('base', 10), named('undone', 10), named('real', 10)];

test('H9: after a rollback, new points have the new history, and earlier points the old one', async (t) => {
  const names = ['longer', 'equal', 'shorter', 'trimmed', 'deleted', 'replayed'];
  const cluster = await BackedUpCluster.start(t, { topics: Object.fromEntries(names.map((name) => [name, { partitions: 1 }])) });
  const { jackdaw, client } = cluster;
  const commit = (group: string): Promise<unknown> =>
    commitOffsets(client, group, { offsets: [{ topic: 'equal', partition: 0, offset: 5 }] });
  // The last batch is the same in both histories, byte for byte.
  const timestamp = Date.now();
  const replay = async (first: string): Promise<void> => {
    for (const value of [first, 'same']) {
      const records = encodeBatch({ records: [{ key: null, value: Buffer.from(value), timestamp }] });
      const request = { acks: -1, timeoutMs: 30_000, topicData: [{ name: 'replayed', partitionData: [{ index: 0, records }] }] };
      const { responses } = await client.callNode(1, apis.produce, request, { maxVersion: 12 });
      assert.equal(responses[0]?.partitionResponses[0]?.errorCode, 0);
    }
  };
  for (const name of names) await jackdaw.produce(name, base);
  await commit('base');
  await cluster.nextPoint();
  const rollBack = await copyDisks(jackdaw);
  for (const name of ['longer', 'equal', 'shorter']) await jackdaw.produce(name, undone);
  await replay('undone');
  await deleteRecords(client, [{ topic: 'trimmed', partition: 0, beforeOffset: 5 }]);
  await deleteTopics(client, ['deleted']);
  await commit('undone');
  const lastUndone = await cluster.nextPoint();

  // The store is unreachable until the logs have passed the backup's end.
  const store = join(cluster.directory, 'store');
  await restartAll(jackdaw, () => {
    rollBack();
    renameSync(store, `${store}-away`);
    writeFileSync(store, '');
  });
  await jackdaw.produce('longer', [...real, 'more']);
  await jackdaw.produce('equal', real);
  await commit('real');
  await replay('real');
  rmSync(store);
  renameSync(`${store}-away`, store);
  const points = cluster.objects('points');
  await cluster.whenHealthReports(/ahead of this cluster's metadata .*jackdaw cluster claim-store/);
  assert.deepEqual(cluster.objects('points'), points);
  await cluster.expect('cluster claim-store --yes', 0, /the store is claimed/);
  await cluster.nextPoint();
  assert.match(jackdaw.logs(), /the newest restore point is later than the cluster's metadata/);
  await jackdaw.stop();

  const restored = await cluster.restore({});
  const expected = [[...base, ...real, 'more'], [...base, ...real], base, base, base, [...base, 'real', 'same']];
  assert.deepEqual(await Promise.all(names.map((name) => restored.values(name))), expected);
  const to = await restored.client();
  const offsets = await Promise.all(['base', 'undone', 'real'].map(async (group) => (await fetchOffsets(to, group))[0]?.offset));
  assert.deepEqual(offsets, [5, undefined, 5]);
  await restored.stop();
  rmSync(join(cluster.directory, 'restored'), { recursive: true });
  assert.deepEqual(await (await cluster.restore({}, ` --point ${lastUndone}`)).values('equal'), [...base, ...undone]);
});

test('a cluster does not continue the backup of a later quorum generation until it is recovered too', async (t) => {
  const cluster = await BackedUpCluster.start(t, { brokers: 3 });
  const { jackdaw } = cluster;
  const recover = async (): Promise<void> => {
    await Promise.all(jackdaw.brokers.map((broker) => broker.stop()));
    await cluster.expect(`server recover-quorum --data-dir ${join(jackdaw.directory, '1')} --yes`, 0);
    await jackdaw.broker(1).start();
  };
  await cluster.nextPoint();
  const rollBack = await copyDisks(jackdaw);
  await recover();
  await cluster.nextPoint();
  let points: string[] = [];
  await restartAll(jackdaw, () => {
    rollBack();
    points = cluster.objects('points');
  });
  await cluster.whenHealthReports(/point \d+ is from quorum generation 1, but this cluster is in generation 0/);
  assert.deepEqual(cluster.objects('points'), points);
  await recover();
  await cluster.whenHealthReports(/jackdaw cluster claim-store/);
  await cluster.expect('cluster claim-store --yes', 0);
  await cluster.nextPoint();
});
