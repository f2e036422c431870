/**
 * Regenerates docs/console.png. Three broker processes with default settings serve a producer and a consumer group, and one that
 * is not the controller is killed with SIGKILL. The program prints the console's failover time next to the time since the signal.
 *
 *   npm run screenshot -- FILE
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Cluster, createTopics, GroupConsumer, Producer } from '@jackdaw/client';
import type { Overview, TimelineEvent } from '@jackdaw/console';
import { brokerCommand, environmentWithout, makeDirectory, retryUntil, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { openPage, startBrowser } from './browser.ts';

const file = process.argv[2] ?? fileURLToPath(new URL('../../../docs/console.png', import.meta.url));
const topics = { orders: 12, payments: 9, shipments: 6, clicks: 24, emails: 6 };
const beforeKillMs = 45_000;
/** Long enough for the charts to show that traffic continues. */
const afterKillMs = 20_000;
const sendIntervalMs = 100;

const ids = [1, 2, 3];
const ports = await freePorts(3 * ids.length);
const kafkaAddress = (id: number): string => `127.0.0.1:${ports[id - 1]}`;
const controllerAddress = (id: number): string => `127.0.0.1:${ports[ids.length + id - 1]}`;
const adminPort = (id: number): number | undefined => ports[2 * ids.length + id - 1];
const consoleUrl = (id: number): string => `http://127.0.0.1:${adminPort(id)}/`;

const brokers = new Map(ids.map((id) => [id, startBroker(id)]));
const browser = await startBrowser();
const stopTraffic = new AbortController();
try {
  await retryUntil('all brokers are online', async () => {
    const overview = await get<Overview>(1, 'overview');
    return overview.brokers.filter(({ state }) => state === 'online').length === ids.length;
  });
  const traffic = runTraffic(stopTraffic.signal);
  await Promise.race([traffic, sleep(beforeKillMs)]);
  const victim = (await get<Overview>(1, 'overview')).controllerId === 2 ? 3 : 2;
  const killedAt = Date.now();
  await brokers.get(victim)?.stop('SIGKILL');
  await Promise.race([traffic, sleep(afterKillMs)]);

  const { page, faults } = await openPage(browser, consoleUrl(1), { viewport: { width: 1360, height: 900 } });
  const headline = await page.locator('.failover .headline').innerText();
  await page.getByRole('img', { name: new RegExp(`^Broker ${victim}, offline: 0 leaders`) }).waitFor();
  await page.getByText(/^[1-9].* records\/s$/).waitFor();
  await page.locator('.plot canvas').nth(1).waitFor();
  await page.screenshot({ path: file });
  assert.deepEqual(faults, []);

  const { events } = await get<{ events: TimelineEvent[] }>(1, 'timeline');
  const moved = events.find(({ kind, brokerId }) => kind === 'leaders-moved' && brokerId === victim);
  assert.ok(moved !== undefined);
  const sinceSignalMs = moved.at + moved.lastMs - moved.sinceMs - killedAt;
  process.stdout.write(`${file}\n${headline.replaceAll(/\s+/g, ' ')}; ${sinceSignalMs} ms from SIGKILL\n`);
  stopTraffic.abort();
  await traffic;
} finally {
  stopTraffic.abort();
  await browser.close();
  await Promise.all([...brokers.values()].map((broker) => broker.stop('SIGKILL')));
}

function startBroker(id: number): TestProcess {
  const settings = [
    `node.id=${id}`,
    `log.dirs=${makeDirectory('screenshot')}`,
    `listeners=PLAINTEXT://${kafkaAddress(id)},CONTROLLER://${controllerAddress(id)}`,
    `controller.quorum.voters=${ids.map((voter) => `${voter}@${controllerAddress(voter)}`).join(',')}`,
    `admin.port=${adminPort(id)}`,
    // Otherwise the overview warns that all brokers run on one machine.
    'jackdaw.health.accepted.risks=machine',
  ];
  return new TestProcess(brokerCommand({ settings, env: environmentWithout(/^(JACKDAW|KAFKA)_/) }), { name: `broker ${id}` });
}

async function get<Body>(id: number, path: string): Promise<Body> {
  const response = await fetch(`${consoleUrl(id)}api/v1/${path}`);
  assert.equal(response.status, 200, path);
  return (await response.json()) as Body;
}

/** Produces about 2,000 records per second and consumes them, until it is stopped. Rejects if a record cannot be written. */
async function runTraffic(signal: AbortSignal): Promise<void> {
  const connect = (): Promise<Cluster> => Cluster.connect({ bootstrapServers: ids.map(kafkaAddress).join(',') });
  const [writer, reader] = [await connect(), await connect()];
  const names = Object.keys(topics);
  const producer = new Producer(writer);
  const consumer = new GroupConsumer(reader, { groupId: 'billing', topics: names });
  const value = 'x'.repeat(900);
  async function produce(): Promise<void> {
    for (let round = 0; !signal.aborted; round++) {
      const keys = Array.from({ length: 40 + Math.round(8 * Math.sin(round / 40)) }, (_, i) => String(i));
      const sent = names.flatMap((topic) => keys.map((key) => producer.send({ topic, key, value })));
      await Promise.all([...sent, sleep(sendIntervalMs)]);
    }
  }
  async function consume(): Promise<void> {
    while (!signal.aborted) await consumer.poll(sendIntervalMs);
  }
  try {
    const asked = Object.entries(topics).map(([name, partitions]) => ({ name, partitions, replicationFactor: ids.length }));
    for (const { error } of await createTopics(writer, asked)) if (error !== undefined) throw error;
    await Promise.all([produce(), consume()]);
    await Promise.all([producer.close(), consumer.close()]);
  } finally {
    await Promise.all([writer.close(), reader.close()]);
  }
}
