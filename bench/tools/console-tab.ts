/**
 * Takes measurements in a browser tab that shows the console. The scripts are strings because they are evaluated in the page.
 */
import type { Browser, Page } from 'playwright-core';
import { openPage } from '../../test/console/browser.ts';

export interface FirstView {
  /** The time from the start of navigation to the first contentful paint. */
  readonly paintMs: number;
  /** The time from the start of navigation until the overview is fully rendered. */
  readonly overviewMs: number;
  /** The bytes transferred for HTML, styles and scripts. */
  readonly bytes: number;
}

const isComplete = `document.querySelector('main h1') !== null && document.querySelector('main .skeleton') === null`;
/** Polls inside a single script. Polling from outside would compile code in the page, which the console's CSP forbids. */
const firstPaint = `new Promise((resolve) => {
  const look = () => {
    const paint = performance.getEntriesByName('first-contentful-paint')[0];
    if (paint === undefined) requestAnimationFrame(look);
    else resolve(paint.startTime);
  };
  look();
})`;
const loadedBytes = `[...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')]
  .filter(({ name }) => !name.includes('/api/')).reduce((sum, { transferSize }) => sum + transferSize, 0)`;

/** Measures the first page load in a new browser context with an empty cache. */
export async function viewFirst(browser: Browser, url: string): Promise<FirstView> {
  const { page } = await openPage(browser, url);
  const watched = `new Promise((resolve) => {
    const look = () => (${isComplete} ? resolve(performance.now()) : requestAnimationFrame(look));
    look();
  })`;
  const overviewMs = await page.evaluate<number>(watched);
  const view = { paintMs: await page.evaluate<number>(firstPaint), overviewMs, bytes: await page.evaluate<number>(loadedBytes) };
  await page.context().close();
  return view;
}

/** Navigates to a console page as a click would, and returns the milliseconds until its data is displayed. */
export async function timeToShow(page: Page, route: string): Promise<number> {
  return await page.evaluate<number>(`new Promise((resolve) => {
    const began = performance.now();
    const look = () => (${isComplete} ? resolve(performance.now() - began) : requestAnimationFrame(look));
    location.hash = ${JSON.stringify(`#/${route}`)};
    addEventListener('hashchange', () => requestAnimationFrame(look), { once: true });
  })`);
}

/** Returns the fraction of a core that the browser's renderer processes use over the next `overMs`. */
export async function shareOfCore(browser: Browser, overMs: number): Promise<number> {
  const session = await browser.newBrowserCDPSession();
  const cpuSeconds = async (): Promise<number> => {
    const { processInfo } = await session.send('SystemInfo.getProcessInfo');
    return processInfo.filter(({ type }) => type === 'renderer').reduce((sum, { cpuTime }) => sum + cpuTime, 0);
  };
  const before = await cpuSeconds();
  await new Promise((resolve) => setTimeout(resolve, overMs));
  return ((await cpuSeconds()) - before) / (overMs / 1000);
}
