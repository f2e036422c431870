/** Tests redriving dead letters in the browser, against a real broker. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs, commitOffsets, ShareConsumer } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { noBrowser, openPage, startBrowser } from './browser.ts';

test('dead letters are redriven from the page of their group, first one and then all', { skip: noBrowser }, async (context) => {
  const topics = { images: {}, 'dlq.images': { configs: { 'errors.deadletterqueue.group.enable': 'true' } } };
  const cluster = await startCluster({ topics, config: { 'admin.port': 0, 'admin.host': '127.0.0.1' } });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  const changes = Object.entries({
    'share.auto.offset.reset': 'earliest',
    'errors.deadletterqueue.topic.name': 'dlq.images',
    'errors.deadletterqueue.copy.record.enable': 'true',
  }).map(([key, value]) => ({ key, value, operation: 'set' }) as const);
  await alterConfigs(client, { type: 'group', name: 'images' }, changes);
  const values = ['{"url":"a.png"}', '<img src=x onerror=alert(1)>', '{"url":"c.png"}'];
  await cluster.produce('images', values);
  await commitOffsets(client, 'audit', { offsets: [{ topic: 'images', partition: 0, offset: 3 }] });
  const worker = new ShareConsumer(client, { groupId: 'images', topics: ['images'] });
  await worker.acknowledge(await worker.poll(20_000), 'reject');
  await worker.close();
  await cluster.messages('dlq.images', { count: 3 });
  await cluster.produce('dlq.images', ['not a dead letter']);

  const browser = await startBrowser();
  context.after(() => browser.close());
  const { page, faults } = await openPage(browser, `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/#/groups/images`);
  await page.getByRole('link', { name: 'redrive', exact: true }).click();
  await page.getByText('4 dead letters not redriven').waitFor();
  await page.getByRole('checkbox', { name: 'Select 0:1', exact: true }).check();
  await page.getByRole('button', { name: 'Redrive selected', exact: true }).click();
  await page.getByText(/Every group that reads this topic .*: audit/).waitFor();
  assert.deepEqual(await cluster.values('images'), values);
  await page.getByRole('button', { name: 'Redrive 1 record', exact: true }).click();
  await page.getByText('3 dead letters not redriven').waitFor();
  await page.getByRole('button', { name: 'Redrive all', exact: true }).click();
  await page.getByRole('dialog').getByText('1 dead letter cannot be sent').waitFor();
  await page.getByRole('button', { name: 'Redrive 2 records', exact: true }).click();
  await page.getByText('1 dead letter not redriven').waitFor();
  assert.deepEqual((await cluster.values('images')).slice(3), [values[1], values[0], values[2]]);
  assert.deepEqual(faults, []);
});
