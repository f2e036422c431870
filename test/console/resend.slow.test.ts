/** Tests searching with an expression and resending in the browser, against a real broker. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { noBrowser, openPage, startBrowser } from './browser.ts';

test('records are found with an expression and resent, on a phone', { skip: noBrowser }, async (context) => {
  const topics = { orders: {}, retry: {}, compacted: { configs: { 'cleanup.policy': 'compact' } } };
  const cluster = await startCluster({ topics, config: { 'admin.port': 0, 'admin.host': '127.0.0.1' } });
  context.after(() => cluster.stop());
  const values = Array.from({ length: 300 }, (_, amount) => JSON.stringify({ amount }));
  await cluster.produce('orders', [
    ...values.map((value, i) => ({ key: i === 60 ? null : `key-${i}`, value })),
    { key: 'x', value: 'not JSON' },
  ]);
  const browser = await startBrowser();
  context.after(() => browser.close());
  const address = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/#/topics/orders`;
  const { page, faults } = await openPage(browser, address, { viewport: { width: 390, height: 844 } });
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const preview = async (button: string, to: string): Promise<void> => {
    await click(button);
    await page.getByLabel('To topic').fill(to);
    await click('Preview');
  };

  await page.getByLabel('Expression').fill('json.amount = 1');
  await page.getByText(/invalid expression at character 13/).waitFor();
  await click('Live');
  await page.getByText(/invalid expression at character 13/).waitFor();
  await click('Live');
  await page.getByLabel('Expression').fill('json.amount >= 50');
  await page.getByText(/Left out 1 record .* 0:300, the field amount is missing/).waitFor();
  const headings = await page.locator('.message-headings span').allInnerTexts();
  assert.match(headings.join('|'), /^Time \(UTC[+-]?[\d:]*\)\|Partition:offset\|Key\|Value$/);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);

  await preview('Resend all', 'retry');
  await page.getByText('250 records will be sent to retry').waitFor();
  await cluster.produce('orders', [{ key: 'late', value: '{"amount":1000}' }]);
  assert.deepEqual(await cluster.values('retry'), []);
  await click('Resend 250 records');
  await page.getByText('Sent 250 of 250 records.').waitFor();
  await click('Close');
  assert.deepEqual(await cluster.values('retry'), values.slice(50));

  await page.locator('.message-line').first().click();
  await preview('Resend', 'retry');
  await click('Resend 1 record');
  await page.getByText('Sent 1 of 1 record.').waitFor();
  await click('Close');
  assert.deepEqual((await cluster.values('retry')).slice(250), [values.at(-1)]);

  // A compacted topic rejects the record without a key, but not the others of its batch.
  await preview('Resend all', 'compacted');
  await click('Resend 251 records');
  await page.getByText('Sent 199 of 251 records; 51 not sent yet.').waitFor({ timeout: 120_000 });
  await page.getByText('1 record failed').waitFor();
  await click('Send the rest');
  await page.getByText('Sent 250 of 251 records.').waitFor();
  await page.getByRole('dialog').getByRole('link', { name: '0:60', exact: true }).waitFor();
  const withKeys = [...values.slice(50, 60), ...values.slice(61), '{"amount":1000}'];
  assert.deepEqual(await cluster.values('compacted'), withKeys);
  await alterConfigs(await cluster.client(), { type: 'topic', name: 'compacted' }, [
    { key: 'cleanup.policy', value: 'delete', operation: 'set' },
  ]);
  await page.getByRole('button', { name: /^Retry/ }).click();
  await page.getByText('Sent 251 of 251 records.').waitFor();
  assert.deepEqual(await cluster.values('compacted'), [...withKeys, values[60]]);
  await click('Close');

  // A click right after typing acts on the new expression.
  await page.getByLabel('Expression').fill('json.amount < 7');
  await preview('Resend all', 'retry');
  await page.getByText('7 records will be sent to retry').waitFor();
  assert.deepEqual(faults, []);
});
