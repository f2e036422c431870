/** Follows an operator who retires one of three real brokers in the console, and then loses the quorum. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { createAcls, createTopics, setPassword } from '@jackdaw/client';
import type { BrokerRow } from '@jackdaw/console';
import { jackdawBin, TestProcess } from '@jackdaw/harness';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import type { Browser, Page } from 'playwright-core';
import { noBrowser, openPage, startBrowser } from './browser.ts';
import { button, confirm, field, logIn, password, saveScreenshots, see } from './page-steps.ts';

const options = { skip: noBrowser };
let cluster: TestCluster;
let browser: Browser;
let page: Page;
let faults: string[];

const urlOf = (id: number): string => `http://127.0.0.1:${cluster.broker(id).broker?.adminPort}/`;
const open = (route: string) => page.goto(`${urlOf(1)}#/${route}`);

before(async () => {
  if (noBrowser !== false) return;
  const config = {
    'admin.port': 0,
    'admin.host': '127.0.0.1',
    'authorizer.class.name': 'StandardAuthorizer',
    'super.users': 'User:ANONYMOUS;User:boss',
  };
  [cluster, browser] = await Promise.all([startCluster({ brokers: 3, config }), startBrowser()]);
  const client = await cluster.client();
  for (const name of ['boss', 'otto']) await setPassword(client, name, password);
  await createTopics(client, [
    { name: 'orders', assignments: [[1, 3]] },
    { name: 'invoices', assignments: [[1, 2]] },
  ]);
  ({ page, faults } = await openPage(browser, urlOf(1)));
  await logIn(page, 'boss');
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  assert.deepEqual(faults ?? [], []);
});

test('a user with ALTER but not ALTER_CONFIGS may reassign partitions, and gets no Drain or Pause button', options, async (t) => {
  const acl = { principal: 'User:otto', host: '*', permission: 'ALLOW', patternType: 'LITERAL' } as const;
  await createAcls(await cluster.client(), [
    { ...acl, operation: 'ALTER', resourceType: 'CLUSTER', resourceName: 'kafka-cluster' },
  ]);
  const { page: otto } = await openPage(browser, `${urlOf(1)}#/moves`);
  t.after(() => otto.context().close());
  await logIn(otto, 'otto');
  await button(otto, 'Reassign partitions').waitFor();
  assert.equal(await button(otto, 'Pause balancing').count(), 0);
  await otto.goto(`${urlOf(1)}#/brokers/2`);
  await see(otto, 'Bytes in');
  assert.equal(await button(otto, 'Drain').count(), 0);
});

test('a drain says that it waits for balancing, and a draining broker is no target for a reassignment', options, async () => {
  await open('moves');
  await button(page, 'Pause balancing').click();
  await see(page, 'balancing is paused');
  await open('brokers/3');
  await button(page, 'Drain').click();
  await confirm(page, 'Drain');
  await see(page, 'No replica moves until');
  await saveScreenshots(page, 'drain-paused');
  await page.getByRole('link', { name: 'balancing is resumed', exact: true }).click();
  await button(page, 'Reassign partitions').click();
  await field(page, 'Topic').fill('invoices');
  await field(page, 'Target brokers').fill('2, 3');
  await page.getByRole('dialog').getByText('broker 3 is marked for draining').waitFor();
  assert.ok(await button(page, 'Reassign').isDisabled());
  await field(page, 'Target brokers').fill('2, 1');
  await page.getByRole('dialog').getByRole('cell', { name: '2, 1', exact: true }).waitFor();
  await saveScreenshots(page, 'reassign');
  await confirm(page, 'Cancel');
  await open('brokers/3');
  await button(page, 'Restore').click();
  await confirm(page, 'Restore');
  await button(page, 'Drain').waitFor();
});

test("a dialog's input survives its broker's death and the login on another broker", options, async (t) => {
  const { page: first } = await openPage(browser, `${urlOf(3)}#/brokers`);
  t.after(() => first.context().close());
  await logIn(first, 'boss');
  await cluster.waitFor('the links to all consoles', async () => {
    const { brokers } = (await (await first.request.get(`${urlOf(3)}api/v1/brokers`)).json()) as { brokers: BrokerRow[] };
    return brokers.every(({ consoleUrl }) => consoleUrl !== null);
  });
  await first.reload();
  await first.getByRole('link', { name: 'Topics', exact: true }).click();
  await button(first, 'Create topic').click();
  await field(first, 'Name').fill('drafted');
  await cluster.broker(3).kill();
  const link = first.getByRole('dialog').getByRole('link', { name: 'broker 1', exact: true });
  await link.waitFor();
  await saveScreenshots(first, 'lost-broker');
  const [second] = await Promise.all([first.context().waitForEvent('page'), link.click()]);
  await logIn(second, 'boss');
  await second.waitForFunction(() => document.querySelector<HTMLInputElement>('dialog input')?.value === 'drafted');
  assert.equal(second.url(), `${urlOf(1)}#/topics`);
});

test('an offline broker is drained, and removed with the command that its page shows', options, async () => {
  await open('moves');
  await button(page, 'Resume balancing').click();
  await see(page, 'balancing is on');
  await open('brokers/3');
  await page.locator('.summary').getByText('offline').waitFor();
  await button(page, 'Drain').click();
  await confirm(page, 'Drain');
  await see(page, 'drained, offline');
  await saveScreenshots(page, 'drained');
  const command = await page.locator('code', { hasText: 'broker remove 3' }).innerText();
  const args = [jackdawBin, ...command.split(' ').slice(1), '--yes'];
  const removal = new TestProcess({ file: process.execPath, args, env: process.env }, { name: command });
  assert.equal((await removal.whenEnded(120_000)).code, 0, removal.output);
  await see(page, 'The cluster has no broker 3.');
  assert.equal(await page.locator('main :is(button, .figures)').count(), 0);
});

test('without a quorum, a dead broker is shown as unreachable, and so are its transactions', options, async () => {
  await open('');
  await cluster.broker(2).kill();
  await page.getByRole('heading', { name: 'Unavailable', exact: true }).waitFor();
  const brokers = page.getByRole('table', { name: 'Brokers', exact: true });
  await brokers.getByRole('row', { name: /^2\b.*unreachable/ }).waitFor();
  await brokers.getByRole('row', { name: /^1\b.*online/ }).waitFor();
  await page.locator('.figures > div', { hasText: 'Offline' }).getByText('unknown').waitFor();
  await saveScreenshots(page, 'no-quorum');
  await open('transactions');
  await see(page, 'No response from broker 2.');
  assert.equal(await page.getByText('TLS').count(), 0);
});
