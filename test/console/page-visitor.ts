/** Opens the pages of page-list.ts in a browser tab, and waits for what they show. */
import { retryUntil } from '@jackdaw/harness';
import type { Browser, Page } from 'playwright-core';
import { openPage } from './browser.ts';
import type { ConsolePage } from './page-list.ts';
import { logIn } from './page-steps.ts';

/** What the page's main area shows at one moment. */
export interface Screen {
  /** The text below the page's title, without error messages, which may name the subject. */
  readonly text: string;
  readonly failures: readonly string[];
  readonly buttons: readonly string[];
  readonly links: readonly string[];
  readonly isLoading: boolean;
  readonly claimsToBeEmpty: boolean;
  readonly isDisconnected: boolean;
}

export class PageVisitor {
  readonly page: Page;
  readonly faults: string[];
  readonly #url: string;

  private constructor(page: Page, faults: string[], url: string) {
    this.page = page;
    this.faults = faults;
    this.#url = url;
  }

  static async logIn(browser: Browser, url: string, user: string): Promise<PageVisitor> {
    const { page, faults } = await openPage(browser, url);
    await logIn(page, user);
    await page.clock.install();
    return new PageVisitor(page, faults, url);
  }

  /** Loads the console anew, so that nothing remains of the previous page. */
  async load(route: string): Promise<void> {
    await this.page.evaluate((hash) => history.replaceState(null, '', hash), `${this.#url}#/${route}`);
    await this.page.reload();
  }

  async open(listed: ConsolePage): Promise<Screen> {
    await this.load(listed.route);
    return await this.untilCurrent(listed);
  }

  untilCurrent({ shows }: ConsolePage): Promise<Screen> {
    return this.until(
      `the page shows ${shows} without an error`,
      ({ text, failures, isLoading, isDisconnected }) =>
        shows.test(text) && failures.length === 0 && !isLoading && !isDisconnected,
    );
  }

  /** Moves the page's clock to its next poll whenever its requests have ended, so that no test waits for an interval. */
  async until(what: string, isExpected: (screen: Screen) => boolean): Promise<Screen> {
    let screen = await this.page.evaluate(readScreen);
    let attempts = 0;
    await retryUntil(what, async () => {
      screen = await this.page.evaluate(readScreen);
      if (isExpected(screen)) return true;
      if (++attempts % 5 === 0) await this.page.clock.fastForward(4_000);
      throw new Error(JSON.stringify({ ...screen, links: undefined, text: screen.text.slice(0, 600) }));
    });
    return screen;
  }
}

/** Runs in the browser. */
function readScreen(): Screen {
  const all = (selector: string) => [...document.querySelectorAll<HTMLElement>(selector)];
  const omitted = all('main :is(h1, .tabs, [data-status], .lost)').map(({ innerText }) => innerText);
  return {
    text: omitted.reduce((text, part) => text.replace(part, ''), all('main')[0]?.innerText ?? ''),
    failures: all('[data-status]').map(({ dataset }) => dataset['status'] ?? ''),
    buttons: all('main button').map(({ innerText, ariaLabel }) => ariaLabel ?? innerText),
    links: all('a[href^="#/"]').map((link) => link.getAttribute('href') ?? ''),
    isLoading: all('.skeleton, .waiting').length > 0,
    claimsToBeEmpty: all('main .empty').length > 0,
    isDisconnected: all('.lost').length > 0,
  };
}
