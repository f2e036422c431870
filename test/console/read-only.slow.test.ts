/** Visits every page of a read-only console as a super user, on a real broker. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noBrowser, startBrowser } from './browser.ts';
import { consolePages } from './page-list.ts';
import { startFilledCluster } from './page-subjects.ts';
import { PageVisitor } from './page-visitor.ts';

/** The buttons that change nothing. Those without a fixed title, and the Pause of a live tail, are found by their place. */
const harmless = /^(Copy(?! to a topic)|Download|Refresh|Search|Find|Newest|Newer|Older|Next|Previous|Live|JSON|Text|Hex)\b/;
const harmlessPlaces = 'th button, .message-line, .map-text, [aria-expanded], .live-status [aria-pressed]';

test('a read-only console shows the data of every page, and offers no action', { skip: noBrowser }, async (context) => {
  const filled = await startFilledCluster({ 'jackdaw.console': 'read-only' });
  context.after(() => filled.stop());
  const browser = await startBrowser();
  context.after(() => browser.close());
  const visitor = await PageVisitor.logIn(browser, `http://127.0.0.1:${filled.cluster.broker(1).broker?.adminPort}/`, 'boss');
  for (const listed of consolePages) {
    await context.test(`#/${listed.route}`, async () => {
      await visitor.open(listed.route.endsWith('/produce') ? { ...listed, shows: /read-only/ } : listed);
      const buttons = await visitor.page
        .locator(`button:not(${harmlessPlaces})`)
        .evaluateAll((all) => all.map(({ ariaLabel, textContent }) => (ariaLabel ?? textContent).trim()));
      assert.deepEqual(
        buttons.filter((title) => !harmless.test(title)),
        ['Log out'],
      );
    });
  }
  assert.deepEqual(visitor.faults, []);
});
