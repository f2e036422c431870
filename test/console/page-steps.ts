/** The steps that many browser tests take. */
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';

/** The password of the tests' users, for `setPassword`. */
export const password = { password: 'secret', mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 } as const;

export function button(page: Page, name: string): Locator {
  return page.getByRole('button', { name, exact: true });
}

export function field(page: Page, name: string): Locator {
  return page.getByRole('textbox', { name, exact: true });
}

/** Clicks a button of the open dialog. */
export function confirm(page: Page, name: string): Promise<void> {
  return page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
}

export function see(page: Page, text: string | RegExp): Promise<void> {
  return page.getByText(text).first().waitFor();
}

export async function logIn(page: Page, user: string, secret: string = password.password): Promise<void> {
  await page.getByLabel('User', { exact: true }).fill(user);
  await page.getByLabel('Password', { exact: true }).fill(secret);
  await button(page, 'Log in').click();
  await button(page, 'Log out').waitFor({ state: 'attached' });
}

/** If SCREENSHOT_DIR is set, saves the page there at its own width and at a phone's. */
export async function saveScreenshots(page: Page, name: string): Promise<void> {
  const [directory, size] = [process.env['SCREENSHOT_DIR'], page.viewportSize()];
  if (directory === undefined || size === null) return;
  const path = join(directory, name.replaceAll(/\W+/g, '-'));
  await page.screenshot({ path: `${path}.png` });
  await page.setViewportSize({ width: 390, height: 844 });
  await page.screenshot({ path: `${path}-phone.png` });
  await page.setViewportSize(size);
}
