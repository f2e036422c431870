/**
 * Helpers for browser tests. Each test gets a new mock server and a newly loaded page. The tests of a file share one browser and
 * one tab, because a new tab costs Chromium several processes and all its compiled code.
 */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { defaultViewport, noBrowser, startBrowser, visit } from './browser.ts';
import { MockServer, type MockOptions } from './mock/server.ts';

let browser: Promise<Browser> | undefined;
let idleTab: Page | undefined;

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
  readonly context?: Pick<BrowserContextOptions, 'viewport' | 'colorScheme'>;
}

/**
 * Runs `use` with a newly loaded page. Fails if the page has an error, a blocked script or a request to another host. A test
 * that changes the tab for good, as `page.clock` does, must close the page.
 */
export async function withPage(options: PageOptions, use: (page: Page, server: MockServer) => Promise<void>): Promise<void> {
  const server = await new MockServer(options).start();
  const page = idleTab ?? (await (await sharedBrowser()).newPage());
  idleTab = undefined;
  try {
    await page.setViewportSize(options.context?.viewport ?? defaultViewport);
    await page.emulateMedia({ colorScheme: options.context?.colorScheme ?? 'light' });
    const { faults } = await visit(page, `${server.url}#/${options.route ?? ''}`);
    await use(page, server);
    assert.deepEqual(faults, []);
    if (!page.isClosed()) idleTab = await cleared(page);
  } finally {
    if (idleTab !== page) await page.close();
    await server.stop();
  }
}

async function cleared(page: Page): Promise<Page> {
  for (const event of ['pageerror', 'console', 'request']) page.removeAllListeners(event);
  await page.goto('about:blank');
  await page.unrouteAll();
  return page;
}
