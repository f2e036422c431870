/**
 * Tests producing, searching and downloading records in the console, against a real broker.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test, type TestContext } from 'node:test';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import type { Page } from 'playwright-core';
import { noBrowser, openPage, startBrowser } from './browser.ts';

const partitions = 2;
const perPartition = 60;

test('records are written, found and downloaded', { skip: noBrowser }, async (context) => {
  const config = { 'admin.port': 0, 'admin.host': '127.0.0.1' };
  const cluster = await startCluster({ topics: { orders: { partitions } }, config });
  context.after(() => cluster.stop());
  const timestamps = { old: Date.UTC(2026, 0, 1), new: Date.UTC(2026, 5, 1) };
  for (let partition = 0; partition < partitions; partition++) {
    const records = Array.from({ length: perPartition }, (_none, index) => ({
      partition,
      key: `key-${index}`,
      value: JSON.stringify({ order: { country: index % 20 === 0 ? 'DE' : 'FR' } }),
      timestamp: index < perPartition / 2 ? timestamps.old : timestamps.new,
    }));
    await cluster.produce('orders', records);
  }
  const browser = await startBrowser();
  context.after(() => browser.close());
  const options = { permissions: ['clipboard-read', 'clipboard-write'], acceptDownloads: true };
  const address = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/#/topics/orders`;
  const { page, faults } = await openPage(browser, address, options);
  await findRecords(context, page, cluster);
  await takeAndWrite(context, page, cluster);
  assert.deepEqual(faults, []);
});

async function findRecords(context: TestContext, page: Page, cluster: TestCluster): Promise<void> {
  const lines = page.locator('.message-line');
  const positionOf = (index: number): Promise<string> => lines.nth(index).locator('.place').innerText();

  await context.test('messages are paged from the newest and from the oldest', async () => {
    await page.getByText('50 messages').waitFor();
    await page.getByRole('button', { name: 'More messages', exact: true }).click();
    await page.getByText('100 messages').waitFor();
    await page.getByLabel('From').selectOption('start');
    await page.getByText('50 messages').waitFor();
    assert.match(await positionOf(0), /:0$/);
  });

  await context.test('one partition is read from an offset and from a timestamp', async () => {
    await page.getByLabel('Partition').selectOption('1');
    await page.getByLabel('From').selectOption('offset');
    await page.getByRole('searchbox', { name: 'Offset', exact: true }).fill('55');
    await page.getByText('5 messages').waitFor();
    assert.equal(await positionOf(0), '1:55');
    await page.getByLabel('From').selectOption('time');
    await page.getByLabel('Since').fill('2026-03-01T12:00:00');
    await page.getByText('30 messages').waitFor();
    assert.equal(await positionOf(0), '1:30');
  });

  await context.test('messages are read from a relative time, which the address keeps', async () => {
    const daysAgo = (at: number): string => `-${Math.ceil((Date.now() - at) / 86_400_000)}d`;
    await page.getByLabel('From').selectOption('relative');
    await page.getByLabel('Since').fill('-1');
    await page.getByText('the age 1 has no unit').waitFor();
    await page.getByLabel('Since').fill(daysAgo(Date.UTC(2026, 2, 1)));
    await page.getByText('30 messages').waitFor();
    await page.reload();
    await page.getByText('30 messages').waitFor();
    assert.match(await page.getByLabel('Since').inputValue(), /^-\d+d$/);
    assert.equal(await positionOf(0), '1:30');
  });

  await context.test('messages are filtered by an expression with either isolation level', async () => {
    await page.getByLabel('Partition').selectOption('');
    await page.getByLabel('From').selectOption('start');
    await page.getByRole('searchbox', { name: 'Contains', exact: true }).fill('json.order.country == "DE"');
    const warning = page.getByText('for a condition, use Expression');
    await warning.waitFor();
    await page.getByRole('searchbox', { name: 'Contains', exact: true }).fill('');
    await warning.waitFor({ state: 'detached' });
    await page.getByRole('searchbox', { name: 'Expression', exact: true }).fill('json.order.country == "DE"');
    await page.getByText('6 found in 120 records (search complete)').waitFor();
    await page.getByLabel('Committed only').uncheck();
    await page.getByText('6 found in 120 records (search complete)').waitFor();
  });

  await context.test('live mode shows new messages as they arrive', async () => {
    await page.getByRole('button', { name: 'Live', exact: true }).click();
    await page.getByText('0 received').waitFor();
    await cluster.produce('orders', [{ partition: 0, key: 'late', value: '{"order":{"country":"DE"}}' }]);
    await lines.getByText('late').waitFor();
    await page.getByRole('button', { name: 'Live', exact: true }).click();
    await page.getByText('7 found in 121 records (search complete)').waitFor();
  });
}

async function takeAndWrite(context: TestContext, page: Page, cluster: TestCluster): Promise<void> {
  await context.test('search results are downloaded and copied as a command', async () => {
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('link', { name: 'Download', exact: true }).first().click(),
    ]);
    assert.equal(download.suggestedFilename(), 'orders.ndjson');
    const text = await readFile(await download.path(), 'utf8');
    assert.equal(text.trimEnd().split('\n').length, 7);
    await page.getByRole('button', { name: /^Copy as command/ }).click();
    await page.getByRole('button', { name: /^Copied/ }).waitFor();
    const command = await page.evaluate(() => navigator.clipboard.readText());
    assert.match(command, /^jackdaw consume orders .*'--match=json\.order\.country == "DE"' --isolation-level=read_uncommitted/);
  });

  await context.test('a record with headers and a tombstone are produced to a chosen partition', async () => {
    await page.getByRole('link', { name: 'Produce', exact: true }).click();
    await page.getByRole('textbox', { name: 'Key', exact: true }).fill('gone');
    await page.getByLabel('Partition').selectOption('1');
    await page.getByRole('textbox', { name: 'Headers', exact: true }).fill('source=console\ntrace=a=b');
    await page.getByRole('textbox', { name: 'Value', exact: true }).fill('short-lived');
    await page.getByRole('textbox', { name: 'Value', exact: true }).press('Control+Enter');
    await page.getByText('Produced to partition 1 at offset 60').waitFor();
    await page.getByLabel(/^Null value/).check();
    await page.getByRole('button', { name: 'Produce', exact: true }).click();
    await page.getByText('Produced to partition 1 at offset 61').waitFor();
    const written = (await cluster.messages('orders')).filter(({ key }) => String(key) === 'gone');
    assert.deepEqual(
      written.map(({ partition, value }) => [partition, value === null ? null : String(value)]),
      [
        [1, 'short-lived'],
        [1, null],
      ],
    );
    assert.deepEqual(
      written[0]?.headers.map(({ key, value }) => [key, String(value)]),
      [
        ['source', 'console'],
        ['trace', 'a=b'],
      ],
    );
  });
}
