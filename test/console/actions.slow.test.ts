/**
 * Tests user actions in the console, in a real browser against the mock server.
 */
import assert from 'node:assert/strict';
import { browserTest, withPage } from './browser-test.ts';
import { promotionWarnings } from './mock/mirrors.ts';

browserTest('the server searches, sorts and pages the topics', async () => {
  await withPage({ route: 'topics' }, async (page, server) => {
    await page.getByText('1–50 of 5,000 topics').waitFor();
    await page.getByRole('button', { name: 'Next', exact: true }).click();
    await page.getByText('51–100 of 5,000 topics').waitFor();
    await page.getByRole('searchbox', { name: 'Search topics', exact: true }).fill('clicks');
    await page.getByText('1–50 of 500 topics').waitFor();
    await page.getByRole('button', { name: 'Records', exact: true }).click();
    await page.getByRole('columnheader', { name: 'Records', exact: true }).and(page.locator('[aria-sort=descending]')).waitFor();
    assert.ok(server.requests.some((line) => line.includes('search=clicks') && line.includes('sort=records')));
  });
});

browserTest('a topic is created, configured, and deleted by typing its name', async () => {
  await withPage({ topics: 3, route: 'topics' }, async (page, server) => {
    await page.getByRole('button', { name: 'Create topic', exact: true }).click();
    await page.getByRole('textbox', { name: 'Name', exact: true }).fill('orders');
    await page.getByRole('button', { name: 'Create', exact: true }).click();
    await page.getByText('topic "orders" already exists').waitFor();
    await page.getByRole('textbox', { name: 'Name', exact: true }).fill('new.topic');
    await page.getByRole('textbox', { name: 'Partitions', exact: true }).fill('4');
    await page.getByRole('button', { name: 'Create', exact: true }).click();
    await page.getByRole('heading', { name: 'Topics / new.topic', exact: true }).waitFor();
    assert.equal(server.cluster.topics.get('new.topic')?.partitions.length, 4);

    await page.getByRole('link', { name: 'Configuration', exact: true }).click();
    await page.getByRole('button', { name: 'Change retention.ms', exact: true }).click();
    await page.getByRole('textbox', { name: 'Value (long)', exact: true }).fill('60000');
    await page.getByRole('button', { name: 'Save', exact: true }).click();
    await page.getByText('1m', { exact: true }).waitFor();

    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    const confirm = page.getByRole('dialog').getByRole('button', { name: 'Delete', exact: true });
    assert.equal(await confirm.isDisabled(), true);
    await page.getByRole('textbox', { name: /^Type/ }).fill('new.topic');
    await confirm.click();
    await page.getByRole('heading', { name: 'Topics', exact: true }).waitFor();
    assert.equal(server.cluster.topics.has('new.topic'), false);
  });
});

browserTest('a filter searches the whole topic, and large numbers keep their precision', async () => {
  await withPage({ topics: 3, route: 'topics/orders?from=start&partition=0' }, async (page) => {
    await page.getByRole('searchbox', { name: 'Contains', exact: true }).fill('"id":9001,');
    await page.getByText('1 found in 10,000 records (search complete)').waitFor();
    await page.locator('.message-line').click();
    await page.getByText('12345678901234567890', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Hex', exact: true }).first().click();
    await page.getByText(/^000000 {2}7b 22 74 72 61 63 65/).waitFor();
  });
});

browserTest('a long search can be stopped and resumed', async () => {
  await withPage({ topics: 3, route: 'topics/orders?from=start&partition=0' }, async (page) => {
    // Leave the request for the second part of the search hanging.
    await page.route(/cursor=/, () => undefined);
    await page.getByRole('searchbox', { name: 'Contains', exact: true }).fill('"id":9001,');
    await page.getByText('0 found in 2,000 records…').waitFor();
    await page.getByRole('button', { name: 'Stop', exact: true }).click();
    await page.unroute(/cursor=/);
    await page.getByRole('button', { name: 'Continue searching', exact: true }).click();
    await page.getByText('1 found in 10,000 records (search complete)').waitFor();
  });
});

browserTest('older timeline events are loaded on request', async () => {
  await withPage({ topics: 3 }, async (page, server) => {
    await page.getByRole('heading', { name: 'Healthy', exact: true }).waitFor();
    for (let index = 0; index < 20; index++) server.cluster.addEvent('topic-created', { text: `topic t-${index} created` });
    await page.getByText('topic t-19 created').waitFor();
    assert.equal(await page.getByText('topic t-0 created').count(), 0);
    await page.getByRole('button', { name: 'Older events', exact: true }).click();
    await page.getByText('topic t-0 created').waitFor();
  });
});

browserTest('a paused live tail buffers new records', async () => {
  await withPage({ topics: 3, route: 'topics/orders?live=1' }, async (page) => {
    await page.locator('.message-line').nth(3).waitFor();
    await page.getByRole('button', { name: 'Pause', exact: true }).click();
    const newest = await page.locator('.message-line .place').first().innerText();
    const resume = page.getByRole('button', { name: /^Resume \(\d\d new\)/ });
    await resume.waitFor();
    assert.equal(await page.locator('.message-line .place').first().innerText(), newest);
    await resume.click();
    await page.getByRole('button', { name: 'Pause', exact: true }).waitFor();
    await page.waitForFunction((before) => document.querySelector('.message-line .place')?.textContent !== before, newest);
    const offsets = (await page.locator('.message-line .place').allInnerTexts()).map((text) => Number(text.split(':')[1]));
    assert.deepEqual(
      offsets,
      offsets.map((_offset, index) => (offsets[0] ?? 0) - index),
      'an offset is missing',
    );
  });
});

browserTest('offsets can only be reset after a preview', async () => {
  await withPage({ topics: 3, route: 'groups/warehouse-reader-20' }, async (page, server) => {
    await page.getByRole('button', { name: 'Reset offsets', exact: true }).click();
    const reset = page.getByRole('button', { name: /^Reset/ }).last();
    assert.equal(await reset.isDisabled(), true);
    await page.getByRole('button', { name: 'Preview', exact: true }).click();
    await page.getByText('2,000,000 replayed').first().waitFor();
    assert.ok(server.requests.every((line) => !line.startsWith('POST') || line.includes('dryRun=1')));
    await page.getByRole('button', { name: 'Reset 3 offsets', exact: true }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.ok(server.requests.includes('POST /groups/warehouse-reader-20/offsets'));
  });
});

browserTest('a secured cluster shows the login page first, and again when the session expires', async () => {
  const login = { user: 'anna', password: 'secret' };
  await withPage({ topics: 3, login }, async (page) => {
    await page.getByLabel('User').fill('anna');
    await page.getByLabel('Password').fill('wrong');
    await page.getByRole('button', { name: 'Log in', exact: true }).click();
    await page.getByText('Invalid username or password.').waitFor();
    await page.getByLabel('Password').fill('secret');
    await page.getByRole('button', { name: 'Log in', exact: true }).click();
    await page.getByRole('heading', { name: 'Healthy', exact: true }).waitFor();
    await page.getByRole('button', { name: 'Log out', exact: true }).click();
    await page.getByLabel('Password').waitFor();
  });
});

browserTest('a read-only console shows no actions', async () => {
  await withPage({ topics: 3, session: { isReadOnly: true }, route: 'topics/orders' }, async (page) => {
    await page.locator('.message-line').first().waitFor();
    await page.getByText('Read-only').waitFor();
    assert.equal(await page.getByRole('button', { name: /Delete|Add partitions/ }).count(), 0);
    assert.equal(await page.getByRole('link', { name: 'Produce', exact: true }).count(), 0);
  });
});

browserTest('unauthorized actions are hidden', async () => {
  const rights = {
    describeCluster: true,
    alterCluster: false,
    createTopics: false,
    describeConfigs: true,
    alterConfigs: false,
  };
  await withPage({ topics: 3, session: { rights }, route: 'topics' }, async (page) => {
    await page.getByRole('link', { name: 'orders', exact: true }).waitFor();
    assert.equal(await page.getByRole('button', { name: 'Create topic', exact: true }).count(), 0);
    await page.getByRole('link', { name: 'Reassignments', exact: true }).click();
    await page.getByText('balancing is on').waitFor();
    assert.equal(await page.getByRole('button', { name: /balancing|Cancel/ }).count(), 0);
  });
});

browserTest('an exact config name ranks above partial matches', async () => {
  await withPage({ topics: 3, route: 'topics/orders/configuration' }, async (page) => {
    await page.getByRole('searchbox', { name: 'Search configs', exact: true }).fill('retention.ms');
    await page.waitForFunction(() => document.querySelector('.config-key code')?.textContent === 'retention.ms');
  });
});

browserTest('a reassignment that reduces the replica count shows a warning first', async () => {
  await withPage({ topics: 3, route: 'moves' }, async (page) => {
    await page.getByRole('button', { name: 'Reassign partitions', exact: true }).click();
    await page.getByRole('textbox', { name: 'Topic', exact: true }).fill('orders');
    await page.getByRole('textbox', { name: 'Target brokers', exact: true }).fill('1');
    await page.getByText('Each partition will have 1 replica instead of 3, which reduces fault tolerance.').waitFor();
    await page.getByRole('textbox', { name: 'Target brokers', exact: true }).fill('1, 2, 3');
    await page.getByText('Each partition will have 3 replicas.').waitFor();
  });
});

browserTest('a replica on a stopped broker is shown as offline, not lagging', async () => {
  await withPage({ topics: 3, route: 'topics/orders/partitions' }, async (page, server) => {
    await page.getByTitle('broker 2: in sync').first().waitFor();
    server.kill(2);
    await page.getByTitle('broker 2: offline').first().waitFor();
    assert.equal(await page.getByTitle('broker 2: lagging').count(), 0);
  });
});

browserTest('promoting a mirrored topic requires confirmation, and its warnings are shown as text', async () => {
  await withPage({ topics: 3, route: 'mirrors' }, async (page) => {
    await page.getByText('1,200', { exact: true }).waitFor();
    await page
      .getByRole('row', { name: /copied-0/ })
      .getByRole('button', { name: 'Promote', exact: true })
      .click();
    await page.getByText(/stops once the source's last record is copied/).waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Promote', exact: true }).click();
    await page.getByRole('link', { name: 'copied-0', exact: true }).waitFor({ state: 'detached' });
    const notice = page.getByRole('alert').filter({ hasText: 'The promotion has started, with 2 warnings' });
    assert.deepEqual(await notice.getByRole('listitem').allTextContents(), promotionWarnings);
    await notice.getByRole('button', { name: 'Dismiss', exact: true }).click();
    await notice.waitFor({ state: 'detached' });
  });
});

browserTest("a mirror's problems are shown, and its promotion can be cancelled", async () => {
  await withPage({ topics: 3, route: 'mirrors' }, async (page) => {
    await page.getByText(/is not copied/).waitFor();
    await page.getByRole('button', { name: 'Cancel promotion', exact: true }).click();
    await page.getByRole('button', { name: 'Cancel promotion', exact: true }).waitFor({ state: 'detached' });
  });
});

browserTest('a scheduled record can be delivered or cancelled after confirmation', async () => {
  await withPage({ topics: 3, route: 'topics/orders/waiting' }, async (page) => {
    for (const [button, action] of [
      ['Deliver now', 'Deliver'],
      ['Drop', 'Drop'],
    ] as const) {
      await page.getByRole('button', { name: button, exact: true }).first().click();
      const sent = page.waitForRequest((request) => request.method() === 'POST');
      await page.getByRole('dialog').getByRole('button', { name: action, exact: true }).click();
      const body = (await sent).postDataJSON() as { action: string; partition: number; offset: number };
      assert.equal(body.action, action.toLowerCase());
      const name = `${body.partition}:${body.offset}`;
      await page.getByRole('cell', { name, exact: true }).waitFor({ state: 'detached' });
      await page.getByRole('dialog').waitFor({ state: 'detached' });
    }
  });
});
