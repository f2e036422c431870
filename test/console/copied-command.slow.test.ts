/**
 * Tests "Copy as command" on every kind of message view. The copied line is run in a shell and must print what the page shows.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { startCluster } from '@jackdaw/testing';
import type { Page } from 'playwright-core';
import { noBrowser, openPage, startBrowser } from './browser.ts';

const program = fileURLToPath(new URL('../../../packages/cli/bin/jackdaw.js', import.meta.url));
const firstTime = Date.parse('2026-01-31T12:00:00Z');
/** The number of messages that a page shows initially. */
const pageLength = 50;

const pages = [
  { kind: 'the newest', query: '' },
  { kind: 'the oldest', query: 'from=start' },
  { kind: 'an offset', query: 'from=40' },
  { kind: 'a time', query: `from=@${firstTime + 100_000}` },
  { kind: 'a partition', query: 'partition=2&from=17' },
  { kind: 'a text with quotes', query: 'contains=%22country%22:%22de%22' },
  { kind: 'a text that a shell would read', query: 'contains=%27%24(echo%20de)%27%0A;%20exit&from=start' },
  { kind: 'an expression', query: 'match=has(json.order)%26%26json.order.country==%22DE%22&from=start' },
  { kind: 'also what is not committed', query: 'committed=0' },
] as const;

test('the copied command prints the messages that the page shows', { skip: noBrowser }, async (context) => {
  const cluster = await startCluster({
    brokers: 1,
    topics: { orders: { partitions: 3 } },
    config: { 'admin.port': 0, 'admin.host': '127.0.0.1', 'jackdaw.console.command': `${process.execPath} ${program}` },
  });
  context.after(() => cluster.stop());
  const records = Array.from({ length: 600 }, (_, i) => {
    const value = JSON.stringify({ id: i, order: { country: i % 7 === 0 ? 'DE' : 'FR' } });
    return { partition: i % 3, value: i % 200 === 9 ? "'$(echo de)'\n; exit" : value, timestamp: firstTime + i * 1_000 };
  });
  await cluster.produce('orders', records);
  const browser = await startBrowser();
  context.after(() => browser.close());
  const url = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/`;
  const { page } = await openPage(browser, `${url}#/topics`, { permissions: ['clipboard-read', 'clipboard-write'] });

  for (const { kind, query } of pages) {
    await context.test(kind, async () => {
      await page.goto(`${url}#/topics`);
      await page.goto(`${url}#/topics/orders?${query}`);
      await page.getByText(/^\d+ (messages|found in [\d,]+ records( \(search complete\))?)$/).waitFor();
      await page.locator('.message-line').first().waitFor();
      // Records produced after the page has loaded must not appear in the command's output.
      await cluster.produce('orders', [{ partition: 1, value: '{"order":{"country":"DE"}}' }]);
      const shown = await page.locator('.message-line .place').allInnerTexts();
      assert.ok(shown.length > 0 && shown.length <= pageLength);
      const printed = await printedBy(page, 'Copy as command for these messages');
      // Without a start position, the page lists the newest message first.
      assert.deepEqual(query.includes('from=') ? printed : printed.toReversed(), shown);
    });
  }

  await context.test('the copied command for a single message prints only that message', async () => {
    await page.locator('.message-line').nth(3).click();
    const printed = await printedBy(page, 'Copy as command for this message');
    assert.deepEqual(printed, [await page.locator('.message-line .place').nth(3).innerText()]);
  });
});

/** Runs the copied command and returns `partition:offset` for each record that it prints. */
async function printedBy(page: Page, button: string): Promise<string[]> {
  await page.getByRole('button', { name: button, exact: true }).click();
  const line = await page.evaluate(() => navigator.clipboard.readText());
  const { stdout } = await promisify(execFile)('bash', ['-c', `${line} -o json`]);
  const records = stdout
    .trimEnd()
    .split('\n')
    .map((text) => JSON.parse(text) as { partition: number; offset: number });
  return records.map(({ partition, offset }) => `${partition}:${offset}`);
}
