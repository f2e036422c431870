/**
 * Starts the browser for the tests: Debian's `chromium`, or the binary in CHROMIUM_PATH. If there is none, the tests are
 * skipped.
 */
import { existsSync } from 'node:fs';
import { chromium, type Browser, type BrowserContextOptions, type Page } from 'playwright-core';

const candidatePaths = [process.env['CHROMIUM_PATH'], '/usr/bin/chromium', '/usr/bin/chromium-browser', '/usr/bin/google-chrome'];
const path = candidatePaths.find((candidate) => candidate !== undefined && existsSync(candidate));

/** The value for a test's `skip` option: the reason if no browser is installed, and otherwise false. */
export const noBrowser = path === undefined ? 'there is no Chromium here: apt-get install chromium, or set CHROMIUM_PATH' : false;

export const defaultViewport = { width: 1440, height: 900 };

export async function startBrowser(): Promise<Browser> {
  if (path === undefined) throw new Error(String(noBrowser));
  return await chromium.launch({ executablePath: path, args: ['--no-sandbox', '--disable-dev-shm-usage'] });
}

export interface OpenPage {
  readonly page: Page;
  /** Problems seen in the page: errors, blocked scripts and requests to other hosts. */
  readonly faults: string[];
}

export async function openPage(browser: Browser, url: string, options: BrowserContextOptions = {}): Promise<OpenPage> {
  const context = await browser.newContext({ viewport: defaultViewport, ...options });
  return await visit(await context.newPage(), url);
}

/** Loads the URL, and collects the page's problems until its listeners are removed. */
export async function visit(page: Page, url: string): Promise<OpenPage> {
  const faults: string[] = [];
  const { host } = new URL(url);
  page.on('pageerror', (error) => faults.push(String(error.stack)));
  page.on('console', (message) => {
    // Chromium logs every non-2xx response and lost connection as an error. The tests check the page for those instead.
    if (message.type() === 'error' && !message.text().startsWith('Failed to load resource')) faults.push(message.text());
  });
  page.on('request', (request) => {
    if (!request.url().startsWith('data:') && new URL(request.url()).host !== host) faults.push(`a request to ${request.url()}`);
  });
  await page.goto(url);
  return { page, faults };
}
