/**
 * Runs Java, librdkafka and franz-go clients against three brokers, and checks their metrics on the console's Clients page in a
 * browser. The subscription is created with Kafka's own tool.
 *
 *     node dist/test/clients/telemetry.js [DIRECTORY]      saves screenshots in the directory, if one is given
 *
 * Exits with 77 if a program that it needs is missing.
 */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { summaryMetricPrefixes } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import type { Page } from 'playwright-core';
import { noBrowser, openPage, startBrowser } from '../console/browser.ts';
import { installJava, javaArguments, kafkaVersion } from '../peer/java.ts';
import { MissingProgramError } from '../peer/missing-program.ts';
import type { Command } from './matrix/client.ts';
import { installFranzTelemetry } from './matrix/clients/go.ts';
import { javaDriver } from './matrix/clients/java.ts';
import { installConfluentTelemetry } from './matrix/clients/python.ts';
import { runProgram } from './matrix/run-program.ts';

const timeoutMs = 120_000;
const topic = 'orders';
const latency = String.raw`[\d.]+ m?s`;
/** Each client's cells, from its software to its telemetry state. Only the Java producer reports retries and errors. */
const expectedRows = new Map([
  ['java-producer', `apache-kafka-java ${kafkaVersion} \\d+ ${latency} \\d+ 1 reporting`],
  ['java-consumer', `apache-kafka-java ${kafkaVersion} \\d+ ${latency} – – reporting`],
  ['rdkafka-producer', `confluent-kafka-python 2.16.2\\S* \\d+ ${latency} – – reporting`],
  ['rdkafka-consumer', `confluent-kafka-python 2.16.2\\S* \\d+ ${latency} – – reporting`],
  ['franz-producer', `kgo v?1.22.6 \\d+ ${latency} – – reporting`],
  ['old-producer', `confluent-kafka-python 2.5.0\\S* \\d+ – – – excluded`],
]);
const [screenshots] = process.argv.slice(2);
const children: ChildProcess[] = [];
process.on('exit', () => children.forEach((child) => child.kill('SIGKILL')));

try {
  await run();
} catch (error) {
  if (!(error instanceof MissingProgramError)) throw error;
  console.error(`SKIPPED: ${error.message}; ${error.hint}`);
  process.exitCode = 77;
}

async function run(): Promise<void> {
  if (typeof noBrowser === 'string') throw new MissingProgramError('there is no browser', noBrowser);
  installJava();
  const artifacts = [`org.apache.kafka:kafka-clients:${kafkaVersion}`];
  const drivers: readonly (readonly [Command, ...string[]])[] = [
    [await javaDriver({ name: `kafka-clients-${kafkaVersion}`, artifacts, driver: 'Telemetry' })],
    [await installConfluentTelemetry('2.16.2'), 'rdkafka'],
    [await installConfluentTelemetry('2.5.0'), 'old'],
    [await installFranzTelemetry('1.22.6')],
  ];
  const config = { 'admin.port': 0, 'broker.session.timeout.ms': 20_000, 'controller.quorum.election.timeout.ms': 2_000 };
  const cluster = await startCluster({ brokers: 3, config, topics: { [topic]: { partitions: 3, replicationFactor: 3 } } });
  const browser = await startBrowser();
  try {
    const metrics = summaryMetricPrefixes.join(',');
    await clientMetricsTool(cluster, ['--alter', '--name', 'basic', '--metrics', metrics, '--interval', '2000']);
    assert.match(await clientMetricsTool(cluster, ['--describe', '--name', 'basic']), /interval\.ms=2000/);
    for (const [{ file, args, env }, ...more] of drivers) {
      const options = { env: { ...process.env, ...env }, stdio: 'ignore' } as const;
      children.push(spawn(file, [...args, cluster.bootstrapServers, topic, ...more], options));
    }
    const { page, faults } = await openPage(browser, `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/#/clients`);
    page.setDefaultTimeout(timeoutMs);
    await checkPages(cluster, page);
    assert.deepEqual(faults, []);
    assert.ok(
      children.every(({ exitCode, signalCode }) => exitCode === null && signalCode === null),
      'a client has crashed',
    );
  } finally {
    for (const child of children) child.kill('SIGKILL');
    await browser.close();
    await cluster.stop();
  }
}

async function checkPages(cluster: TestCluster, page: Page): Promise<void> {
  for (const [clientId, cells] of expectedRows) await expectRow(cluster, page, clientId, cells);
  if (screenshots !== undefined) await page.screenshot({ path: join(screenshots, 'clients.png') });

  await clientMetricsTool(cluster, ['--alter', '--name', 'basic', '--metrics', '*']);
  for (const clientId of ['franz-producer', 'rdkafka-producer', 'java-producer']) {
    await page.getByRole('link', { name: clientId, exact: true }).click();
    await page.getByRole('cell', { name: 'org.apache.kafka.producer.node.request.latency.avg' }).first().waitFor();
    if (clientId !== 'franz-producer') await page.getByRole('cell', { name: /producer\.record\.queue\.time\.avg/ }).waitFor();
    console.log(`${clientId}: ${(await page.getByRole('row').count()) - 1} series`);
    if (screenshots !== undefined) await page.screenshot({ path: join(screenshots, `${clientId}.png`) });
    await page.goBack();
  }

  await cluster.broker(2).kill();
  await page.getByText(/^No response from broker 2\./).waitFor();
  await expectRow(cluster, page, 'rdkafka-producer', '.* reporting');

  assert.match(await clientMetricsTool(cluster, ['--list']), /^basic$/m);
  await clientMetricsTool(cluster, ['--delete', '--name', 'basic']);
  await expectRow(cluster, page, 'rdkafka-producer', '.* – – – not subscribed');
}

async function expectRow(cluster: TestCluster, page: Page, clientId: string, cells: string): Promise<void> {
  const expected = new RegExp(`^${clientId} ANONYMOUS 127.0.0.1 ${cells}$`);
  const row = page.getByRole('row').filter({ has: page.getByRole('link', { name: clientId, exact: true }) });
  let text = '';
  const isShown = async (): Promise<boolean> => {
    text = (await row.getByRole('cell').allTextContents()).join(' ');
    return expected.test(text);
  };
  await cluster.waitFor(clientId, isShown, timeoutMs).catch(() => assert.match(text, expected));
  console.log(text);
}

async function clientMetricsTool(cluster: TestCluster, args: readonly string[]): Promise<string> {
  const all = ['--bootstrap-server', cluster.broker(1).address, ...args];
  const java = ['-XX:TieredStopAtLevel=1', ...javaArguments('tool', 'org.apache.kafka.tools.ClientMetricsCommand', all)];
  const { code, output, errors } = await runProgram('java', java, { silenceMs: timeoutMs });
  assert.equal(code, 0, output + errors);
  return output;
}
