/** Tests the console's dialogs for everyday administration in a browser, against a real broker. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { commitOffsets, deleteTopics, describeConfigs, fetchOffsets, setPassword } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { noBrowser, openPage, startBrowser } from './browser.ts';

test('an administrator trims a topic, changes configs and passwords, and elects leaders', { skip: noBrowser }, async (t) => {
  const cluster = await startCluster({
    topics: ['orders'],
    config: {
      'admin.port': 0,
      'admin.host': '127.0.0.1',
      'authorizer.class.name': 'StandardAuthorizer',
      'super.users': 'User:ANONYMOUS;User:boss',
    },
  });
  t.after(() => cluster.stop());
  const client = await cluster.client();
  for (const name of ['boss', 'anna'])
    await setPassword(client, name, { password: 'old', mechanisms: ['SCRAM-SHA-256', 'SCRAM-SHA-512'], iterations: 4_096 });
  await cluster.produce('orders', [{ value: 'old', timestamp: Date.now() - 7_200_000 }, 'new']);
  const browser = await startBrowser();
  t.after(() => browser.close());
  const url = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/`;
  const { page, faults } = await openPage(browser, url);
  const dialog = page.getByRole('dialog');
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const dialogButton = (name: string) => dialog.getByRole('button', { name, exact: true });
  const confirm = async (name: string): Promise<void> => {
    await dialogButton(name).click();
    await dialog.waitFor({ state: 'detached' });
  };
  const logIn = async (user: string, password: string): Promise<void> => {
    await page.getByLabel('User', { exact: true }).fill(user);
    await page.getByLabel('Password', { exact: true }).fill(password);
    await click('Log in');
    await page.getByRole('button', { name: 'Log out', exact: true }).waitFor();
  };
  await logIn('boss', 'old');

  await t.test('records are deleted only after a current preview and the typed name', async () => {
    await page.goto(`${url}#/topics/orders/partitions`);
    await click('Delete records');
    await dialog.getByLabel('Age', { exact: true }).fill('1h');
    await click('Preview');
    await dialog.getByText(/^About 1 record will/).waitFor();
    assert.ok(await dialogButton('Delete').isDisabled());
    await dialog.getByLabel("Type the topic's name").fill('orders');
    await dialog.getByLabel('Age', { exact: true }).fill('90m');
    assert.ok(await dialogButton('Delete').isDisabled());
    await click('Preview');
    await confirm('Delete');
    assert.deepEqual(await cluster.values('orders'), ['new']);
  });

  await t.test('a reset and a trim apply to the previewed offsets, although more records have arrived', async () => {
    await cluster.createTopic('growing');
    await cluster.produce('growing', ['previewed']);
    await commitOffsets(client, 'readers', { offsets: [{ topic: 'growing', partition: 0, offset: 0 }] });
    await page.goto(`${url}#/groups/readers`);
    await click('Reset offsets');
    await dialog.getByLabel('Reset to').selectOption('end');
    await click('Preview');
    await dialog.getByText('1 skipped').waitFor();
    await cluster.produce('growing', ['later']);
    await confirm('Reset 1 offset');
    assert.equal((await fetchOffsets(client, 'readers'))[0]?.offset, 1);
    const [download] = await Promise.all([page.waitForEvent('download'), page.getByText('download the old offsets').click()]);
    assert.equal(readFileSync(await download.path(), 'utf8'), 'growing,0,0\n');

    await page.goto(`${url}#/topics/growing/partitions`);
    await click('Delete records');
    await dialog.getByRole('combobox').selectOption('end');
    await click('Preview');
    await dialog.getByLabel("Type the topic's name").fill('growing');
    await cluster.produce('growing', ['last']);
    await confirm('Delete');
    assert.deepEqual(await cluster.values('growing'), ['last']);
  });

  await t.test('a live tail shows why it was denied', async () => {
    const denial = { error: { code: 'TOPIC_AUTHORIZATION_FAILED', message: 'not authorized to read topic growing' } };
    await page.route('**/topics/growing/tail*', (route) => route.fulfill({ contentType: 'text/event-stream', body: '' }));
    await page.route('**/topics/growing/filter*', (route) => route.fulfill({ status: 403, json: denial }));
    await page.goto(`${url}#/topics/growing?live=1`);
    await page.getByText(denial.error.message).waitFor();
  });

  await t.test('a duration is set for all brokers, and removed again', async () => {
    const defaults = async () => (await describeConfigs(client, [{ type: 'broker', name: '' }]))[0]?.entries ?? [];
    await page.goto(`${url}#/brokers/1`);
    await page.getByRole('searchbox', { name: 'Search configs', exact: true }).fill('log.retention.ms');
    await click('Change log.retention.ms');
    await dialog.getByRole('textbox').fill('3d');
    await dialog.getByLabel('Apply to').selectOption('cluster');
    await confirm('Save');
    await page.getByText('3d', { exact: true }).waitFor();
    assert.equal((await defaults()).find(({ name }) => name === 'log.retention.ms')?.value, '259200000');
    await click('Change log.retention.ms');
    await confirm('Remove this cluster-wide value');
    assert.ok((await defaults()).every(({ name }) => name !== 'log.retention.ms'));
  });

  await t.test('shorter retention needs a confirmation, and is rejected once the topic is protected', async () => {
    await cluster.createTopic('ledger');
    await cluster.produce('ledger', [{ value: 'old', timestamp: Date.now() - 7_200_000 }, 'new']);
    const retention = async () =>
      (await describeConfigs(client, [{ type: 'topic', name: 'ledger' }], { keys: ['retention.ms'] }))[0]?.entries[0]?.value;
    const save = async (key: string, value: string): Promise<void> => {
      await click(`Change ${key}`);
      await dialog.getByRole('textbox').fill(value);
      await click('Save');
    };
    await page.goto(`${url}#/topics/ledger/configuration`);
    await save('retention.ms', '1h');
    await dialog.getByText(/about 1 of the 2 record/).waitFor();
    assert.ok(await dialogButton('Save anyway').isDisabled());
    assert.equal(await retention(), '604800000');
    await dialog.getByLabel('Delete these records').check();
    await confirm('Save anyway');
    assert.equal(await retention(), '3600000');
    await save('jackdaw.protected', 'true');
    await save('retention.ms', '7');
    await dialog.getByText(/Topic ledger is protected/).waitFor();
    await confirm('Cancel');
  });

  await t.test('an election shows its result', async () => {
    await page.goto(`${url}#/moves`);
    await click('Elect preferred leaders');
    await confirm('Elect');
    await page.getByText('The preferred replicas already lead.').waitFor();
  });

  await t.test("passwords are changed, and changing one's own leads to the login page", async () => {
    await page.goto(`${url}#/access/users`);
    for (const place of [page.getByRole('row', { name: /^anna/ }), page.locator('.about')]) {
      await place.getByRole('button', { name: 'Change password', exact: true }).click();
      await dialog.getByLabel('New password').fill('new');
      await dialog.getByLabel('Repeat the password').fill('mew');
      assert.ok(await dialogButton('Change').isDisabled());
      await dialog.getByLabel('Repeat the password').fill('new');
      await confirm('Change');
    }
    await logIn('anna', 'new');
    assert.equal(await page.getByRole('button', { name: 'Change password', exact: true }).count(), 0);
    await click('Log out');
    await logIn('boss', 'new');
  });

  assert.deepEqual(faults, []);
});

test('a page changes nothing in a topic that has been recreated since it was opened', { skip: noBrowser }, async (t) => {
  const cluster = await startCluster({ topics: ['orders'], config: { 'admin.port': 0, 'admin.host': '127.0.0.1' } });
  t.after(() => cluster.stop());
  const browser = await startBrowser();
  t.after(() => browser.close());
  const { page } = await openPage(browser, `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/#/topics/orders/partitions`);
  await page.getByRole('button', { name: 'Add partitions', exact: true }).click();
  // Hold the page's polling, so that only the broker can notice the change.
  await page.route('**/topics/orders', (route) => route.abort());
  await deleteTopics(await cluster.client(), ['orders']);
  await cluster.createTopic('orders');
  await page.getByRole('dialog').getByRole('textbox').fill('5');
  await page.keyboard.press('Enter');
  await page.getByText('orders has been recreated, and nothing was changed').waitFor();
  await page.unroute('**/topics/orders');
  await page.getByText('This topic has been deleted and created again').waitFor();
});
