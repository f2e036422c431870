/**
 * Tests the way from the overview to a stuck consumer's record, and the Backup page, in the browser against a real broker.
 * With SCREENSHOT_DIR, each step also saves a screenshot there.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { commitOffsets, describeBackup, fetchOffsets, GroupConsumer } from '@jackdaw/client';
import type { RestorePoints } from '@jackdaw/console';
import { dataCodecOf } from '@jackdaw/schemas';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import type { Page } from 'playwright-core';
import { sharedBrowser } from './browser-test.ts';
import { noBrowser, openPage } from './browser.ts';

const program = fileURLToPath(new URL('../../../packages/cli/bin/jackdaw.js', import.meta.url));
const admin = { 'admin.port': 0, 'admin.host': '127.0.0.1' };
const fields = [
  { name: 'id', type: 'long' },
  { name: 'amount', type: 'long' },
  { name: 'note', type: 'string' },
];
const schema = JSON.stringify({ type: 'record', name: 'Order', fields });

function urlOf(cluster: TestCluster): string {
  return `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/`;
}

async function open(context: TestContext, cluster: TestCluster, route: string): Promise<Page> {
  const { page, faults } = await openPage(await sharedBrowser(), `${urlOf(cluster)}#/${route}`);
  context.after(() => assert.deepEqual(faults, []));
  return page;
}

async function screenshot(page: Page, name: string): Promise<void> {
  const directory = process.env['SCREENSHOT_DIR'];
  if (directory !== undefined) await page.screenshot({ path: join(directory, `${name}.png`) });
}

async function expectFitsPhone(page: Page, name: string): Promise<void> {
  await page.setViewportSize({ width: 390, height: 844 });
  await page.waitForFunction(() => document.documentElement.scrollWidth === 390);
  await screenshot(page, `${name}-phone`);
  await page.setViewportSize({ width: 1440, height: 900 });
}

test('a stuck group is found on the overview, and its record is copied and skipped', { skip: noBrowser }, async (context) => {
  const deadLetters = { configs: { 'errors.deadletterqueue.group.enable': 'true' } };
  const topics = { orders: { partitions: 3 }, parked: {}, inspect: {}, 'dlq.images': deadLetters };
  const cluster = await startCluster({ topics, config: { ...admin, 'schema.registry.port': 0 } });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  const registration = { method: 'POST', headers: { 'x-jackdaw-console': '1' }, body: JSON.stringify({ text: schema }) };
  assert.equal((await fetch(`${urlOf(cluster)}api/v1/subjects/orders-value/versions`, registration)).status, 200);
  const codec = dataCodecOf({ id: 1, type: 'AVRO', text: schema, references: [] });
  const records = Array.from({ length: 90 }, (_, i) => {
    const order = i === 19 ? { amount: -1n, note: '<img src=x onerror=alert(1)>' } : { amount: BigInt(10 + i), note: 'gift' };
    const value = Buffer.from(codec.encode({ id: BigInt(1000 + i), ...order }));
    return { partition: i % 3, key: `customer-${i}`, value, headers: [{ key: 'trace', value: `t-${i}` }] };
  });
  await cluster.produce('orders', records);
  const deadValue = '{"url":"https://images.example/2026/cat.png","sizes":[64,128,256],"format":"webp"}';
  await cluster.produce('dlq.images', [deadValue]);
  const commit = (...byPartition: readonly number[]) =>
    commitOffsets(client, 'billing', {
      offsets: byPartition.map((offset, partition) => ({ topic: 'orders', partition, offset })),
    });
  const committed = async () =>
    (await fetchOffsets(client, 'billing')).toSorted((a, b) => a.partition - b.partition).map(({ offset }) => offset);
  await commit(30, 4, 30);
  const consumer = new GroupConsumer(await cluster.client(), { groupId: 'billing', topics: ['orders'], autoCommit: false });
  await cluster.waitFor('a record', async () => (await consumer.poll(200)).length > 0);
  await cluster.waitFor('the stall', async () => {
    return (await (await fetch(`${urlOf(cluster)}api/v1/attention?stuckAfterMs=1000`)).text()).includes('"partition":1');
  });
  const page = await open(context, cluster, '?stuckAfterMs=1000');
  const button = (name: string) => page.getByRole('button', { name, exact: true });

  await context.test('the overview names the group and the dead letters, and its map has no internal topics', async () => {
    await page.getByText(/billing has made no progress/).waitFor();
    await page.getByText(/dlq.images has 1 dead letter to/).waitFor();
    // The registry's topic is the seventh.
    await page.getByText(/^7 partitions \(\d+ internal hidden\)/).waitFor();
    await screenshot(page, '1-overview');
    await expectFitsPhone(page, '1-overview');
    await page.getByLabel('Internal', { exact: true }).check();
    await page.getByText(/^\d\d partitions\. Hover/).waitFor();
  });

  await context.test('one click shows the decoded record, which can be copied while the consumer runs', async () => {
    await page.getByRole('link', { name: 'Next record in orders-1', exact: true }).click();
    await page.locator('.message-details').getByText('1013', { exact: true }).waitFor();
    await screenshot(page, '2-record');
    await expectFitsPhone(page, '2-record');
    await button('Copy to a topic').click();
    await page.getByLabel('To topic').fill('inspect');
    await screenshot(page, '3-copy');
    await button('Copy').dblclick();
    await page.getByText('Copied offset 4 to inspect.').waitFor();
    assert.equal((await cluster.messages('inspect')).length, 1);
  });

  await context.test('a later record is skipped with those before it, while the consumer runs', async () => {
    await page.locator('.message-line').getByText('customer-19').click();
    await button('Skip this and 2 before it').click();
    await page.getByLabel('Copy to topic first').fill('parked');
    const live = page.getByLabel('Apply while the consumers run');
    await live.uncheck();
    await page.getByText(/First stop the group's 1 member \(/).waitFor();
    assert.equal(await button('Copy and skip 3 records').isDisabled(), true);
    await live.check();
    await screenshot(page, '4-skip-with-members');
    await expectFitsPhone(page, '4-skip-with-members');
    await button('Copy and skip 3 records').dblclick();
    await cluster.waitFor('the record after the skipped ones', async () =>
      (await consumer.poll(200)).some(({ partition, offset }) => partition === 1 && offset === 7),
    );
    await page.getByText(/orders-1: .* continues at offset 7/).waitFor();
    await consumer.close();
    await page.getByText('Skipped 3 records, and copied 3 to parked.').waitFor();
    await page.locator('.message-details').getByText('1022', { exact: true }).waitFor();
    await screenshot(page, '5-skipped');
    assert.deepEqual(await committed(), [30, 7, 30]);
    assert.equal((await cluster.messages('parked')).length, 3);
  });

  await context.test('a skip is rejected after the offset has moved', async () => {
    await commit(30, 2);
    await page.getByText(/offset has moved to 2/).waitFor();
    await button('Skip this record').click();
    await button('Skip 1 record').click();
    await page.getByText(/next record in orders-1 is at offset 2, not 7/).waitFor();
    await screenshot(page, '6-moved');
    assert.deepEqual(await committed(), [30, 2, 30]);
    await button('Cancel').click();
    await page.locator('.message-details').getByText('1007', { exact: true }).waitFor();
  });

  await context.test('one partition is reset, and a young group has a short history', async () => {
    await page.getByRole('link', { name: 'billing', exact: true }).click();
    await page.getByRole('link', { name: 'Next record in orders-1', exact: true }).waitFor();
    await cluster.waitFor('the period', async () => (await page.getByLabel('Period').inputValue()) === '30m');
    await screenshot(page, '7-group');
    await button('Reset offsets').click();
    await page
      .getByRole('dialog')
      .getByRole('combobox', { name: /^Partition/ })
      .selectOption('2');
    await button('Preview').click();
    await page.getByText('30 replayed').waitFor();
    await screenshot(page, '8-reset-partition');
    await button('Reset 1 offset').click();
    await page.getByRole('dialog').waitFor({ state: 'hidden' });
    assert.deepEqual(await committed(), [30, 2, 0]);
  });

  await context.test('the dead letters are one click away, and their values are not cut', async () => {
    await page.getByRole('link', { name: 'Overview', exact: true }).click();
    await page.getByRole('link', { name: 'Show dead letters of dlq.images', exact: true }).click();
    assert.ok(await page.getByText(deadValue).evaluate((cell) => cell.scrollWidth <= cell.clientWidth));
    await screenshot(page, '9-dead-letters');
  });
});

test('a read-only console shows the record, and the command of each restore point', { skip: noBrowser }, async (context) => {
  const directory = mkdtempSync(join(tmpdir(), "jackdaw it's-"));
  const backup = {
    'jackdaw.store.url': directory,
    'jackdaw.backup.enable': true,
    'jackdaw.backup.encryption.key': 'k'.repeat(32),
    'jackdaw.backup.interval.ms': 100,
  };
  const cluster = await startCluster({ topics: { orders: {} }, config: { ...admin, ...backup, 'jackdaw.console': 'read-only' } });
  context.after(async () => {
    await cluster.stop();
    rmSync(directory, { recursive: true });
  });
  const client = await cluster.client();
  await cluster.produce('orders', ['poison']);
  await commitOffsets(client, 'billing', { offsets: [{ topic: 'orders', partition: 0, offset: 0 }] });
  const page = await open(context, cluster, 'groups/billing/unread?topic=orders&partition=0');
  await page.locator('.message-details').getByText('poison').waitFor();
  await page.getByText('jackdaw group skip --group=billing --topic=orders:0').waitFor();
  await screenshot(page, '10-read-only');
  assert.equal(await page.getByRole('button', { name: /^(Skip|Copy to)/ }).count(), 0);
  const body = JSON.stringify({ topic: 'orders', partition: 0, first: 0, last: 0 });
  const request = { method: 'POST', headers: { 'x-jackdaw-console': '1' }, body };
  assert.equal((await fetch(`${urlOf(cluster)}api/v1/groups/billing/skip`, request)).status, 403);

  const newestPoint = async () => (await describeBackup(client)).newestPoint?.point ?? 0;
  const earlierPoint = await newestPoint();
  await cluster.waitFor('two pages of points', async () => (await newestPoint()) > earlierPoint + 12);
  const { backupId, store } = await describeBackup(client);
  writeFileSync(join(directory, 'backups', String(backupId), 'points', '000000000002'), 'corrupt');
  await page.getByRole('link', { name: 'Backup', exact: true }).click();
  const commands = page.locator('.restore-points code');
  await commands.nth(9).waitFor();
  await screenshot(page, '11-backup');
  await expectFitsPhone(page, '11-backup');
  await page.getByLabel('Restore only this topic').fill('orders');
  const command = (await commands.filter({ hasText: '--topic=orders' }).first().innerText()).replace(/^jackdaw/, '"$0" "$1"');
  writeFileSync(join(directory, 'server.properties'), `jackdaw.backup.encryption.key=${backup['jackdaw.backup.encryption.key']}`);
  await promisify(execFile)('sh', ['-c', command, process.execPath, program], { cwd: directory });
  assert.deepEqual(await cluster.values('orders-restored'), ['poison']);
  await page.getByLabel('Restore only this topic').fill('');
  await commands.filter({ hasText: '--topic' }).first().waitFor({ state: 'hidden' });
  const older = page.getByRole('button', { name: 'Older', exact: true });
  while (await older.isEnabled()) {
    const newest = await commands.first().innerText();
    await older.click();
    await page.getByText(newest, { exact: true }).waitFor({ state: 'hidden' });
  }
  const from = `'${store?.replaceAll("'", String.raw`'\''`)}'`;
  const restore = `jackdaw restore --from ${from} --backup ${backupId} --point 1 -c server.properties`;
  assert.equal(await commands.last().innerText(), restore);
  await page.getByLabel('Restore only this topic').fill('absent');
  await page.getByText('This point does not have the topic.').first().waitFor();
  // A command is also offered if the broker does not say whether the point has the topic.
  await page.route('**/backup/points*', (route) =>
    route.continue({
      url: route
        .request()
        .url()
        .replace(/&topic=.*/, ''),
    }),
  );
  await page.getByLabel('Restore only this topic').fill('$(id)');
  await page.getByText(`${restore} '--topic=$(id)' '--as=$(id)-restored' -b `).waitFor();
  const points = async (query: string): Promise<unknown> =>
    (await fetch(`${urlOf(cluster)}api/v1/backup/points?${query}`)).json();
  const {
    points: [corrupt, first],
  } = (await points('before=3')) as RestorePoints;
  assert.deepEqual(corrupt, { point: 2, contents: null });
  assert.deepEqual(await points(`at=${first?.contents?.timeMs}`), { points: [first], next: null });
  assert.deepEqual(await points('at=2020-01-01'), { points: [], next: null });
});
