/**
 * Tests a topic's Usage tab, the users in the dialog that deletes it, and the list of unused topics, in the browser against a
 * real broker. With SCREENSHOT_DIR, each step also saves a screenshot there.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, commitOffsets, describeTopicUsage, GroupConsumer } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { sharedBrowser } from './browser-test.ts';
import { noBrowser, openPage } from './browser.ts';

test("a topic's users are shown as text, and unused topics only for an observed time", { skip: noBrowser }, async (context) => {
  const cluster = await startCluster({
    topics: ['orders', 'forgotten', 'unread'],
    config: { 'admin.port': 0, 'admin.host': '127.0.0.1' },
  });
  const clientId = '<img src=x onerror=alert(1)>';
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers, clientId });
  const consumer = new GroupConsumer(client, { groupId: 'billing', topics: ['orders'], autoOffsetReset: 'earliest' });
  context.after(async () => {
    await consumer.close();
    await client.close();
    await cluster.stop();
  });
  await cluster.produce('unread', ['one']);
  await cluster.produce('orders', ['one']);
  const offsets = ['orders', 'unread'].map((topic) => ({ topic, partition: 0, offset: 0 }));
  await commitOffsets(client, 'archive', { offsets });
  await cluster.waitFor('the record', async () => (await consumer.poll(200)).length > 0);
  const url = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/#/topics`;
  const { page, faults } = await openPage(await sharedBrowser(), `${url}/orders?from=start`);
  const screenshot = async (name: string): Promise<void> => {
    const directory = process.env['SCREENSHOT_DIR'];
    if (directory !== undefined) await page.screenshot({ path: join(directory, `${name}.png`) });
  };

  await page.getByText('one', { exact: true }).waitFor();
  await page.getByRole('link', { name: 'Usage', exact: true }).click();
  const table = page.getByRole('table', { name: 'Producers and readers', exact: true });
  await table.getByRole('row', { name: /^jackdaw-testing producer ANONYMOUS 127\.0\.0\.1 jackdaw .*B\/s/ }).waitFor();
  await table.getByText(clientId, { exact: true }).waitFor();
  await table.getByRole('link', { name: 'billing', exact: true }).waitFor();
  await page.getByText('1–3 of 3 producers and readers').waitFor();
  await page.getByText(/^The brokers have observed this topic for \d/).waitFor();
  await screenshot('usage');

  await page.getByRole('button', { name: 'Delete', exact: true }).click();
  await page.getByRole('dialog').getByText(`${clientId}, reader (User:ANONYMOUS at 127.0.0.1)`).waitFor();
  await page.getByRole('dialog').getByText('group "archive" (unread records)').waitFor();
  await screenshot('usage-delete');
  await page.getByRole('button', { name: 'Cancel', exact: true }).click();

  const unusedMs = async (): Promise<number> => (await describeTopicUsage(client, null)).topics.get('unread')?.unusedMs ?? 0;
  await cluster.waitFor('an unused topic', async () => (await unusedMs()) >= 1_000);
  await page.goto(`${url}?unusedFor=1s`);
  await page.getByRole('link', { name: 'forgotten', exact: true }).waitFor();
  await page.getByText('still needed by group "archive" (unread records)').waitFor();
  await page.getByText('1–2 of 2 topics').waitFor();
  await screenshot('usage-unused');

  await page.getByRole('combobox', { name: /^Show/ }).selectOption('7d');
  await page.getByText(/^cannot tell which topics were unused for 7 days/).waitFor();
  assert.equal(await page.getByRole('table').count(), 0);
  await screenshot('usage-not-observed');
  assert.deepEqual(faults, []);
});
