/**
 * Tests that the console's pages show and act on the cluster's real state, against a real broker with users: when data is gone,
 * forbidden or stale, when a response is lost, and when the subject of an action has changed.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, afterEach, before, test } from 'node:test';
import {
  commitOffsets,
  createAcls,
  deleteAcls,
  deleteGroups,
  deleteTopics,
  listAcls,
  listQuotas,
  setPassword,
  TransactionalProducer,
  type Cluster,
} from '@jackdaw/client';
import type { AddedJob } from '@jackdaw/console';
import { RejectJobError, Worker } from '@jackdaw/queue';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import type { Browser, Page } from 'playwright-core';
import { noBrowser, openPage, startBrowser } from './browser.ts';

const options = { skip: noBrowser };
let cluster: TestCluster;
let client: Cluster;
let browser: Browser;
let page: Page;
let faults: string[];
let url: string;

before(async () => {
  if (noBrowser !== false) return;
  cluster = await startCluster({
    config: {
      'admin.port': 0,
      'admin.host': '127.0.0.1',
      'schema.registry.port': 0,
      'authorizer.class.name': 'StandardAuthorizer',
      'super.users': 'User:ANONYMOUS;User:boss',
    },
  });
  client = await cluster.client();
  for (const name of ['boss', 'rita'])
    await setPassword(client, name, { password: 'secret', mechanisms: ['SCRAM-SHA-512'], iterations: 4_096 });
  browser = await startBrowser();
  url = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/`;
  ({ page, faults } = await openPage(browser, url, { timezoneId: 'Europe/Berlin' }));
  await logIn('boss');
});
afterEach(async () => {
  if (noBrowser !== false) return;
  await page.unrouteAll();
  await page.goto('about:blank');
  assert.deepEqual(faults.splice(0), []);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (route: string) => page.goto(`${url}#/${route}`);
const button = (name: string) => page.getByRole('button', { name, exact: true });
const field = (name: string) => page.getByRole('textbox', { name, exact: true });
const confirm = (name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
const see = (text: string | RegExp) => page.getByText(text).first().waitFor();
const failure = (status: string) => page.locator(`[data-status=${status}]`).first().waitFor();
const post = (path: string, data: object) =>
  page.request.post(`${url}api/v1/${path}`, { headers: { 'x-jackdaw-console': '1' }, data });
const unavailable = { status: 503, json: { error: { code: 'BROKER_NOT_AVAILABLE', message: 'the coordinator is loading' } } };

async function logIn(user: string): Promise<void> {
  await page.getByLabel('User', { exact: true }).fill(user);
  await page.getByLabel('Password', { exact: true }).fill('secret');
  await button('Log in').click();
  await button('Log out').waitFor();
}

test('a deleted topic, group or queue loses its counts and buttons', options, async () => {
  await cluster.createTopic('doomed');
  await cluster.createQueue('doomed-jobs');
  await commitOffsets(client, 'doomed', { offsets: [{ topic: 'doomed', partition: 0, offset: 0 }] });
  const deletions = {
    'groups/doomed': () => deleteGroups(client, ['doomed']),
    'topics/doomed': () => deleteTopics(client, ['doomed']),
    'queues/doomed-jobs': () => deleteTopics(client, ['doomed-jobs']),
  };
  for (const [route, remove] of Object.entries(deletions)) {
    await open(route);
    await page.locator('[data-status]').waitFor({ state: 'detached' });
    await button('Delete').waitFor();
    await remove();
    await button('Delete').waitFor({ state: 'detached' });
    await failure('gone');
    assert.equal(await page.locator('main :is(button, .summary, .figures, .skeleton)').count(), 0, route);
  }
});

test('a list whose request fails is marked as stale and does not claim to be empty, until it recovers', options, async () => {
  await cluster.createQueue('idle');
  await open('queues/idle');
  await see('There are no such jobs.');
  await page.route('**/queues/idle/jobs*', (route) => route.fulfill(unavailable));
  await failure('stale');
  assert.equal(await page.getByText('There are no such jobs.').count(), 0);
  await page.unrouteAll();
  await see('There are no such jobs.');
});

test("an action's error does not follow the user to another tab", options, async () => {
  await cluster.createQueue('pausable');
  await open('queues/pausable');
  await page.route('**/queues/pausable', (route) =>
    route.request().method() === 'PUT' ? route.fulfill(unavailable) : route.fallback(),
  );
  await button('Pause').click();
  await see('Pause: the coordinator is loading');
  await page.getByRole('link', { name: 'Dead', exact: true }).click();
  await page.getByText('the coordinator is loading').waitFor({ state: 'detached' });
});

test('the search fields follow the URL', options, async () => {
  await cluster.createTopic('searched');
  await cluster.produce('searched', ['gdpr', 'other']);
  await open('topics/searched/messages');
  const contains = page.getByLabel('Contains');
  await contains.fill('gdpr');
  await see('1 found in 2 records');
  await page.getByRole('link', { name: 'Messages', exact: true }).click();
  await see('2 messages');
  assert.equal(await contains.inputValue(), '');
  await page.goBack();
  await see('1 found in 2 records');
  assert.equal(await contains.inputValue(), 'gdpr');
  await open('topics/searched?from=@2099-01-01T00:00:00Z');
  await see('There are no messages at or after this time.');
  assert.equal(await page.getByLabel('Since').inputValue(), '2099-01-01T01:00');
  await page.getByLabel('Since').fill('');
  await see('2 messages');
});

test('Produce writes one record for a double click, none for Enter, and reports a lost response', options, async () => {
  await cluster.createTopic('once');
  await open('topics/once/produce');
  await field('Key').press('Enter');
  await field('Value').fill('first');
  await button('Produce').click();
  await see('at offset 0');
  // The second click of a double click, which arrives after a fast broker's response.
  await button('Produce').dispatchEvent('click', { detail: 2 });
  await field('Value').fill('second');
  await page.route('**/topics/once/messages', (route) => route.fetch().then(() => route.abort()));
  await field('Value').press('Control+Enter');
  await see('The record may have been written.');
  assert.deepEqual(await cluster.values('once'), ['first', 'second']);
  assert.equal(await page.getByLabel('Protobuf message').count(), 0);
});

test('a binary key, value and header are produced, and a long header is shown in full', options, async () => {
  await cluster.createTopic('binary');
  await open('topics/binary/produce');
  await page.getByLabel('Key encoding').selectOption('base64');
  for (const part of ['Value', 'Header']) await page.getByLabel(`${part} encoding`).selectOption('hex');
  await field('Key').fill('AP8');
  await field('Value').fill('fe f');
  await field('Headers').fill(`Trace-Id: ${'ff'.repeat(30)}01`);
  await button('Produce').click();
  await see('Value: use pairs of hex digits');
  await field('Value').fill('fe ff');
  await button('Produce').click();
  await page.getByRole('link', { name: 'offset 0', exact: true }).click();
  await page
    .locator('.message-line')
    .filter({ hasText: /00 ff.*fe ff/ })
    .click();
  assert.equal(await page.locator('.headers').textContent(), `Trace-Id${'ff '.repeat(30)}01`);
});

test('records show their date and zone, and one that was deleted cannot be downloaded', options, async () => {
  await cluster.createTopic('dated', { configs: { 'retention.ms': '-1' } });
  const long = `${'x'.repeat(70_000)}end`;
  await cluster.produce('dated', [
    { value: long, timestamp: Date.UTC(2026, 0, 1) },
    { value: 'summer', timestamp: Date.UTC(2026, 6, 1) },
  ]);
  await open('topics/dated?from=start');
  await see('2026-07-01 02:00:00.000 UTC+2');
  await page.getByText('2026-01-01 01:00:00.000 UTC+1').click();
  await button('Show all').click();
  await see(/xend$/);
  const [download] = await Promise.all([page.waitForEvent('download'), button('Download').click()]);
  assert.equal((JSON.parse(await readFile(await download.path(), 'utf8')) as { value: string }).value, long);
  assert.ok((await post('topics/dated/trim', { name: 'dated', before: '1' })).ok());
  await button('Download').click();
  await see('there is no record at offset 0');
});

test('a group points to the transaction that blocks it, and Abort spares the next transaction', options, async (t) => {
  await cluster.createTopic('ledger');
  await commitOffsets(client, 'auditor', { offsets: [{ topic: 'ledger', partition: 0, offset: 0 }] });
  const producer = await TransactionalProducer.open(client, { transactionalId: 'payroll' });
  t.after(() => producer.close());
  producer.begin();
  await producer.send({ topic: 'ledger', value: 'first' });
  await open('groups/auditor');
  await button('Reset offsets').click();
  await page.getByLabel('Reset to').selectOption('offset');
  await field('Offset').fill('12');
  await page.getByLabel('Reset to').selectOption('time');
  assert.ok(await button('Preview').isDisabled());
  await confirm('Cancel');
  await page.getByRole('link', { name: 'payroll', exact: true }).click();
  await button('Abort').click();
  await producer.commit();
  producer.begin();
  await producer.send({ topic: 'ledger', value: 'second' });
  await confirm('Abort');
  await see(/already ended/);
  await producer.commit();
});

test('the link of a job opens that job, although a newer one has its id', options, async (t) => {
  await cluster.createQueue('twins', { idWindow: '1s' });
  const brokers = cluster.bootstrapServers;
  const worker = new Worker('twins', () => Promise.reject(new RejectJobError('invalid')), { brokers, onError: () => {} });
  t.after(() => worker.close());
  await open('queues/twins?state=dead');
  for (const data of ['older', 'newer']) {
    await cluster.waitFor('the id to be free', async () => {
      const response = await post('queues/twins/add', { value: JSON.stringify(data), jobId: 'twin' });
      return !((await response.json()) as AddedJob).isDuplicate;
    });
    await see(data);
  }
  await page.getByRole('row', { name: /older/ }).getByRole('link', { name: 'twin', exact: true }).click();
  await page.getByRole('region', { name: 'Job', exact: true }).getByText('older').waitFor();
  await button('Remove').click();
  await confirm('Remove');
  await see('This is the newest job with its id.');
  await page.getByRole('link', { name: 'Dead', exact: true }).click();
  await page.getByRole('row', { name: /newer/ }).waitFor();
  assert.equal(await page.getByRole('row', { name: /older/ }).count(), 0);
});

test('forms read their input as the CLI does', options, async () => {
  await open('topics');
  await button('Create topic').click();
  await field('Name').fill('brief');
  await field('Partitions').fill('six');
  await confirm('Create');
  await see('Partitions: "six" is not a whole number');
  await field('Partitions').fill('');
  await page.getByLabel('Configuration').fill('retention.ms=7');
  await confirm('Create');
  await confirm('Create anyway');
  await page.getByRole('heading', { name: 'Topics / brief', exact: true }).waitFor();

  await open('access/acls');
  await button('Add an ACL').click();
  await field('Principal').fill('carl ');
  await field('Name').fill('blue-*');
  await confirm('Add');
  await page.getByRole('row', { name: /User:carl allow read topic blue-\*/ }).waitFor();
  const acl = (await listAcls(client)).find(({ principal }) => principal === 'User:carl');
  assert.deepEqual([acl?.resourceName, acl?.patternType], ['blue-', 'PREFIXED']);

  await open('access/quotas');
  await button('Set a quota').click();
  await page.getByLabel('Entity type').selectOption('ip');
  await field('Name').fill('192.0.2.1');
  await field('Quota value').fill('5/s');
  await confirm('Save');
  await see('5/s');
  assert.deepEqual((await listQuotas(client))[0]?.values, { connection_creation_rate: 5 });

  await open('access/users');
  await button('Add a user').click();
  await field('Name').fill('rita');
  await page.getByLabel('Password', { exact: true }).fill('replaced');
  await confirm('Save');
  await page
    .getByRole('dialog')
    .getByText(/already exists/)
    .waitFor();
});

test("a subject's first schema is registered, and registering it again names its version", options, async () => {
  await open('schemas');
  await button('New subject').click();
  await field('Subject').fill('names-value');
  await field('Schema').fill('"string"');
  await confirm('Register');
  await button('New version').click();
  await button('Check').click();
  await button('Register').click();
  await see('Nothing was registered, because this schema equals version 1.');
});

test("a failed logout is reported, and the next user sees none of the previous user's data", options, async () => {
  await cluster.createTopic('red-orders');
  const acl = {
    principal: 'User:rita',
    host: '*',
    operation: 'ALL',
    permission: 'ALLOW',
    resourceType: 'TOPIC',
    resourceName: 'red-',
    patternType: 'PREFIXED',
  } as const;
  await createAcls(client, [acl]);
  await open('brokers');
  await page.getByRole('table', { name: 'Brokers', exact: true }).waitFor();
  await page.route('**/session', (route) => (route.request().method() === 'DELETE' ? route.abort() : route.fallback()));
  await button('Log out').click();
  await see('You may still be logged in.');
  await page.unrouteAll();
  await button('Log out').click();
  await logIn('rita');
  for (const route of ['brokers', 'brokers/1']) {
    await open(route);
    await failure('forbidden');
    assert.equal(await page.locator('table, .figures').count(), 0);
  }
  await open('topics');
  await button('Create topic').waitFor();
  await page.getByRole('link', { name: 'red-orders', exact: true }).click();
  await button('Delete').waitFor();
  await deleteAcls(client, [acl]);
  await button('Delete').waitFor({ state: 'detached' });
  await see(/not authorized/);
});
