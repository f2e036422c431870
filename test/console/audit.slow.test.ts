/** Tests the audit trail's page and a topic's tab in the browser, against a real broker. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { noBrowser, openPage, startBrowser } from './browser.ts';

test(
  "the audit trail is searched and paged on a phone, and a topic's page shows its own events",
  { skip: noBrowser },
  async (context) => {
    const config = { 'admin.port': 0, 'admin.host': '127.0.0.1', 'jackdaw.audit.topic.enable': true };
    const cluster = await startCluster({ topics: { orders: { configs: { 'retention.ms': '1000' } }, other: {} }, config });
    context.after(() => cluster.stop());
    for (const value of ['2000', '<b>bold</b>']) {
      await alterConfigs(await cluster.client(), { type: 'topic', name: 'orders' }, [
        { key: 'retention.ms', value, operation: 'set' },
      ]);
    }
    await cluster.messages('__jackdaw_audit', { count: 4 });
    const browser = await startBrowser();
    context.after(() => browser.close());
    const address = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/#/`;
    const { page, faults } = await openPage(browser, `${address}audit?limit=2`, {
      viewport: { width: 390, height: 844 },
      timezoneId: 'Asia/Kolkata',
    });
    const click = (name: string) => page.getByRole('button', { name, exact: true }).click();

    await page.getByText('2000 → <b>bold</b>').waitFor();
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
    await click('Older');
    await page.getByRole('link', { name: 'other', exact: true }).waitFor();
    await page.getByLabel('Resource').fill('orders');
    await click('Search');
    await page.getByText('1000 → 2000').waitFor();
    await page.getByLabel('Until (UTC+5:30)').fill('2020-01-01T00:00');
    await click('Search');
    await page.getByText('No event matches.').waitFor();

    await page.goto(`${address}topics/orders/audit`);
    await page.getByText('1000 → 2000').waitFor();
    assert.equal(await page.locator('tbody tr').count(), 3);
    await page.setViewportSize({ width: 1366, height: 768 });
    const row = page.locator('tbody tr').first();
    assert.match(await row.locator('time').innerText(), /^\S+ \d\d:\d\d:\d\d\sUTC\+5:30$/);
    const lines = await row.getByText('ANONYMOUS').evaluate((name) => name.getClientRects().length);
    assert.equal(lines, 1);
    assert.deepEqual(faults, []);
  },
);
