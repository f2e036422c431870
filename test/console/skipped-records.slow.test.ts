/** Tests in the browser that a group's page reports the records that it has skipped (D29), or has yet to replay (D27). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commitOffsets, deleteRecords, GroupConsumer, resetLiveOffsets } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { sharedBrowser } from './browser-test.ts';
import { noBrowser, openPage } from './browser.ts';

test("a group's page shows its skipped records, and the command that replays them", { skip: noBrowser }, async (context) => {
  const config = { 'admin.port': 0, 'admin.host': '127.0.0.1', 'group.initial.rebalance.delay.ms': 0 };
  const cluster = await startCluster({ topics: { orders: {} }, config });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  const partition = { topic: 'orders', partition: 0 };
  await cluster.produce('orders', ['a', 'b', 'c', 'd']);
  await commitOffsets(client, 'billing', { offsets: [{ ...partition, offset: 0 }] });
  await deleteRecords(client, [{ ...partition, beforeOffset: 1 }]);
  const consumer = new GroupConsumer(client, { groupId: 'billing', topics: ['orders'], autoOffsetReset: 'latest' });
  await cluster.waitFor('the jump', async () => {
    await consumer.poll(100);
    return consumer.assignment.length > 0 && consumer.position('orders', 0) === 4;
  });
  await cluster.produce('orders', ['e']);
  await cluster.waitFor('the new record', async () => (await consumer.poll(100)).length > 0);
  await consumer.close();
  const url = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/#/groups/billing`;
  const { page, faults } = await openPage(await sharedBrowser(), url);
  await page.getByText('The group skipped 3 records that can still be read.').waitFor();
  const command = await page.locator('.lag-summary .command code').innerText();
  assert.match(command, /group reset-offsets --group=billing --topic=orders:0 --to-earliest --live --execute/);
  assert.deepEqual(faults, []);
});

test("a group's page shows a pending replay, and the command that confirms it", { skip: noBrowser }, async (context) => {
  const config = { 'admin.port': 0, 'admin.host': '127.0.0.1', 'group.initial.rebalance.delay.ms': 0 };
  const cluster = await startCluster({ topics: { orders: {} }, config });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  await cluster.produce('orders', ['a', 'b', 'c', 'd']);
  const consumer = new GroupConsumer(client, {
    groupId: 'billing',
    topics: ['orders'],
    autoCommit: false,
    autoOffsetReset: 'earliest',
  });
  const readAll = (): Promise<unknown> =>
    cluster.waitFor('the last record', async () => (await consumer.poll(100)).some(({ offset }) => offset === 3));
  await readAll();
  await consumer.commit();
  await resetLiveOffsets(client, 'billing', [{ topic: 'orders', partition: 0, offset: 1 }], { uncommitted: null });
  await readAll();
  await consumer.commit();
  await consumer.close();
  const url = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/#/groups/billing`;
  const { page, faults } = await openPage(await sharedBrowser(), url);
  await page.getByText('The group will read 3 records again').waitFor();
  const summary = await page.locator('.lag-summary').innerText();
  assert.match(summary, /group reset-offsets --group=billing --topic=orders:0 --to-current --live --execute/);
  assert.doesNotMatch(summary, /caught up/);
  assert.deepEqual(faults, []);
});
