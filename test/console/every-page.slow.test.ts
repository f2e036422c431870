/**
 * Visits every page of the console on a real broker, in each state: its requests fail, its broker hangs, the user loses the
 * permission, and its subject is deleted.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { createAcls, deleteAcls, type Acl } from '@jackdaw/client';
import type { Browser } from 'playwright-core';
import { noBrowser, startBrowser } from './browser.ts';
import { consolePages, kindOf } from './page-list.ts';
import { saveScreenshots } from './page-steps.ts';
import { startFilledCluster, type FilledCluster } from './page-subjects.ts';
import { PageVisitor, type Screen } from './page-visitor.ts';
import { StallingProxy } from './stalling-proxy.ts';

const options = { skip: noBrowser };
const unavailable = { status: 503, json: { error: { code: 'BROKER_NOT_AVAILABLE', message: 'the coordinator is loading' } } };
const everything = (['CLUSTER', 'TOPIC', 'GROUP', 'TRANSACTIONAL_ID'] as const).map((resourceType): Acl => ({
  principal: 'User:rita',
  host: '*',
  permission: 'ALLOW',
  operation: 'ALL',
  resourceType,
  resourceName: resourceType === 'CLUSTER' ? 'kafka-cluster' : '*',
  patternType: 'LITERAL',
}));

let filled: FilledCluster;
let proxy: StallingProxy;
let browser: Browser;
let visitor: PageVisitor;

before(async () => {
  if (noBrowser !== false) return;
  [filled, browser] = await Promise.all([startFilledCluster(), startBrowser()]);
  await createAcls(await filled.cluster.client(), everything);
  proxy = new StallingProxy(filled.cluster.broker(1).broker!.adminPort);
  visitor = await PageVisitor.logIn(browser, await proxy.start(), 'rita');
});
after(async () => {
  await browser?.close();
  proxy?.stop();
  await filled?.stop();
  assert.deepEqual(visitor?.faults ?? [], []);
});

/** Whether the page has dropped its data and its buttons, and gives the reason. */
function isReplaced({ text, failures, buttons, isLoading }: Screen, shows: RegExp, reason: RegExp | readonly string[]): boolean {
  if (shows.test(text) || isLoading) return false;
  if (reason instanceof RegExp) return reason.test(text) && failures.length === 0;
  const actions = buttons.filter((title) => title !== 'Refresh' && title !== 'Search');
  return failures.length > 0 && failures.every((status) => reason.includes(status)) && actions.length === 0;
}

for (const listed of consolePages) {
  const { route, shows, subject, source, whenDeleted = ['gone'], whenDenied = ['forbidden', 'gone'] } = listed;

  void describe(`#/${route}`, options, () => {
    test('links only to listed pages', async () => {
      const { links } = await visitor.open(listed);
      await saveScreenshots(visitor.page, `page-${route}`);
      const kinds = new Set(consolePages.map((one) => kindOf(one.route)));
      assert.deepEqual(
        links.filter((link) => !kinds.has(kindOf(link))),
        [],
      );
    });

    test('reports a broker that hangs, and recovers', async (t) => {
      await visitor.untilCurrent(listed);
      t.after(() => proxy.resume());
      proxy.stall();
      await visitor.page.clock.runFor(10_000);
      await visitor.until('the banner', ({ isDisconnected }) => isDisconnected);
      assert.equal(await visitor.page.getByRole('heading', { name: 'Healthy', exact: true }).count(), 0);
      proxy.resume();
      await visitor.untilCurrent(listed);
    });

    test('reports failed requests, with and without earlier data, and recovers', async (t) => {
      t.after(() => visitor.page.unrouteAll());
      await visitor.untilCurrent(listed);
      const failing = source === 'stream' ? /api\/v1\/(?!session)/ : /api\/v1\/(?!session|events)/;
      await visitor.page.route(failing, (request) => request.fulfill(unavailable));
      if (source === undefined)
        await visitor.until('the old data is marked', ({ text, failures }) => failures.includes('stale') && shows.test(text));
      await visitor.load(route);
      await visitor.until(
        'the error',
        ({ failures, isLoading, claimsToBeEmpty }) => failures.includes('failed') && !isLoading && !claimsToBeEmpty,
      );
      await visitor.page.unrouteAll();
      await visitor.untilCurrent(listed);
    });

    test("drops its data when the user's ACLs are deleted", async (t) => {
      const client = await filled.cluster.client();
      await visitor.untilCurrent(listed);
      t.after(() => createAcls(client, everything));
      await deleteAcls(client, everything);
      await visitor.until('the denial', (screen) => isReplaced(screen, shows, whenDenied));
      await visitor.load(route);
      await visitor.until('the denial after a reload', (screen) => isReplaced(screen, shows, whenDenied));
    });

    if (subject === undefined) return;
    test(`drops its data when the ${subject} is deleted`, async (t) => {
      await visitor.open(listed);
      t.after(filled.subjects[subject].create);
      await filled.subjects[subject].remove();
      await visitor.until('the deletion', (screen) => isReplaced(screen, shows, whenDeleted));
    });
  });
}
