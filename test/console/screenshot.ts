/**
 * Regenerates docs/console.png from three real brokers under load, one of which is killed.
 *
 *   npm run screenshot -- FILE
 */
import { fileURLToPath } from 'node:url';
import { startCluster } from '@jackdaw/testing';
import { openPage, startBrowser } from './browser.ts';

const file = process.argv[2] ?? fileURLToPath(new URL('../../../docs/console.png', import.meta.url));
const topics = { orders: 12, payments: 9, shipments: 6, clicks: 24, emails: 6 };
const trafficMs = 45_000;
const pauseMs = 100;

const cluster = await startCluster({ brokers: 3, config: { 'admin.port': 0, 'admin.host': '127.0.0.1' } });
const browser = await startBrowser();
try {
  for (const [name, partitions] of Object.entries(topics)) await cluster.createTopic(name, { partitions });
  const address = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/`;
  const { page } = await openPage(browser, address, { viewport: { width: 1360, height: 850 } });
  await produceUntil(Date.now() + trafficMs);
  await cluster.broker(2).kill();
  await page.getByText('until all affected partitions had a leader').waitFor();
  await page.getByRole('img', { name: /^Broker 2, offline/ }).waitFor();
  // Wait for the highlight on the changed cells to fade.
  await page.waitForTimeout(2500);
  await page.screenshot({ path: file });
  process.stdout.write(`${file}\n`);
} finally {
  await browser.close();
  await cluster.stop();
}

async function produceUntil(end: number): Promise<void> {
  for (let round = 0; Date.now() < end; round++) {
    const size = 60 + Math.round(25 * Math.sin(round / 20));
    const records = Array.from({ length: size }, (_none, index) => ({ key: `${index}`, value: 'x'.repeat(900) }));
    await Promise.all(Object.keys(topics).map((name) => cluster.produce(name, records)));
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}
