/** Tests how the pages present rare responses of the broker. The mock server's responses are edited to produce them. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { browserTest, withPage } from './browser-test.ts';

type Json = Record<string, unknown>;

/** Replaces fields in the responses to a path, and reloads the page. */
async function editResponses(page: Page, path: string, edit: (json: Json) => Json): Promise<void> {
  await page.route(
    ({ pathname }) => pathname === `/api/v1/${path}`,
    async (route) => {
      const json = (await (await fetch(route.request().url())).json()) as Json;
      await route.fulfill({ json: { ...json, ...edit(json) } });
    },
  );
  await page.reload();
}

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).first();

browserTest('a download says that a partition is offline', async () => {
  await withPage({ topics: 3, route: 'topics/orders' }, async (page, server) => {
    const offline = { partition: 0, leader: -1, replicas: [1], isr: [], start: null, end: null, bytes: null };
    await editResponses(page, 'topics/orders', () => ({ partitionList: [offline] }));
    await page.getByRole('link', { name: 'Download', exact: true }).click();
    await page.getByText('Download: Partition 0 is offline.').waitFor();
    assert.ok(server.requests.every((line) => !line.includes('/download')));
  });
});

browserTest("Deliver now says that a queue's repeating job gets an extra run", async () => {
  await withPage({ topics: 3, route: 'topics/orders/waiting' }, async (page) => {
    await editResponses(page, 'topics/orders/waiting', ({ records }) => ({
      isQueue: true,
      records: (records as Json[]).map((record) => ({ ...record, repeat: { everyMs: 60_000 } })),
    }));
    await button(page, 'Deliver now').click();
    await page.getByText('The job keeps its schedule, and an extra run will be delivered now').waitFor();
  });
});

browserTest('the overview names backup problems and damaged partitions, and omits durations that are unknown', async () => {
  await withPage({ topics: 3 }, async (page, { cluster }) => {
    await editResponses(page, 'attention', () => ({
      backupProblems: ['the store is unreachable'],
      damagedPartitions: [{ brokerId: 2, names: ['orders-1'] }],
    }));
    await page.getByText('the store is unreachable').waitFor();
    await page.getByText('Broker 2 has damaged data in orders-1').waitFor();
    const incident = { story: 1_000, brokerId: 2, isTimeUnknown: true } as const;
    cluster.addEvent('broker-fenced', { ...incident, sinceMs: 35, text: 'broker 2 is offline' });
    cluster.addEvent('leaders-moved', { ...incident, sinceMs: 36, lastMs: 40, text: '2 leaders moved from broker 2' });
    await page.getByText('2 leaders moved from broker 2').waitFor();
    assert.doesNotMatch(await page.locator('.failover').first().innerText(), /\d ms/);
  });
});

browserTest("a paused mirror's topics say so", async () => {
  await withPage({ topics: 3, route: 'mirrors' }, async (page) => {
    await editResponses(page, 'mirrors', ({ items }) => ({
      items: (items as Json[]).map((row) => ({ ...row, isPaused: true })),
    }));
    await page.getByRole('row', { name: /copied-0.*paused/ }).waitFor();
  });
});

browserTest('a double click cancels once, and a reassignment that had ended is not reported as cancelled', async () => {
  await withPage({ topics: 3, route: 'moves' }, async (page) => {
    let cancellations = 0;
    await page.route('**/api/v1/moves', (route) => {
      if (route.request().method() !== 'DELETE') return route.fallback();
      cancellations++;
      return route.fulfill({ json: { cancelled: [] } });
    });
    await button(page, 'Cancel').dblclick();
    await page.getByText('Cancelled 0 reassignments. 1 reassignment had already ended or changed.').waitFor();
    assert.equal(cancellations, 1);
  });
});

browserTest('a configuration that failed to load appears once its broker is back', async () => {
  await withPage({ topics: 3, route: 'brokers/2' }, async (page) => {
    const error = { code: 'BROKER_NOT_AVAILABLE', message: 'broker 2 is offline' };
    await page.route('**/brokers/2/config', (route) => route.fulfill({ status: 503, json: { error } }));
    await page.reload();
    await page.getByText('Failed to load: broker 2 is offline').waitFor();
    await page.unrouteAll();
    await page.getByRole('table', { name: 'Configuration', exact: true }).waitFor();
  });
});

browserTest('the login page says so if a logout has not ended the session on its broker', async () => {
  await withPage({ topics: 3, login: { user: 'anna', password: 'secret' } }, async (page) => {
    await page.getByLabel('User').fill('anna');
    await page.getByLabel('Password').fill('secret');
    await button(page, 'Log in').click();
    const error = { code: 'LOGOUT_INCOMPLETE', message: "the session's broker is unreachable" };
    await page.route('**/session', (route) =>
      route.request().method() === 'DELETE'
        ? route.fetch().then(() => route.fulfill({ status: 503, json: { error } }))
        : route.fallback(),
    );
    await button(page, 'Log out').click();
    await page.locator('.login').getByText(error.message).waitFor();
  });
});
