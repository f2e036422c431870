/**
 * Tests operator actions in the console on three real brokers with users. Each change is made in the browser and verified in
 * the cluster.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { listAcls, listQuotas, listUsers, setPassword, TransactionalProducer } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import type { Locator, Page } from 'playwright-core';
import { noBrowser, openPage, startBrowser } from './browser.ts';

const config = {
  'admin.port': 0,
  'admin.host': '127.0.0.1',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS;User:boss',
  // Broker 2 will be drained, so the other two must be able to hold all of its replicas.
  'offsets.topic.replication.factor': 2,
  'transaction.state.log.replication.factor': 2,
};

test('an operator changes a cluster through the console', { skip: noBrowser }, async (context) => {
  const topics = { orders: { partitions: 3, replicationFactor: 2 }, invoices: { partitions: 2, replicationFactor: 1 } };
  const cluster = await startCluster({ brokers: 3, topics, config });
  context.after(() => cluster.stop());
  await setPassword(await cluster.client(), 'boss', { password: 'secret', mechanisms: ['SCRAM-SHA-512'], iterations: 4_096 });
  const browser = await startBrowser();
  context.after(() => browser.close());
  const { page, faults } = await openPage(browser, `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/`);
  await page.getByLabel('User').fill('boss');
  await page.getByLabel('Password').fill('secret');
  await page.getByRole('button', { name: 'Log in', exact: true }).click();
  await page.getByRole('heading', { name: 'Healthy', exact: true }).waitFor();

  await brokerSteps(context, page, cluster);
  await topicSteps(context, page, cluster);
  await accessSteps(context, page, cluster);
  await moveSteps(context, page, cluster);
  assert.deepEqual(faults, []);
});

async function brokerSteps(context: TestContext, page: Page, cluster: TestCluster): Promise<void> {
  await context.test('a broker is drained until it is empty, and restored', async () => {
    await goTo(page, 'Brokers');
    await page.getByRole('region', { name: 'Brokers', exact: true }).getByRole('link', { name: /^2\b/ }).click();
    await page.getByRole('button', { name: 'Drain', exact: true }).click();
    await confirm(page, 'Drain');
    await page.getByText('drained', { exact: true }).waitFor();
    await page.getByText('of 0 replicas').waitFor();
    await page.getByText('jackdaw broker remove 2').waitFor();
    const { topics } = await (await cluster.client()).fetchMetadata(null);
    assert.ok(topics.every(({ partitions }) => partitions.every(({ replicas }) => !replicas.includes(2))));
    await page.getByRole('button', { name: 'Restore', exact: true }).click();
    await confirm(page, 'Restore');
    await page.getByText('online', { exact: true }).waitFor();
  });

  await context.test('a broker config is overridden and then reset to the cluster default', async () => {
    const row = page.getByRole('row').filter({ hasText: 'message.max.bytes' });
    await page.getByRole('searchbox', { name: 'Search configs', exact: true }).fill('message.max.bytes');
    await page.getByRole('button', { name: 'Change message.max.bytes', exact: true }).click();
    await page.getByRole('textbox', { name: /^Value/ }).fill('2000000');
    await confirm(page, 'Save');
    await row.getByText('this broker').waitFor();
    await page.getByRole('searchbox', { name: 'Search configs', exact: true }).fill('');
    await page.getByLabel(/^Non-default values only/).check();
    await row.waitFor();
    assert.equal(await page.getByRole('row').filter({ hasText: 'auto.create.topics.enable' }).count(), 0);
    await page.getByLabel(/^Non-default values only/).uncheck();
    await page.getByRole('searchbox', { name: 'Search configs', exact: true }).fill('message.max.bytes');
    await page.getByRole('button', { name: 'Change message.max.bytes', exact: true }).click();
    await page.getByRole('button', { name: /^Remove this override/ }).click();
    await row.getByText('1048588').waitFor();
  });
}

async function topicSteps(context: TestContext, page: Page, cluster: TestCluster): Promise<void> {
  await context.test('a topic gets more partitions', async () => {
    await page.goto(page.url().replace(/#.*/, '#/topics/invoices/partitions'));
    await page.getByRole('button', { name: 'Add partitions', exact: true }).click();
    await page.getByRole('textbox', { name: 'Total partitions', exact: true }).fill('4');
    await confirm(page, 'Add');
    await page.getByRole('row').nth(4).waitFor();
    assert.equal((await (await cluster.client()).topic('invoices', { isFresh: true })).partitions.length, 4);
  });

  await context.test('an abandoned transaction is aborted', async () => {
    const producer = await TransactionalProducer.open(await cluster.client(), { transactionalId: 'job-1' });
    context.after(() => producer.close().catch(() => undefined));
    producer.begin();
    await producer.send({ topic: 'orders', partition: 1, value: 'never seen' });
    await goTo(page, 'Transactions');
    const row = page.getByRole('row').filter({ hasText: 'job-1' });
    await row.getByText('orders-1').waitFor();
    await row.getByRole('button', { name: 'Abort', exact: true }).click();
    await confirm(page, 'Abort');
    await row.getByText('Ongoing').waitFor({ state: 'detached' });
    await assert.rejects(producer.commit());
  });
}

async function accessSteps(context: TestContext, page: Page, cluster: TestCluster): Promise<void> {
  const client = await cluster.client();
  const tab = (name: string): Promise<void> => page.getByRole('link', { name, exact: true }).click();

  await context.test('a user is added and removed', async () => {
    await goTo(page, 'Access');
    await tab('Users');
    await page.getByRole('button', { name: 'Add a user', exact: true }).click();
    await page.getByRole('textbox', { name: 'Name', exact: true }).fill('carl');
    await page.getByLabel('Password', { exact: true }).fill('carls secret');
    await confirm(page, 'Save');
    await page.getByRole('row', { name: /carl SCRAM-SHA-\d+, SCRAM-SHA-\d+/ }).waitFor();
    await removeRow(page, page.getByRole('row', { name: /carl/ }));
    assert.deepEqual(
      (await listUsers(client)).map(({ name }) => name),
      ['boss'],
    );
  });

  await context.test('an ACL is added and removed', async () => {
    await tab('ACLs');
    await page.getByRole('button', { name: 'Add an ACL', exact: true }).click();
    await page.getByRole('textbox', { name: 'Principal', exact: true }).fill('User:carl');
    await page.getByLabel('Permission').selectOption('deny');
    await page.getByLabel('Operation').selectOption('describe-configs');
    await page.getByRole('textbox', { name: 'Name', exact: true }).fill('inv*');
    await confirm(page, 'Add');
    const row = page.getByRole('row', { name: /User:carl deny describe-configs topic inv\*/ });
    await row.waitFor();
    assert.equal((await listAcls(client)).length, 1);
    await removeRow(page, row);
    assert.equal((await listAcls(client)).length, 0);
  });

  await context.test('a quota is set and removed', async () => {
    await tab('Quotas');
    await page.getByRole('button', { name: 'Set a quota', exact: true }).click();
    await page.getByLabel('Entity type').selectOption('client-id');
    await page.getByRole('textbox', { name: 'Name', exact: true }).fill('importer');
    await page.getByRole('combobox', { name: 'Quota', exact: true }).selectOption('consumer_byte_rate');
    await page.getByRole('textbox', { name: 'Quota value', exact: true }).fill('1MiB');
    await confirm(page, 'Save');
    const row = page.getByRole('row', { name: /client-id importer consumer_byte_rate 1(\.0)? Mi?B\/s/ });
    await row.waitFor();
    assert.deepEqual((await listQuotas(client))[0]?.values, { consumer_byte_rate: 1_048_576 });
    await removeRow(page, row);
    assert.equal((await listQuotas(client)).length, 0);
  });
}

async function moveSteps(context: TestContext, page: Page, cluster: TestCluster): Promise<void> {
  const replicasOf = async (partition: number): Promise<string | undefined> => {
    const { partitions } = await (await cluster.client()).topic('invoices', { isFresh: true });
    return partitions.find((one) => one.partition === partition)?.replicas.join();
  };

  await context.test('the balancer is paused', async () => {
    await goTo(page, 'Reassignments');
    await page.getByRole('button', { name: 'Pause balancing', exact: true }).click();
    await page.getByText('balancing is paused').waitFor();
  });

  await context.test('a partition is reassigned to another broker', async () => {
    const target = (await replicasOf(0)) === '1' ? '2' : '1';
    await movePartitions(page, { partitions: '0', to: target });
    await cluster.waitFor('the move', async () => (await replicasOf(0)) === target);
    await page.getByText('No reassignments are in progress').waitFor();
  });

  await context.test('stalled reassignments are cancelled individually and all at once', async () => {
    for (const partitions of ['1', '2', '3']) await movePartitions(page, { partitions, to: '2' });
    await cluster.waitFor('all on broker 2', async () => (await Promise.all([1, 2, 3].map(replicasOf))).join() === '2,2,2');
    await cluster.broker(3).kill();
    await movePartitions(page, { partitions: '1, 2, 3', to: '3' });
    const rows = page.getByRole('row').filter({ hasText: '2 → 3' });
    await rows.nth(2).waitFor();
    await rows.filter({ hasText: 'invoices-1' }).getByRole('button', { name: 'Cancel', exact: true }).click();
    await rows.nth(2).waitFor({ state: 'detached' });
    assert.equal(await replicasOf(1), '2');
    await page.getByRole('button', { name: 'Cancel all', exact: true }).click();
    await page.getByText('No reassignments are in progress').waitFor();
    assert.equal(await replicasOf(2), '2');
  });

  await context.test('the balancer is resumed', async () => {
    await page.getByRole('button', { name: 'Resume balancing', exact: true }).click();
    await page.getByText('balancing is on').waitFor();
  });
}

async function goTo(page: Page, title: string): Promise<void> {
  await page.getByRole('navigation', { name: 'Pages', exact: true }).getByRole('link', { name: title, exact: true }).click();
}

/** Clicks a dialog's confirmation button and waits for the dialog to close. */
async function confirm(page: Page, action: string): Promise<void> {
  const dialog = page.getByRole('dialog');
  await dialog.getByRole('button', { name: action, exact: true }).click();
  await dialog.waitFor({ state: 'detached' });
}

async function removeRow(page: Page, row: Locator): Promise<void> {
  await row.getByRole('button', { name: 'Remove', exact: true }).click();
  await confirm(page, 'Remove');
  await row.waitFor({ state: 'detached' });
}

async function movePartitions(
  page: Page,
  { partitions, to }: { readonly partitions: string; readonly to: string },
): Promise<void> {
  await page.getByRole('button', { name: 'Reassign partitions', exact: true }).click();
  await page.getByRole('textbox', { name: 'Topic', exact: true }).fill('invoices');
  await page.getByRole('textbox', { name: 'Partitions', exact: true }).fill(partitions);
  await page.getByRole('textbox', { name: 'Target brokers', exact: true }).fill(to);
  await confirm(page, 'Reassign');
}
