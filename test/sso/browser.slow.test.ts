/** Tests single sign-on and the end of sessions in a browser, with a real broker and a mock provider on another site. */
import assert from 'node:assert/strict';
import { after, before, beforeEach, test, type TestContext } from 'node:test';
import { systemPlatform } from '@jackdaw/broker';
import { freePorts } from '@jackdaw/testing';
import type { Browser, Page } from 'playwright-core';
import { noBrowser, openPage, startBrowser } from '../console/browser.ts';
import { button, field, logIn, saveScreenshots, see } from '../console/page-steps.ts';
import { consoleUrlOf, startExample, type ExampleCluster } from './example-cluster.ts';
import { clientSecret, MockProvider } from './mock-provider.ts';

const options = { skip: noBrowser };
const provider = new MockProvider();
const [balancerPort = 0] = await freePorts(1);
const home = consoleUrlOf(balancerPort);
const signOnButton = 'Log in with single sign-on';
let example: ExampleCluster;
let browser: Browser;

before(async () => {
  if (noBrowser !== false) return;
  await provider.start();
  [example, browser] = await Promise.all([startExample({ provider, clientSecret, balancerPort, brokers: 1 }), startBrowser()]);
});
beforeEach(() => provider.reset());
after(async () => {
  await browser?.close();
  await example?.stop();
  provider.stop();
});

/** The provider has no login page, so the browser gets one whose link leads back to the console, as a cross-site request. */
async function open(context: TestContext, route: string): Promise<Page> {
  const { page, faults } = await openPage(browser, `${home}#/${route}`);
  await page.route(`${provider.url}/auth?*`, (request) =>
    request.fulfill({
      contentType: 'text/html',
      body: `<a href="${provider.authorize(request.request().url()).href}">Continue</a>`,
    }),
  );
  context.after(async () => {
    await page.context().close();
    assert.deepEqual(
      faults.filter((fault) => !fault.startsWith(`a request to ${provider.url}/`)),
      [],
    );
  });
  return page;
}

async function signOn(page: Page): Promise<void> {
  await button(page, signOnButton).click();
  await page.getByRole('link', { name: 'Continue', exact: true }).click();
}

async function expectLoginPage(page: Page): Promise<void> {
  await button(page, signOnButton).waitFor();
  assert.equal(await page.getByText(/payments|User:/).count(), 0);
}

test(
  "single sign-on returns to the requested page with the group's topics, and a logout revokes the token",
  options,
  async (t) => {
    const page = await open(t, 'topics?search=-');
    await button(page, signOnButton).waitFor();
    await saveScreenshots(page, 'login');
    await signOn(page);
    await page.getByRole('link', { name: 'payments-new', exact: true }).waitFor();
    await see(page, 'User:acme/anna');
    assert.equal(page.url(), `${home}#/topics?search=-`);
    assert.equal(await page.getByText('people-salaries').count(), 0);
    await button(page, 'Log out').click();
    await expectLoginPage(page);
    await example.cluster.waitFor('the revocation', () => Promise.resolve(provider.refreshTokens.size === 0));
  },
);

test('the login page explains a rejected token, and a provider that is down', options, async (t) => {
  const page = await open(t, 'topics');
  provider.claims = { aud: 'account' };
  await signOn(page);
  await see(page, "The broker rejected the identity provider's token.");
  provider.isDown = true;
  await button(page, signOnButton).click();
  await see(page, 'identity provider is unreachable');
  await logIn(page, 'admin', example.cluster.login?.password);
});

test('a refreshed token keeps the session, and an open page follows its new groups', options, async (t) => {
  provider.lifetimeSeconds = 8;
  const page = await open(t, 'topics/payments-new');
  await signOn(page);
  await button(page, 'Delete').waitFor();
  provider.claims = { groups: ['/people'] };
  await button(page, 'Delete').waitFor({ state: 'detached' });
  await page.getByRole('navigation', { name: 'Pages', exact: true }).getByRole('link', { name: 'Topics', exact: true }).click();
  await page.getByRole('link', { name: 'people-salaries', exact: true }).waitFor();
});

test('a token that cannot be refreshed ends the session, and the next login returns to the page', options, async (t) => {
  provider.lifetimeSeconds = 8;
  const page = await open(t, 'topics/payments-new/partitions');
  await signOn(page);
  await see(page, 'Start offset');
  provider.isDown = true;
  await expectLoginPage(page);
  await see(page, 'Your session has ended.');
  provider.reset();
  await signOn(page);
  await see(page, 'Start offset');
});

// This test moves the broker's monotonic clock, so it must be the last one.
test('a password session expires while a dialog is open, and the page keeps none of its data', options, async (t) => {
  const page = await open(t, 'topics');
  await logIn(page, 'admin', example.cluster.login?.password);
  await see(page, 'payments-new');
  await button(page, 'Create topic').click();
  await field(page, 'Name').fill('payments-draft');
  const { clock } = systemPlatform;
  const monotonicMs = clock.monotonicMs.bind(clock);
  Object.assign(clock, { monotonicMs: () => monotonicMs() + 13 * 3_600_000 });
  await expectLoginPage(page);
  await see(page, 'Your session has ended.');
  await saveScreenshots(page, 'session-ended');
  await logIn(page, 'admin', example.cluster.login?.password);
  await see(page, 'payments-new');
});
