/**
 * Runs the example page from docs/build/http-gateway.md in a real browser, opened from a file. The page follows a topic with
 * server-sent events, and fails over when its broker is killed or stops responding. Only the ports differ from the manual.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test, type TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import type { Browser, Page } from 'playwright-core';
import { noBrowser, startBrowser } from './browser.ts';

const manual = readFileSync(new URL('../../../docs/build/http-gateway.md', import.meta.url), 'utf8');
const [, html = ''] = /```html\n([^]*?)```/.exec(manual) ?? [];
const keys = 5;

let cluster: TestCluster;
let browser: Browser;

before(async () => {
  if (noBrowser !== false) return;
  cluster = await startCluster({ brokers: 3, config: { 'schema.registry.port': 0, 'access.control.allow.origin': '*' } });
  browser = await startBrowser();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const portOf = (id: number): number => cluster.broker(id).broker?.registryPort ?? 0;

/** Opens the manual's example page with these ports substituted for 8081, 8082 and 8083. */
async function openManualPage(context: TestContext, ports: readonly number[]): Promise<Page> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-page-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'orders.html');
  const ours = ports.reduce((text, port, i) => text.replace(`http://localhost:${8081 + i}'`, `http://localhost:${port}'`), html);
  assert.ok(!/:808\d/.test(ours));
  writeFileSync(file, ours);
  const page = await browser.newPage();
  context.after(() => page.close());
  page.on('pageerror', (error) => assert.fail(error));
  await page.clock.install();
  await page.goto(pathToFileURL(file).href);
  return page;
}

const shownOn = (page: Page): Promise<string[]> => page.locator('li').allTextContents();

/** Asserts that each record is shown once, and that records with the same key, which share a partition, are in order. */
function expectAll(shown: readonly string[], count: number): void {
  const all = Array.from({ length: count }, (_, i) => `k${i % keys}: ${i}`);
  for (let key = 0; key < keys; key++) {
    const isOwn = (text: string): boolean => text.startsWith(`k${key}:`);
    assert.deepEqual(shown.filter(isOwn), all.filter(isOwn));
  }
  assert.equal(shown.length, count);
}

test('a page shows each record once when brokers are killed during writes', { skip: noBrowser }, async (context) => {
  await cluster.createTopic('orders', { partitions: 3 });
  const page = await openManualPage(context, [1, 2, 3].map(portOf));
  await page.waitForFunction('last !== ""');
  // Kill the broker before the page has received any record.
  await cluster.broker(1).kill();
  let isOver = false;
  let written = 0;
  const writing = (async () => {
    for (; !isOver; written += 20) {
      const batch = Array.from({ length: 20 }, (_, i) => ({ key: `k${(written + i) % keys}`, value: String(written + i) }));
      await cluster.produce('orders', batch);
      // Throttle the producer, because the browser renders records more slowly than the brokers accept them.
      await cluster.waitFor('the page to follow', async () => (await page.locator('li').count()) > written - 500);
    }
  })();
  const waitForMore = async (): Promise<void> => {
    const { length } = await shownOn(page);
    await cluster.waitFor('more records on the page', async () => (await shownOn(page)).length > length + 100);
  };
  await waitForMore();
  await cluster.broker(1).start();
  await cluster.broker(2).kill();
  await waitForMore();
  isOver = true;
  await writing;
  await cluster.waitFor('all records on the page', async () => (await shownOn(page)).length >= written);
  expectAll(await shownOn(page), written);
  assert.equal(await page.evaluate('events.url.includes(brokers[2])'), true);
  await cluster.broker(2).start();
});

test('a page fails over from a broker that stops responding', { skip: noBrowser }, async (context) => {
  const silent = createServer((_request, response) => {
    response.writeHead(200, { 'content-type': 'text/event-stream', 'access-control-allow-origin': '*' }).flushHeaders();
  });
  await new Promise<void>((resolve) => silent.listen(0, 'localhost', resolve));
  context.after(() => {
    silent.closeAllConnections();
    silent.close();
  });
  const page = await openManualPage(context, [(silent.address() as AddressInfo).port, portOf(1), portOf(3)]);
  await page.waitForFunction('events.readyState === EventSource.OPEN');
  await page.clock.fastForward(30_000);
  await page.waitForFunction('last !== ""');
  const { length } = await shownOn(page);
  await cluster.produce('orders', [{ key: 'late', value: '{"total": 12}' }]);
  await page.getByText('late: {"total":12}', { exact: true }).waitFor();
  assert.equal((await shownOn(page)).length, length + 1);
});
