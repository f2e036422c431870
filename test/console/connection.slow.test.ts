/** Tests how the console notices that its broker is down, and what it keeps when the user switches to another one. */
import assert from 'node:assert/strict';
import { startCluster } from '@jackdaw/testing';
import { browserTest, sharedBrowser, withPage } from './browser-test.ts';
import { openPage } from './browser.ts';
import { MockServer } from './mock/server.ts';

const lost = 'Broker 1 is not responding';

browserTest('a broker that hangs is noticed within ten seconds, and a running action ends as unknown', async () => {
  await withPage({ topics: 3, route: 'topics' }, async (page, server) => {
    await page.clock.install();
    await page.reload();
    const dialog = page.getByRole('dialog');
    await page.getByRole('button', { name: 'Create topic', exact: true }).click();
    await dialog.getByLabel('Name').fill('payments');
    await page.clock.pauseAt(Date.now() + 60_000);
    server.isHanging = true;
    await dialog.getByRole('button', { name: 'Create', exact: true }).click();
    assert.ok(await dialog.getByRole('button', { name: 'Cancel', exact: true }).isDisabled());
    for (let i = 0; i < 3; i++) await page.keyboard.press('Escape');
    await page.clock.runFor(10_000);
    await dialog.getByText(lost).waitFor();
    await dialog.getByText('The change may have been made.').waitFor();
    await dialog.getByRole('link', { name: 'broker 2', exact: true }).click({ trial: true });
    server.isHanging = false;
    await page.clock.resume();
    await dialog.getByText(lost).waitFor({ state: 'detached' });
    await page.close();
  });
});

browserTest('neither a slow search nor a sleeping computer makes the broker look down', async () => {
  await withPage({ topics: 3, route: 'topics/orders' }, async (page) => {
    await page.clock.install();
    await page.route(/messages\?.*contains=/, () => undefined);
    await page.reload();
    await page.getByLabel('Contains').fill('gdpr');
    await page.getByText('0 found in 0 records…').waitFor();
    await page.clock.fastForward('08:00:00');
    // Each of these requests is three ticks of the watchdog after the one before.
    for (let i = 0; i < 4; i++) {
      await page.waitForResponse('**/api/v1/session');
      assert.equal(await page.getByText(lost).count(), 0);
    }
    await page.getByText('0 found in 0 records…').waitFor();
    await page.close();
  });
});

browserTest('a page does not switch brokers while its own broker responds', async () => {
  const second = await new MockServer({ topics: 3, session: { nodeId: 2 } }).start();
  const first = await new MockServer({ topics: 3, secondConsole: second.url }).start();
  const { page } = await openPage(await sharedBrowser(), `${first.url}#/topics`);
  try {
    await page.getByRole('link', { name: 'orders', exact: true }).waitFor();
    await page.route('**/api/v1/events*', (route) => route.abort());
    first.endStreams();
    for (let i = 0; i < 2; i++) await page.waitForResponse(`${second.url}favicon.svg`);
    assert.equal(page.url(), `${first.url}#/topics`);
  } finally {
    await page.context().close();
    await Promise.all([first.stop(), second.stop()]);
  }
});

browserTest("a draft moves to another broker's console without entering a URL", async () => {
  const config = { 'admin.port': 0, 'admin.host': '127.0.0.1' };
  await using cluster = await startCluster({ brokers: 3, topics: { orders: { replicationFactor: 3 } }, config });
  const urlOf = (id: number): string => `http://127.0.0.1:${cluster.broker(id).broker?.adminPort}/`;
  const { page } = await openPage(await sharedBrowser(), `${urlOf(1)}#/`);
  const context = page.context();
  try {
    const urls: string[] = [];
    context.on('request', (request) => urls.push(request.url()));
    await page.getByRole('heading', { name: 'Healthy', exact: true }).waitFor();
    await cluster.waitFor('the links to all consoles', async () => {
      const { brokers } = (await (await fetch(`${urlOf(1)}api/v1/brokers`)).json()) as { brokers: { consoleUrl: unknown }[] };
      return brokers.every(({ consoleUrl }) => consoleUrl !== null);
    });
    await page.goto(`${urlOf(1)}#/topics/orders/produce`);
    await page.getByRole('textbox', { name: 'Value', exact: true }).fill('confidential');
    await cluster.broker(1).kill();
    const [tab] = await Promise.all([
      context.waitForEvent('page'),
      page.getByRole('link', { name: 'broker 2', exact: true }).click(),
    ]);
    await tab.waitForFunction(() => document.querySelector('textarea')?.value === 'confidential');
    await tab.getByText('Served by broker 2').waitFor();
    assert.deepEqual(
      [...urls, tab.url()].filter((url) => url.includes('confidential')),
      [],
    );
  } finally {
    await context.close();
  }
});

browserTest('a page of another origin cannot fill in a form', async () => {
  const [other, target] = await Promise.all([new MockServer({ topics: 3 }).start(), new MockServer({ topics: 3 }).start()]);
  const { page } = await openPage(await sharedBrowser(), `${other.url}#/topics`);
  try {
    const opened = page.context().waitForEvent('page');
    await page.evaluate(async (url) => {
      const tab = open(url);
      await new Promise((resolve) => addEventListener('message', resolve));
      const owner = JSON.stringify(['q1Sh-9_ISia_zwGINzRvyQ', 'User:ANONYMOUS', new URL(url).hash]);
      tab?.postMessage({ type: 'jackdaw-draft', owner, values: new Map([['produce.value', 'forged']]) }, '*');
    }, `${target.url}#/topics/orders/produce`);
    const tab = await opened;
    await tab.waitForResponse('**/api/v1/session');
    assert.equal(await tab.getByRole('textbox', { name: 'Value', exact: true }).inputValue(), '');
  } finally {
    await page.context().close();
    await Promise.all([other.stop(), target.stop()]);
  }
});
