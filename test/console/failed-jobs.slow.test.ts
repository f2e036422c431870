/**
 * Tests how an operator debugs failed jobs and adds one in the browser, against a real broker and worker.
 * With SCREENSHOT_DIR, each step also saves a screenshot there.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Queue, Worker, type Job } from '@jackdaw/queue';
import { startCluster } from '@jackdaw/testing';
import { defaultViewport, noBrowser, openPage, startBrowser } from './browser.ts';

const failures = 400;
const idOf = (number: number): string => `invoice-2031-eu-west-${String(number).padStart(8, '0')}`;

test('an operator finds the newest of 400 failures, reads its stack and retries it', { skip: noBrowser }, async (context) => {
  const cluster = await startCluster({ topics: ['orders'], config: { 'admin.port': 0, 'admin.host': '127.0.0.1' } });
  await cluster.createQueue('invoices', { attempts: 1, partitions: 1 });
  await cluster.createQueue('thumbnails', { attempts: 3, backoff: '10s', retention: '14d', rateLimit: { max: 100, per: '1m' } });
  const brokers = cluster.bootstrapServers;
  const queue = new Queue('invoices', { brokers });
  const completed: string[] = [];
  let isBroken = true;
  function sendInvoice({ id }: Job): void {
    const cause = new Error('connect ECONNREFUSED <b>mail</b>');
    if (isBroken) throw Object.assign(new Error(`the mail server did not accept ${id}`, { cause }), { code: 'E_MAIL' });
    completed.push(id);
  }
  const worker = new Worker('invoices', sendInvoice, { brokers, concurrency: 50, onError: () => {} });
  context.after(() => Promise.all([worker.close(), queue.close()]).then(() => cluster.stop()));
  const add = (number: number) =>
    queue.add({ to: `customer-${number}@example.com`, cents: 1900 + number }, { jobId: idOf(number) });
  const untilDead = (count: number) => cluster.waitFor('the failures', async () => (await queue.counts()).dead === count, 60_000);
  await Promise.all(Array.from({ length: failures - 1 }, (_, i) => add(i + 1)));
  await untilDead(failures - 1);
  await add(failures);
  await untilDead(failures);
  await cluster.produce('thumbnails', ['"cat.png"', '"dog.png"']);

  const browser = await startBrowser();
  context.after(() => browser.close());
  const address = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/`;
  const { page, faults } = await openPage(browser, address);
  const directory = process.env['SCREENSHOT_DIR'];
  /** Also checks that the page fits a phone. */
  async function screenshot(name: string): Promise<void> {
    if (directory !== undefined) await page.screenshot({ path: `${directory}/${name}.png` });
    await page.setViewportSize({ width: 390, height: 1400 });
    await page.waitForFunction(() => document.documentElement.scrollWidth === 390);
    if (directory !== undefined) await page.screenshot({ path: `${directory}/${name}-phone.png` });
    await page.setViewportSize(defaultViewport);
  }
  const [job, dialog] = [page.getByRole('region', { name: 'Job', exact: true }), page.getByRole('dialog')];
  const click = (name: string, within = page.locator('main')) => within.getByRole('button', { name, exact: true }).click();
  const follow = (name: string) => page.getByRole('link', { name, exact: true }).first().click();
  const ids = page.getByRole('table', { name: 'Jobs', exact: true }).locator('td.lead a');

  await page.getByText('Queue thumbnails has 2 waiting jobs').waitFor();
  await click('Queue invoices was created');
  await page.getByText('topic dlq.invoices was created').waitFor();
  assert.equal(await page.getByText(/dlq\.thumbnails/).count(), 0);
  await screenshot('failures-1-overview');

  await follow('Show dead letters of dlq.invoices');
  await ids.first().waitFor();
  assert.equal(await ids.first().getAttribute('title'), idOf(failures));
  await page.getByRole('row', { name: /(ago|just now).*customer-400@example.com/ }).waitFor();
  await screenshot('failures-2-dead');
  const seen = new Set<string>();
  const older = page.getByRole('button', { name: 'Older', exact: true });
  for (;;) {
    const shown = await ids.evaluateAll((links) => links.map((link) => link.getAttribute('title') ?? ''));
    for (const id of shown) seen.add(id);
    if (await older.isDisabled()) break;
    await older.click();
    await page.getByTitle(shown[0] ?? '', { exact: true }).waitFor({ state: 'detached' });
    await ids.first().waitFor();
  }
  assert.equal(seen.size, failures);
  await click('Newest');
  await page.getByTitle(idOf(failures), { exact: true }).click();
  await job.getByText(/at \S*sendInvoice/).waitFor();
  await job.getByText('E_MAIL', { exact: true }).waitFor();
  await job.getByText('connect ECONNREFUSED <b>mail</b>').first().waitFor();
  await screenshot('failures-3-stack');
  isBroken = false;
  await click('Retry now', job);
  await click('Retry now', dialog);
  await cluster.waitFor('the retry', async () => (await queue.getJob(idOf(failures)))?.outcome === 'completed');
  assert.deepEqual(completed, [idOf(failures)]);
  await follow('Finished');
  await page.getByRole('row', { name: /00000400 completed/ }).waitFor();
  await screenshot('failures-4-finished');
  await follow('redrive');
  await page.getByText('399 dead letters not redriven').waitFor();
  await screenshot('failures-5-dead-letters');

  await follow('Topics');
  await page.getByRole('row', { name: /^invoices queue with 4 topics/ }).waitFor();
  assert.equal(await page.getByRole('table', { name: 'Topics', exact: true }).locator('tbody tr').count(), 3);
  await screenshot('failures-6-topics');
  await page.getByRole('link', { name: '4 topics', exact: true }).first().click();
  await page.getByRole('link', { name: 'dlq.invoices.redrive', exact: true }).waitFor();

  await page.goto(`${address}#/queues/thumbnails`);
  await page.getByText('This queue has no workers.').waitFor();
  await page.getByText('100 per 1m').waitFor();
  assert.match((await page.locator('.queue-settings').textContent()) ?? '', /Attempts3Backoff10s to 1m.*Lock30s.*10m.*14d/);
  await click('Add job');
  await dialog.getByLabel('Data').fill('cat.png');
  await click('Add', dialog);
  await dialog.getByText("The job's data is not JSON").waitFor();
  await screenshot('failures-7-add');
  await dialog.getByLabel('Data').fill('{"image": 12345678901234567890}');
  await dialog.getByLabel('Id').fill('large');
  await dialog.getByLabel('Delay').fill('1h');
  await click('Add', dialog);
  await page.getByRole('row', { name: /large delayed .*12345678901234567890/ }).waitFor();
  await screenshot('failures-8-added');
  assert.deepEqual(faults, []);
});
