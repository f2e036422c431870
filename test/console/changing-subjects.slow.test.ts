/** Tests pages whose jobs, permissions or store change while the user looks at them, against a real broker. */
import assert from 'node:assert/strict';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import {
  alterQuotas,
  commitOffsets,
  createAcls,
  deleteTopics,
  GroupConsumer,
  setPassword,
  type Acl,
  type Cluster,
} from '@jackdaw/client';
import { makeDirectory } from '@jackdaw/harness';
import { Queue, RejectJobError, Worker } from '@jackdaw/queue';
import { dataCodecOf } from '@jackdaw/schemas';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import type { Browser, Page } from 'playwright-core';
import { defaultViewport, noBrowser, openPage, startBrowser } from './browser.ts';
import { button, confirm, logIn, password, saveScreenshots, see } from './page-steps.ts';

const options = { skip: noBrowser };
const store = join(makeDirectory('console'), 'store');
let cluster: TestCluster;
let client: Cluster;
let browser: Browser;
let page: Page;
let faults: string[];
let url: string;

const open = (route: string) => page.goto(`${url}#/${route}`);
const connection = () => ({ brokers: cluster.bootstrapServers, onError: () => {} });
const reject = () => Promise.reject(new RejectJobError('invalid'));

function allowRita(resourceType: Acl['resourceType'], resourceName: string): Promise<unknown> {
  const acl = { principal: 'User:rita', host: '*', permission: 'ALLOW', operation: 'ALL', patternType: 'PREFIXED' } as const;
  return createAcls(client, [{ ...acl, resourceType, resourceName }]);
}

before(async () => {
  if (noBrowser !== false) return;
  const config = {
    'admin.port': 0,
    'admin.host': '127.0.0.1',
    'schema.registry.port': 0,
    'authorizer.class.name': 'StandardAuthorizer',
    'super.users': 'User:ANONYMOUS;User:boss',
    'jackdaw.store.url': store,
    'jackdaw.backup.enable': true,
    'jackdaw.backup.encryption.key': 'k'.repeat(32),
    'jackdaw.backup.interval.ms': 3_000,
  };
  [cluster, browser] = await Promise.all([startCluster({ config }), startBrowser()]);
  client = await cluster.client();
  for (const name of ['boss', 'rita']) await setPassword(client, name, password);
  url = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/`;
  ({ page, faults } = await openPage(browser, url));
  await logIn(page, 'boss');
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  assert.deepEqual(faults ?? [], []);
});

test('Remove reports that a delayed job has come due while its dialog was open', options, async (t) => {
  await cluster.createQueue('reminders', { partitions: 1 });
  const queue = new Queue('reminders', { brokers: cluster.bootstrapServers });
  t.after(() => queue.close());
  await queue.add('call', { jobId: 'call-1', delay: '10m' });
  await open('queues/reminders?state=delayed');
  await button(page, 'Remove').click();
  cluster.advanceTime('10m');
  await cluster.messages('reminders', { count: 1 });
  await confirm(page, 'Remove');
  await page.getByRole('dialog').getByText('the job is now waiting').waitFor();
  await saveScreenshots(page, 'job-came-due');
  await confirm(page, 'Cancel');
});

test(
  'the page of a retried job follows it until it is dead again, and the count of its group follows a redrive',
  options,
  async (t) => {
    await cluster.createQueue('fragile', { partitions: 1 });
    const queue = new Queue('fragile', { brokers: cluster.bootstrapServers });
    t.after(() => queue.close());
    await queue.add('glass', { jobId: 'glass-1' });
    const first = new Worker('fragile', reject, connection());
    await open('queues/fragile?state=dead');
    await page.getByRole('link', { name: 'glass-1', exact: true }).click();
    await first.close();
    await button(page, 'Retry now').click();
    await confirm(page, 'Retry now');
    const job = page.getByRole('region', { name: 'Job', exact: true });
    await job.getByText('waiting', { exact: true }).waitFor();
    const second = new Worker('fragile', reject, connection());
    await job.getByText('dead', { exact: true }).waitFor();
    await second.close();
    await saveScreenshots(page, 'job-dead-again');

    await open('groups/fragile');
    await see(page, '1 record not redriven');
    await page.getByRole('link', { name: 'redrive', exact: true }).click();
    await button(page, 'Redrive all').click();
    await confirm(page, 'Redrive 1 record');
    await see(page, 'Sent 1 record back.');
    await open('groups/fragile');
    await see(page, '0 records not redriven');
  },
);

test(
  "a team without ACLs on its queue's dead-letter topic sees its other jobs, and the ACL that it lacks",
  options,
  async (t) => {
    await Promise.all([allowRita('TOPIC', 'red-'), allowRita('GROUP', 'red-')]);
    await cluster.createQueue('red-jobs', { partitions: 1 });
    await cluster.produce('red-jobs', ['"paint"']);
    const { page: rita } = await openPage(browser, `${url}#/queues/red-jobs`);
    t.after(() => rita.context().close());
    await logIn(rita, 'rita');
    await rita.getByRole('row', { name: /paint/ }).waitFor();
    await see(rita, /READ on the topics dlq\.red-jobs/);
    await saveScreenshots(rita, 'queue-without-dlq');
    const deadTab = rita.getByRole('link', { name: 'Dead', exact: true });
    assert.deepEqual([await deadTab.count(), await rita.locator('[data-status]').count()], [0, 0]);
    await button(rita, 'Purge').click();
    await see(rita, 'Also remove the repeating jobs');
    assert.equal(await rita.getByLabel('Also remove the dead jobs').count(), 0);
    await allowRita('TOPIC', 'dlq.red-');
    await rita.getByLabel('Also remove the dead jobs').waitFor();
    await confirm(rita, 'Cancel');
    await deadTab.waitFor();
  },
);

test('a group that has just been created has an empty history, and one that does not exist has none', options, async () => {
  const statusOf = async (id: string) => (await page.request.get(`${url}api/v1/groups/${id}/history`)).status();
  assert.equal(await statusOf('newcomer'), 404);
  await commitOffsets(client, 'newcomer', { offsets: [{ topic: 'red-jobs', partition: 0, offset: 0 }] });
  assert.equal(await statusOf('newcomer'), 200);
});

test('removing a user says that its ACLs remain', options, async () => {
  await open('access/users');
  await page.getByRole('row', { name: /^rita/ }).getByRole('button', { name: 'Remove', exact: true }).click();
  await see(page, 'Its ACLs remain');
  await confirm(page, 'Remove');
  await see(page, 'The ACLs tab still lists its 3 ACLs.');
});

test('the only super user cannot be removed', options, async (t) => {
  await using secured = await startCluster({
    secure: true,
    config: { 'admin.port': 0, 'authorizer.class.name': 'StandardAuthorizer' },
  });
  const { page: admin } = await openPage(browser, `http://127.0.0.1:${secured.broker(1).broker?.adminPort}/#/access/users`);
  t.after(() => admin.context().close());
  await logIn(admin, 'admin', secured.login?.password);
  await button(admin, 'Remove').click();
  await confirm(admin, 'Remove');
  await admin.getByRole('dialog').getByText('No super user could log in without the credentials of admin').waitFor();
});

test('the id of a finished job leads to an older job with that id that is still dead', options, async (t) => {
  await cluster.createQueue('twins', { partitions: 1, idWindow: '1s' });
  const queue = new Queue('twins', { brokers: cluster.bootstrapServers });
  const worker = new Worker('twins', ({ data }) => (data === 'older' ? reject() : Promise.resolve()), connection());
  t.after(() => Promise.all([queue.close(), worker.close()]));
  await queue.add('older', { jobId: 'twin' });
  await cluster.messages('dlq.twins', { count: 1 });
  cluster.advanceTime('1m');
  await queue.add('newer', { jobId: 'twin' });
  await cluster.waitForQueue('twins');
  await open('queues/twins?id=twin');
  await page.getByRole('link', { name: 'An older job with this id', exact: true }).click();
  await page.getByRole('region', { name: 'Job', exact: true }).getByText('"older"').waitFor();
});

test("a live reset's time fits on a phone, and the group's page shows the protection", options, async (t) => {
  await cluster.createTopic('payments');
  await cluster.produce('payments', ['one', 'two']);
  await commitOffsets(client, 'payer', { offsets: [{ topic: 'payments', partition: 0, offset: 1 }] });
  const consumer = new GroupConsumer(client, { groupId: 'payer', topics: ['payments'], autoCommit: false });
  t.after(() => consumer.close());
  await cluster.waitFor('the member', async () => (await consumer.poll(200)).length > 0);
  await open('groups/payer');
  await page.setViewportSize({ width: 390, height: 844 });
  await button(page, 'Reset offsets').click();
  await page.getByLabel('Reset to').selectOption('time');
  const time = page.getByRole('dialog').getByLabel(/^Time \(/);
  await time.fill('2026-01-01T12:34:56');
  assert.ok(((await time.boundingBox())?.width ?? 0) > 280);
  await page.setViewportSize(defaultViewport);
  await page.getByLabel('Apply while the consumers run').check();
  await button(page, 'Preview').click();
  await button(page, 'Reset 1 offset').waitFor();
  await saveScreenshots(page, 'reset');
  await confirm(page, 'Reset 1 offset');
  await cluster.waitFor('the replay', async () => (await consumer.poll(200)).some(({ offset }) => offset === 0));
  await page.reload();
  await see(page, /A live reset protects payments-0 until \d{4}-\d\d-\d\d \d\d:\d\d/);
});

test('a quota below one per second is not shown as zero', options, async () => {
  await alterQuotas(client, { 'client-id': 'slow' }, { controller_mutation_rate: 0.4 });
  await open('access/quotas');
  await see(page, '0.4/s');
});

test('a large Avro record is shown and downloaded in full', options, async () => {
  const text = JSON.stringify({ type: 'record', name: 'Essay', fields: [{ name: 'body', type: 'string' }] });
  const request = { headers: { 'x-jackdaw-console': '1' }, data: { text } };
  assert.ok((await page.request.post(`${url}api/v1/subjects/essays-value/versions`, request)).ok());
  const essay = { body: `${'word '.repeat(20_000)}finis` };
  await cluster.createTopic('essays');
  await cluster.produce('essays', [
    { value: Buffer.from(dataCodecOf({ id: 1, type: 'AVRO', text, references: [] }).encode(essay)) },
  ]);
  await open('topics/essays');
  await page.locator('.message-line').click();
  await saveScreenshots(page, 'large-avro');
  await button(page, 'Show all').click();
  await page.locator('.content.json').getByText('finis').waitFor();
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Download decoded').click()]);
  assert.deepEqual(JSON.parse(await readFile(await download.path(), 'utf8')), essay);
});

test('a store that cannot be read is reported on the Backup page and on the overview', options, async (t) => {
  await open('backup');
  await page.locator('.restore-points code').first().waitFor();
  renameSync(store, `${store}-away`);
  writeFileSync(store, '');
  t.after(() => rmSync(store));
  await page.reload();
  await page.locator('[data-status=failed]').waitFor();
  assert.equal(await page.getByText('There are no restore points').count(), 0);
  await saveScreenshots(page, 'store-unreachable');
  await open('');
  await page.getByRole('link', { name: 'Show backup', exact: true }).waitFor();
});

test("a group's next records follow their topic, and a download never saves another record", options, async () => {
  const fill = async (value: string, timestamp: number): Promise<void> => {
    await cluster.createTopic('replaced', { partitions: 1 });
    await cluster.produce('replaced', [{ value, timestamp }]);
    await commitOffsets(client, 'reader', { offsets: [{ topic: 'replaced', partition: 0, offset: 0 }] });
  };
  const nowMs = cluster.now();
  await fill('the old record', nowMs - 1);
  await open('groups/reader/unread?topic=replaced&partition=0');
  await page.getByText('the old record').first().waitFor();
  await deleteTopics(client, ['replaced']);
  await page.getByText('the old record').first().waitFor({ state: 'detached' });
  await fill('the new record', nowMs);
  await page.getByText('the new record').first().waitFor();
  const statusOf = (timestamp: number): Promise<number> =>
    page.evaluate(
      async (path) => (await fetch(path)).status,
      `${url}api/v1/topics/replaced/record?partition=0&offset=0&timestamp=${timestamp}`,
    );
  assert.deepEqual([await statusOf(nowMs - 1), await statusOf(nowMs)], [404, 200]);
});
