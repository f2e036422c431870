/** Tests the offsets and the lag that a broker reports for partitions that were added while their groups were stopped. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  alterConfigs,
  alterShareOffsets,
  commitOffsets,
  createPartitions,
  deleteRecords,
  describeGroupLag,
  fetchOffsets,
} from '@jackdaw/client';
import { startCluster } from '../src/index.ts';

test('D20: an added partition counts as lag, and is read from its log start offset unless the key is off', async (context) => {
  const cluster = await startCluster({ topics: { orders: { partitions: 1 } } });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  const offsets = [{ topic: 'orders', partition: 0, offset: 0 }];
  await commitOffsets(client, 'billing', { offsets });
  await alterShareOffsets(client, 'mailers', offsets);
  await createPartitions(client, [{ name: 'orders', partitions: 2 }]);
  await cluster.waitForLeader('orders', 1);
  await cluster.produce(
    'orders',
    ['a', 'b', 'c'].map((value) => ({ value, partition: 1 })),
  );
  for (const group of ['billing', 'mailers']) {
    await cluster.waitFor(`the lag of ${group}`, async () => (await describeGroupLag(client, group))?.lag === 3);
  }

  const added = { topic: 'orders', partition: 1 };
  const startOffset = async (): Promise<number> => (await fetchOffsets(client, 'billing', [added]))[0]?.offset ?? -1;
  assert.equal(await startOffset(), 0);
  await deleteRecords(client, [{ ...added, beforeOffset: 2 }]);
  assert.equal(await startOffset(), 2);
  const listed = await fetchOffsets(client, 'billing');
  assert.equal(listed.find(({ partition }) => partition === 1)?.offset, 2);
  await alterConfigs(client, { type: 'broker', name: '' }, [
    { operation: 'set', key: 'jackdaw.group.added.partitions.from.start', value: 'false' },
  ]);
  await cluster.waitFor("Kafka's behavior", async () => (await startOffset()) === -1);
});
