/**
 * Helpers for browser tests. The tests of a file share one browser, and each test gets a new mock server and page.
 */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { noBrowser, openPage, startBrowser } from './browser.ts';
import { MockServer, type MockOptions } from './mock/server.ts';

let browser: Promise<Browser> | undefined;

after(async () => {
  await (await browser)?.close();
});

export function browserTest(name: string, body: () => Promise<void>): void {
  test(name, { skip: noBrowser }, body);
}

export function sharedBrowser(): Promise<Browser> {
  browser ??= startBrowser();
  return browser;
}

export interface PageOptions extends MockOptions {
  /** The route to open, which is the part of the URL after `#/`. */
  readonly route?: string;
  readonly context?: BrowserContextOptions;
}

/** Runs `use` with a new page. Fails if the page has an error, a blocked script or a request to another host. */
export async function withPage(options: PageOptions, use: (page: Page, server: MockServer) => Promise<void>): Promise<void> {
  const server = await new MockServer(options).start();
  const { page, faults } = await openPage(await sharedBrowser(), `${server.url}#/${options.route ?? ''}`, options.context);
  try {
    await use(page, server);
    assert.deepEqual(faults, []);
  } finally {
    await page.context().close();
    await server.stop();
  }
}
