/**
 * Tests a first-time user's session in the console of three real brokers: creating a topic, producing and finding a record, and
 * watching the failover after a broker is killed.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { alterConfigs, deleteGroups, ShareConsumer } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { Kafka, logLevel } from 'kafkajs';
import type { Page } from 'playwright-core';
import { noBrowser, openPage, startBrowser } from './browser.ts';

const partitions = 6;
/** The offset reset modes, each with its input field and the value to type. */
const resets = [
  ['offset', 'Offset', '0'],
  ['time', /^Time \(UTC/, '2026-01-01T00:00:00'],
  ['shift', 'Records', '-1'],
] as const;

test('the console of one broker manages a three-broker cluster', { skip: noBrowser }, async (context) => {
  const config = { 'admin.port': 0, 'admin.host': '127.0.0.1', 'schema.registry.port': 0 };
  const cluster = await startCluster({ brokers: 3, config });
  context.after(() => cluster.stop());
  const browser = await startBrowser();
  context.after(() => browser.close());
  const { page, faults } = await openPage(browser, `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/`);

  await context.test('the cluster is shown as healthy', async () => {
    await page.getByRole('heading', { name: 'Healthy', exact: true }).waitFor();
    await page.getByRole('img', { name: /^Broker 3, online/ }).waitFor();
  });

  await context.test('a topic is created', async () => {
    await page.getByRole('link', { name: 'Topics', exact: true }).click();
    await page.getByRole('button', { name: 'Create topic', exact: true }).click();
    await page.getByRole('textbox', { name: 'Name', exact: true }).fill('orders');
    await page.getByRole('textbox', { name: 'Partitions', exact: true }).fill(String(partitions));
    await page.getByRole('textbox', { name: 'Replicas', exact: true }).fill('3');
    await page.getByRole('button', { name: 'Create', exact: true }).click();
    await page.getByRole('heading', { name: 'Topics / orders', exact: true }).waitFor();
    await cluster.waitForIsr('orders', 3);
  });

  await context.test('a record is written and found', async () => {
    await page.getByRole('link', { name: 'Produce', exact: true }).click();
    await page.getByRole('textbox', { name: 'Key', exact: true }).fill('anna');
    await page.getByRole('textbox', { name: 'Value', exact: true }).fill('{"country":"DE","id":12345678901234567890}');
    await page.getByRole('button', { name: 'Produce', exact: true }).click();
    await page.getByRole('link', { name: 'offset 0', exact: true }).click();
    await page.locator('.message-line').getByText('anna').click();
    await page.getByText('12345678901234567890', { exact: true }).waitFor();
    await page.goto(page.url().replace(/#.*/, '#/topics/orders?from=start'));
    await page.getByRole('searchbox', { name: 'Contains', exact: true }).fill('"country":"FR"');
    await page.getByText(/^0 found in 1 record \(search complete\)/).waitFor();
    assert.deepEqual(await cluster.values('orders'), ['{"country":"DE","id":12345678901234567890}']);
  });

  await context.test("a broker's page shows the latency of a few requests, and is only a few screens long", async () => {
    await cluster.createTopic('clicks', { partitions: 3 });
    await page.goto(page.url().replace(/#.*/, '#/brokers/1'));
    await page.getByText(/^1–20 of \d+ rows$/).waitFor();
    assert.ok((await page.evaluate(() => document.documentElement.scrollHeight)) < 4_000);
    const latency = page.locator('.figures > div').filter({ hasText: /Produce, p99[\d.]+ m?s/ });
    const records = [0, 1, 2].map((partition) => ({ partition, value: 'click' }));
    await cluster.waitFor('the latency', async () => {
      await cluster.produce('clicks', records);
      await page.waitForTimeout(500);
      return await latency.isVisible();
    });
  });

  await queueSteps(context, page, cluster);
  await schemaSteps(context, page, cluster);
  await groupSteps(context, page, cluster);

  await context.test('a killed broker appears as an incident, and its leaders move on the map', async () => {
    await page.getByRole('link', { name: 'Overview', exact: true }).click();
    await page.getByRole('img', { name: /^Broker 2, online: [1-9]/ }).waitFor();
    await cluster.broker(2).kill();
    await page.getByRole('img', { name: /^Broker 2, (offline|fenced): 0 leaders/ }).waitFor();
    const story = page.locator('.incidents .failover').filter({ hasText: 'broker 2 is offline' });
    await story.getByText(/\d m?s from the lost connection until all affected partitions had a leader/).waitFor();
    await story.getByText(/leaders? moved from broker 2/).waitFor();
    await page.getByRole('heading', { name: 'Degraded', exact: true }).waitFor();
    await cluster.broker(2).start();
    await page.getByRole('heading', { name: 'Healthy', exact: true }).waitFor();
  });

  assert.deepEqual(faults, []);
});

async function queueSteps(context: TestContext, page: Page, cluster: TestCluster): Promise<void> {
  await context.test('a share group shows the owner and lock expiry of each acquired record', async () => {
    const client = await cluster.client();
    const fromTheStart = { key: 'share.auto.offset.reset', operation: 'set', value: 'earliest' } as const;
    await alterConfigs(client, { type: 'group', name: 'menders' }, [fromTheStart]);
    const worker = new ShareConsumer(client, { groupId: 'menders', topics: ['orders'] });
    const [task] = await worker.poll(20_000);
    assert.ok(task !== undefined, 'the worker has a task');
    await page.goto(page.url().replace(/#.*/, '#/groups/menders'));
    const locks = page.getByRole('table', { name: 'Acquired records', exact: true });
    const linkText = `orders-${task.partition} 0`;
    await locks.getByRole('link', { name: linkText, exact: true }).waitFor();
    await locks.getByText(worker.memberId).first().waitFor();
    await locks.getByText(/^in \d+ s$/).waitFor();
    assert.deepEqual(await worker.acknowledge([task]), []);
    await page.getByText('No records are currently acquired.').waitFor();
    await worker.close();
    await deleteGroups(client, ['menders']);
  });
}

async function schemaSteps(context: TestContext, page: Page, cluster: TestCluster): Promise<void> {
  await context.test('a record with a schema is decoded, and its subject has a page', async () => {
    const schema = { type: 'record', name: 'Refund', fields: [{ name: 'cents', type: 'long' }] };
    const url = `http://127.0.0.1:${cluster.broker(1).broker?.registryPort}/subjects/refunds-value/versions`;
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify({ schema: JSON.stringify(schema) }) });
    assert.equal(response.status, 200, await response.text());
    await cluster.createTopic('refunds');
    // Schema id 1, followed by the Avro encoding of 300.
    await cluster.produce('refunds', [{ value: Buffer.from([0, 0, 0, 0, 1, 0xd8, 0x04]) }]);
    await page.goto(page.url().replace(/#.*/, '#/topics/refunds'));
    await page.locator('.message-line').getByText('{"cents":300}').click();
    await page.getByText('schema 1', { exact: true }).waitFor();
    await page.goto(page.url().replace(/#.*/, '#/schemas'));
    await page.getByRole('link', { name: 'refunds-value', exact: true }).click();
    await page.getByLabel('Schema', { exact: true }).getByText('"name": "cents"').waitFor();
  });

  await context.test('schemas and records are shown exactly as they are stored', async () => {
    const url = `http://127.0.0.1:${cluster.broker(1).broker?.registryPort}/subjects/exact/versions`;
    const body = JSON.stringify({ schemaType: 'JSON', schema: '{"pattern":"a[ ]b"}' });
    assert.equal((await fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body })).status, 200);
    await page.goto(page.url().replace(/#.*/, '#/schemas/exact'));
    await page.getByLabel('Schema', { exact: true }).getByText('"pattern": "a[ ]b"').waitFor();
    const value = '{"price":19.90,"404":12345678901234.5678,"200":[1e400,"]"]}';
    await cluster.produce('refunds', [{ value }]);
    await page.goto(page.url().replace(/#.*/, '#/topics/refunds'));
    await page.locator('.message-line').getByText(value).click();
    const leaves = page.locator('.json-leaf');
    await leaves.first().waitFor();
    assert.deepEqual(await leaves.allTextContents(), ['price: 19.90', '404: 12345678901234.5678', '0: 1e400', '1: "]"']);
    await page.goto(page.url().replace(/#.*/, '#/topics/orders'));
  });
}

async function groupSteps(context: TestContext, page: Page, cluster: TestCluster): Promise<void> {
  await context.test('the offsets of a group are reset so that it reads records again', async () => {
    const consumer = new Kafka({ brokers: cluster.bootstrapServers.split(','), logLevel: logLevel.NOTHING }).consumer({
      groupId: 'billing',
    });
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await consumer.run({ eachMessage: () => Promise.resolve() });
    await cluster.waitForGroup('billing', 'orders');
    await consumer.disconnect();
    await page.getByRole('navigation', { name: 'Pages', exact: true }).getByRole('link', { name: 'Groups', exact: true }).click();
    await page.getByRole('link', { name: 'billing', exact: true }).click();
    await page.getByRole('button', { name: 'Reset offsets', exact: true }).click();
    await page.getByRole('button', { name: 'Preview', exact: true }).click();
    await page.getByText('1 replayed').waitFor();
    await page.getByRole('button', { name: /^Reset \d+ offset/ }).click();
    await page.getByText('1 behind').waitFor();
  });

  await context.test('offsets are reset to an offset, to a timestamp and by a relative shift', async () => {
    await page.getByRole('button', { name: 'Reset offsets', exact: true }).click();
    for (const [way, field, detail] of resets) {
      await page.getByLabel('Reset to').selectOption(way);
      await page.getByLabel(field, { exact: true }).fill(detail);
      await page.getByRole('button', { name: 'Preview', exact: true }).click();
      await page.getByRole('button', { name: /^Reset \d+ offset/ }).waitFor();
    }
    await page.getByLabel('Reset to').selectOption('end');
    await page.getByRole('button', { name: 'Preview', exact: true }).click();
    await page.getByRole('button', { name: /^Reset \d+ offset/ }).click();
    await page.getByText('0 behind').waitFor();
  });

  await context.test('the group is deleted', async () => {
    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    await page.getByRole('textbox', { name: /^Type/ }).fill('billing');
    await page.getByRole('dialog').getByRole('button', { name: 'Delete', exact: true }).click();
    await page.getByText('There are no consumer groups yet').waitFor();
  });
}
