/**
 * Tests every console page in a real browser, against a mock server with 10,000 partitions and hostile text in every field.
 * Covers accessibility and the display of a failover.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Page } from 'playwright-core';
import { browserTest, sharedBrowser, withPage } from './browser-test.ts';
import { openPage } from './browser.ts';
import { MockServer } from './mock/server.ts';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const routes = [
  '',
  'topics',
  'topics/orders',
  'topics/orders/produce',
  'topics/orders/partitions',
  'topics/orders/groups',
  'topics/orders/usage',
  'topics/orders/history',
  'topics/orders/waiting',
  'topics/orders/configuration',
  'groups',
  'groups/billing-reader-7',
  'groups/billing-reader-7/unread?topic=orders&partition=3',
  'clients',
  'clients/metrics?clientId=billing',
  'brokers',
  'brokers/1',
  'transactions',
  'moves',
  'mirrors',
  'backup',
  'access',
  'access/users',
  'access/quotas',
  'schemas',
  'schemas/orders-value',
  'groups/search-reader-9',
];

browserTest('a killed broker appears immediately in the health summary, partition map and timeline', async () => {
  await withPage({ topics: 9, groups: 5 }, async (page, server) => {
    await page.getByRole('heading', { name: 'Healthy', exact: true }).waitFor();
    await page.getByRole('img', { name: /^Broker 2, online: \d+ leaders/ }).waitFor();
    server.kill(2);
    await page.getByRole('heading', { name: 'Degraded', exact: true }).waitFor();
    await page.getByRole('img', { name: /^Broker 2, offline: 0 leaders/ }).waitFor();
    const story = page.locator('.incidents .failover').first();
    await story.getByText('17 ms from detection until all affected partitions had a leader').waitFor();
    await story.getByText(/leaders moved from broker 2/).waitFor();
    server.revive(2);
    await page.getByRole('heading', { name: 'Healthy', exact: true }).waitFor();
    await story.getByText('all replicas are in sync again').waitFor();
  });
});

browserTest('an incident is titled by the failed broker, whichever event came first', async () => {
  await withPage({ topics: 9 }, async (page, { cluster }) => {
    await page.getByRole('heading', { name: 'Healthy', exact: true }).waitFor();
    const incident = { story: 1_000, brokerId: 2 };
    cluster.addEvent('isr-shrunk', { ...incident, sinceMs: 30, text: 'ISR shrank for 4 partitions' });
    cluster.addEvent('broker-fenced', { ...incident, sinceMs: 35, text: 'broker 2 is offline' });
    cluster.addEvent('leaders-moved', { ...incident, sinceMs: 36, lastMs: 40, text: '2 leaders moved from broker 2' });
    await page.getByText('2 leaders moved from broker 2, the last at +40 ms').waitFor();
    await page.getByText('40 ms from the lost connection until all affected partitions had a leader').waitFor();
    assert.equal(await page.locator('.failover h3 > span').innerText(), 'Broker 2 is offline');
  });
});

browserTest('a long table is split into pages, and a search covers all of them', async () => {
  await withPage({ topics: 3, route: 'access/users' }, async (page) => {
    const users = Array.from({ length: 250 }, (_, i) => ({ name: `user-${i}`, mechanisms: ['SCRAM-SHA-512'] }));
    await page.route('**/api/v1/users*', (request) => request.fulfill({ json: { users } }));
    await page.reload();
    await page.getByText('1–100 of 250 rows').waitFor();
    for (let i = 0; i < 2; i++) await page.getByRole('button', { name: 'Next', exact: true }).click();
    await page.getByText('user-249', { exact: true }).waitFor();
    assert.equal(await page.locator('tbody tr').count(), 50);
    await page.getByRole('searchbox').fill('user-1');
    await page.getByText('1–100 of 111 rows').waitFor();
  });
});

browserTest('commands in messages are shown as code, and other backticks are kept', async () => {
  await withPage({ topics: 3, route: 'mirrors' }, async (page) => {
    const show = async (mirrors: readonly object[]): Promise<void> => {
      await page.route('**/api/v1/mirrors*', (request) => request.fulfill({ json: { mirrors, total: 0, items: [] } }));
      await page.reload();
    };
    await show([]);
    await page.getByText('There are no mirrors. Create one with jackdaw mirror create.', { exact: true }).waitFor();
    const problems = ['group a`b`c is not copied; run `jackdaw mirror alter <b>old</b>`.'];
    await show([{ name: 'old', source: 'kafka:9092', isPaused: false, topics: 0, problems }]);
    const alert = page.getByRole('alert');
    assert.equal(await alert.innerText(), 'old: group a`b`c is not copied; run jackdaw mirror alter <b>old</b>.');
    assert.deepEqual(await alert.locator('code').allInnerTexts(), ['jackdaw mirror alter <b>old</b>']);
  });
});

browserTest('the diff of a long schema opens with its changes in view, and unfolds to the whole schema', async () => {
  await withPage({ topics: 3, route: 'schemas/orders-value' }, async (page) => {
    const versionOf = (version: number, names: readonly string[]) => {
      const text = JSON.stringify({ type: 'record', name: 'Order', fields: names.map((name) => ({ name, type: 'long' })) });
      return { version, id: version, type: 'AVRO', text, references: [] };
    };
    const names = Array.from({ length: 60 }, (_, i) => `field${i}`);
    const versions = [versionOf(2, [...names.with(30, 'renamed'), 'added']), versionOf(1, names)];
    const json = { name: 'orders-value', compatibility: 'NONE', total: 2, versions };
    await page.route('**/api/v1/subjects/orders-value*', (request) => request.fulfill({ json }));
    await page.reload();
    const schema = page.getByLabel('Schema', { exact: true });
    const [frame, last] = [await schema.boundingBox(), await schema.getByText('"added"').boundingBox()];
    assert.ok(frame !== null && last !== null && last.y + last.height <= frame.y + frame.height, JSON.stringify({ frame, last }));
    const folds = schema.getByRole('button', { name: /\d+ unchanged lines/ });
    const hidden = (await folds.allInnerTexts()).map((text) => Number(/\d+/.exec(text)?.[0]));
    const shown = (await schema.locator('div').count()) - hidden.length;
    await folds.first().click();
    await schema.getByText('"field0"').waitFor();
    assert.equal(
      await schema.locator('div').count(),
      hidden.reduce((sum, count) => sum + count, shown),
    );
  });
});

browserTest('the partition map shows and labels 10,000 partitions', async () => {
  await withPage({}, async (page) => {
    await page.getByLabel('Internal', { exact: true }).check();
    const line = page.getByRole('button', { name: /^9,999 partitions/ });
    await line.focus();
    await page.keyboard.press('ArrowRight');
    await page.getByRole('button', { name: /^orders-0: leader \d; in sync \d, \d/ }).waitFor();
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Topics / orders', exact: true }).waitFor();
  });
});

for (const route of routes) {
  browserTest(`#/${route} is accessible, escapes untrusted text, and fits a phone and a laptop`, async () => {
    await withPage({ route, context: { viewport: { width: 380, height: 800 } } }, async (page, server) => {
      await page.getByRole('heading').first().waitFor();
      await page.waitForFunction(() => document.querySelector('.skeleton') === null);
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth - innerWidth), 0, 'it scrolls sideways');
      assert.deepEqual(await clippedTables(page), []);
      assert.equal(await page.evaluate(() => 'hasRun' in window), false);
      assert.deepEqual(await seriousFaults(page), []);
      assert.ok(server.requests.length > 2);
      await page.setViewportSize({ width: 1280, height: 800 });
      assert.deepEqual(await clippedTables(page), []);
    });
  });
}

/** Returns the labels of the tables that are wider than their frames. */
function clippedTables(page: Page): Promise<(string | null)[]> {
  return page
    .locator('.table-frame')
    .evaluateAll((frames) => frames.filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.ariaLabel));
}

browserTest('a note in a table starts below its value', async () => {
  await withPage({ route: 'groups/billing-reader-7' }, async (page) => {
    const cell = page.locator('td:has(.note)').first();
    const [outer, note] = [await cell.boundingBox(), await cell.locator('.note').first().boundingBox()];
    assert.ok(outer !== null && note !== null && note.y > outer.y + 20, JSON.stringify({ outer, note }));
  });
});

browserTest('a page loads the chart library only to draw a chart, and stays usable if that fails', async () => {
  await withPage({ route: 'groups' }, async (page) => {
    await page.locator('tbody tr').first().waitFor();
    await page.route('**/chunk-*.js', (request) => request.abort());
    await page.goto(`${page.url()}/billing-reader-7`);
    await page.getByText('Reload the page to see this chart.').first().waitFor();
    await page.getByRole('table', { name: 'Partitions', exact: true }).waitFor();
    await page.unrouteAll();
    await page.reload();
    await page.locator('.plot canvas').first().waitFor();
  });
});

browserTest("a topic's charts warn that a broker at its limit is missing from them", async () => {
  await withPage({ topics: 9, route: 'topics/orders/history' }, async (page) => {
    await page.getByText(/history of broker 2 is missing.*may be too low\. The limit .* was reached on broker 2\./).waitFor();
  });
});

browserTest('a hidden tab stops polling and resumes when it becomes visible', async () => {
  await withPage({ topics: 9, route: 'topics/orders?live=1' }, async (page, server) => {
    const setHidden = (isHidden: boolean): Promise<void> =>
      page.evaluate((hidden) => {
        Object.defineProperty(document, 'hidden', { configurable: true, value: hidden });
        document.dispatchEvent(new Event('visibilitychange'));
      }, isHidden);
    await page.clock.install();
    await page.reload();
    await page.locator('.message-line').first().waitFor();
    await setHidden(true);
    await server.whenLeft();
    const asked = server.requests.length;
    await page.clock.runFor(60_000);
    assert.deepEqual(server.requests.slice(asked), []);
    await setHidden(false);
    await page.waitForFunction(() => document.querySelectorAll('.message-line').length > 5);
    assert.ok(server.requests.slice(asked).some((line) => line.startsWith('GET /events')));
    // The fake clock cannot be removed.
    await page.close();
  });
});

browserTest('the dark theme has sufficient contrast', async () => {
  await withPage({ topics: 9, context: { colorScheme: 'dark' } }, async (page, server) => {
    await page.getByRole('heading', { name: 'Healthy', exact: true }).waitFor();
    server.kill(3);
    await page.locator('.failover').waitFor();
    assert.deepEqual(await seriousFaults(page), []);
  });
});

browserTest('the console works under a proxy path prefix', async () => {
  await withPage({ prefix: '/kafka/', route: 'topics' }, async (page) => {
    await page.getByRole('link', { name: 'audit.invoices.0023', exact: true }).click();
    await page.getByRole('heading', { name: 'Topics / audit.invoices.0023', exact: true }).waitFor();
    await page.locator('.message-line').first().waitFor();
  });
});

browserTest('a lost connection shows a notice with other brokers, and the page recovers afterwards', async () => {
  await withPage({ topics: 9 }, async (page, server) => {
    await page.getByRole('heading', { name: 'Healthy', exact: true }).waitFor();
    await server.stop();
    await page.getByText('Broker 1 is not responding').waitFor();
    assert.equal(
      await page.getByRole('link', { name: 'broker 2', exact: true }).getAttribute('href'),
      'http://localhost:9642/#/',
    );
    await page.getByRole('heading', { name: 'Disconnected', exact: true }).waitFor();
    await server.start();
    await page.getByText('Broker 1 is not responding').waitFor({ state: 'detached' });
    server.kill(2);
    await page.getByRole('heading', { name: 'Degraded', exact: true }).waitFor();
  });
});

for (const route of ['groups', 'topics']) {
  browserTest(`#/${route} shows the lag on a phone without scrolling`, async () => {
    await withPage({ route, context: { viewport: { width: 400, height: 800 } } }, async (page) => {
      await page.locator('tbody tr').first().waitFor();
      const lag = page.getByRole('columnheader', { name: /^Lag/ });
      const { x = 0, width = 0 } = (await lag.boundingBox()) ?? {};
      const frame = await page.locator('.table-frame').boundingBox();
      assert.ok(x > 0 && x + width <= (frame?.x ?? 0) + (frame?.width ?? 0), `it ends at ${x + width}`);
    });
  });
}

browserTest('a group page shows the assignment of each member, also on a phone', async () => {
  await withPage({ route: 'groups/billing-reader-7', context: { viewport: { width: 400, height: 800 } } }, async (page) => {
    const members = page.getByRole('table', { name: 'Members', exact: true });
    await members
      .getByText(/^ ?orders \d/)
      .first()
      .waitFor();
  });
});

browserTest('a share group page shows unfinished records and no partition owners', async () => {
  await withPage({ route: 'groups/search-reader-9' }, async (page) => {
    await page.getByText('share group', { exact: true }).waitFor();
    await page.getByRole('columnheader', { name: 'Start', exact: true }).waitFor();
    assert.equal(await page.getByRole('columnheader', { name: 'Assigned to', exact: true }).count(), 0);
  });
});

browserTest('a share group page shows record locks, their expiry and dead letters', async () => {
  await withPage({ route: 'groups/search-reader-9' }, async (page) => {
    const locks = page.getByRole('table', { name: 'Acquired records', exact: true });
    await locks.getByText('1,999,980–1,999,982').waitFor();
    await locks.getByText(/^in \d\d s$/).waitFor();
    const partitions = page.getByRole('table', { name: 'Partitions', exact: true });
    await partitions.getByRole('columnheader', { name: 'Acquired', exact: true }).waitFor();
    await page.getByRole('link', { name: '12 records in orders', exact: true }).click();
    await page.getByRole('heading', { name: 'Topics / orders', exact: true }).waitFor();
  });
});

browserTest('a subject page shows a diff and checks compatibility before registering', async () => {
  await withPage({ route: 'schemas' }, async (page, server) => {
    await page.getByRole('link', { name: 'orders-value', exact: true }).click();
    const schema = page.getByLabel('Schema', { exact: true });
    await schema.locator('.removed').getByText('"name": "amount"').waitFor();
    await schema.locator('.added').getByText('"name": "price"').waitFor();
    await page.getByRole('button', { name: 'New version', exact: true }).click();
    const text = page.getByRole('textbox', { name: 'Schema', exact: true });
    const field = (more: string) => `{"type":"record","name":"Order","fields":[{"name":"colour","type":"string"${more}}]}`;
    await text.fill(field(''));
    await page.getByRole('button', { name: 'Check', exact: true }).click();
    await page.getByText('the reader needs colour, which has no default').waitFor();
    await text.fill(field(',"default":""'));
    assert.equal(server.requests.filter((one) => one.startsWith('POST') && one.endsWith('/versions')).length, 0);
    await page.getByRole('button', { name: 'Check', exact: true }).click();
    await page.getByText('Compatible', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Register', exact: true }).click();
    await schema.locator('.added').getByText('"name": "colour"').waitFor();
  });
});

browserTest('if its broker goes down, a page fails over to the same route on another broker', async () => {
  const second = await new MockServer({ session: { nodeId: 2 } }).start();
  const first = await new MockServer({ secondConsole: second.url }).start();
  const { page } = await openPage(await sharedBrowser(), `${first.url}#/topics?search=audit&sort=bytes`);
  try {
    await page.getByText('Served by broker 1').waitFor();
    await first.stop();
    await page.getByText('Served by broker 2').waitFor();
    assert.equal(page.url(), `${second.url}#/topics?search=audit&sort=bytes`);
  } finally {
    await page.context().close();
    await Promise.all([first.stop(), second.stop()]);
  }
});

browserTest('a deep link is preserved across the login page', async () => {
  const login = { user: 'anna', password: 'secret' };
  const logIn = async (page: Page): Promise<void> => {
    await page.getByLabel('User').fill(login.user);
    await page.getByLabel('Password').fill(login.password);
    await page.getByRole('button', { name: 'Log in', exact: true }).click();
  };
  const second = await new MockServer({ login, session: { nodeId: 2 } }).start();
  const first = await new MockServer({ login, secondConsole: second.url }).start();
  const { page } = await openPage(await sharedBrowser(), `${first.url}#/topics?search=audit`);
  try {
    await logIn(page);
    await page.getByRole('heading', { name: 'Topics', exact: true }).waitFor();
    await first.stop();
    await page.getByRole('link', { name: 'broker 2', exact: true }).click();
    await logIn(page);
    await page.getByText('Served by broker 2').waitFor();
    await page.getByRole('heading', { name: 'Topics', exact: true }).waitFor();
    assert.equal(page.url(), `${second.url}#/topics?search=audit`);
  } finally {
    await page.context().close();
    await Promise.all([first.stop(), second.stop()]);
  }
});

/** Returns the accessibility violations that axe rates as serious or critical, with the offending elements. */
async function seriousFaults(page: Page): Promise<string[]> {
  // Unlike with `page.evaluate`, Chromium compiles this script only once for the tab.
  const session = await page.context().newCDPSession(page);
  await session.send('Runtime.evaluate', { expression: axe });
  await session.detach();
  return await page.evaluate(async () => {
    const { axe: checker } = window as unknown as { axe: { run(options: object): Promise<AxeResult> } };
    // All rules still run, but axe does not describe each element that passes.
    const { violations } = await checker.run({ resultTypes: ['violations'] });
    return violations
      .filter(({ impact }) => impact === 'serious' || impact === 'critical')
      .map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html.slice(0, 160)).join(' | ')}`);
  });
}

interface AxeResult {
  readonly violations: readonly {
    readonly id: string;
    readonly impact: string;
    readonly nodes: readonly { readonly html: string }[];
  }[];
}
