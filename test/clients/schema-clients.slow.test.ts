/**
 * Tests Confluent's Node.js serializers and franz-go's registry client, with all three formats and two versions of each schema.
 *
 * A driver has two commands, both of which print JSON. `write URL TOPIC FORMAT` registers the three schemas in order. It prints
 * a base64 record for each of the first two, and the HTTP status with which the third was rejected. `read URL TOPIC FORMAT
 * RECORD…` prints the records as a consumer with the second schema sees them. The Go driver reads the schemas from `SCHEMAS`.
 * The clients are installed once, into the client matrix's cache. A browser then checks that the console decodes the records.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import type { Browser } from 'playwright-core';
import { noBrowser, openPage, startBrowser } from '../console/browser.ts';
import { see } from '../console/page-steps.ts';
import { MissingProgramError } from '../peer/missing-program.ts';
import { requestRegistry, registryConfig, registryUrl } from '../schema-registry/registry-client.ts';
import { evolvingSchemas, readWithNewSchema } from './evolving-schemas.ts';
import type { Command } from './matrix/client.ts';
import { installFranzRegistry } from './matrix/clients/go.ts';
import { installConfluentRegistry } from './matrix/clients/node.ts';
import { runProgram } from './matrix/run-program.ts';

interface Written {
  readonly records: readonly string[];
  readonly refusedWith: number;
}

const silenceMs = 180_000;
/** Both clients are installed concurrently. */
const clients = [
  { name: 'confluent', title: '@confluentinc/schemaregistry', installed: orError(installConfluentRegistry('1.10.1')) },
  { name: 'franz', title: 'franz-go pkg/sr', installed: orError(installFranzRegistry('1.9.0')) },
];

let cluster: TestCluster;
let browser: Promise<Browser> | undefined;

before(async () => {
  const topics = clients.flatMap(({ name }) => [...evolvingSchemas.keys()].map((format) => `${name}-${format}`));
  cluster = await startCluster({ brokers: 3, topics, config: { ...registryConfig, 'admin.port': 0 } });
});
after(async () => {
  await (await browser)?.close();
  await cluster.stop();
});

for (const { name, title, installed } of clients) {
  for (const [format, schemas] of evolvingSchemas) {
    test(`${title}, ${format}: two schema versions are written via one broker and read via another`, async (context) => {
      const driver = await installed;
      if (driver instanceof MissingProgramError) {
        context.skip(`SKIPPED: ${driver.message}`);
        return;
      }
      if (driver instanceof Error) throw driver;
      const topic = `${name}-${format}`;
      const written = (await run(driver, ['write', registryUrl(cluster, 1), topic, format], schemas)) as Written;
      assert.equal(written.refusedWith, 409);
      await cluster.produce(
        topic,
        written.records.map((record) => ({ partition: 0, value: Buffer.from(record, 'base64') })),
      );
      const records = (await cluster.messages(topic)).map(({ value }) => Buffer.from(value ?? []).toString('base64'));
      assert.deepEqual(
        await run(driver, ['read', registryUrl(cluster, 3), topic, format, ...records], schemas),
        readWithNewSchema,
      );
      assert.deepEqual(
        (await requestRegistry(cluster, ['GET', `/subjects/${topic}-value/versions`], { broker: 2 })).body,
        [1, 2],
      );
      await context.test('the console decodes and searches the records', { skip: noBrowser }, () => checkConsole(topic));
    });
  }
}

async function checkConsole(topic: string): Promise<void> {
  const url = `http://127.0.0.1:${cluster.broker(2).broker?.adminPort}/#/topics/${topic}?from=start`;
  const { page, faults } = await openPage(await (browser ??= startBrowser()), url);
  await see(page, '2 messages');
  const values = await page.locator('.message-line').allInnerTexts();
  assert.deepEqual(
    values.map((line) => JSON.parse(line.slice(line.indexOf('{'))) as unknown),
    [{ id: 7 }, readWithNewSchema[1]],
  );
  await page.getByLabel('Expression').fill('json.id == 8');
  await see(page, '1 found in 2 records');
  await page.locator('.message-line').click();
  await page.locator('.content.json').getByText('two pieces').waitFor();
  await see(page, /^schema \d+$/);
  await page.context().close();
  assert.deepEqual(faults, []);
}

function orError(installing: Promise<Command>): Promise<Command | Error> {
  return installing.catch((error: unknown) => error as Error);
}

async function run({ file, args, cwd }: Command, words: readonly string[], schemas: readonly string[]): Promise<unknown> {
  const env = { SCHEMAS: JSON.stringify(schemas) };
  const { code, output, errors } = await runProgram(file, [...args, ...words], { cwd, env, silenceMs });
  assert.equal(code, 0, `${words.join(' ')}: ${output}${errors}`);
  return JSON.parse(output);
}
