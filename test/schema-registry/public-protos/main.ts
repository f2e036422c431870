/**
 * Registers the .proto files of OpenTelemetry and CloudEvents from their source text, as a CI pipeline would. Confluent's
 * Python and JavaScript serializers must then find them with `auto.register.schemas=false`, and exchange records with the
 * HTTP gateway.
 *
 * A driver has two commands, which take a JSON array of samples and print a JSON array. `write URL SAMPLES` prints each sample's
 * value as a base64 record. `read URL SAMPLES` prints the value in each sample's `record`.
 *
 *     node dist/test/schema-registry/public-protos/main.js
 */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import type { Command } from '../../clients/matrix/client.ts';
import { installConfluentProtobuf as installNode } from '../../clients/matrix/clients/node.ts';
import { installConfluentProtobuf as installPython } from '../../clients/matrix/clients/python.ts';
import { runProgram } from '../../clients/matrix/run-program.ts';
import { MissingProgramError } from '../../peer/missing-program.ts';
import { registryConfig, registryUrl, requestRegistry } from '../registry-client.ts';
import { samples } from './samples.ts';
import { downloadSources } from './sources.ts';

const skippedCode = 77;
const silenceMs = 180_000;
const work = mkdtempSync(join(tmpdir(), 'jackdaw-protos-'));

try {
  await main();
} catch (error) {
  if (!(error instanceof MissingProgramError)) throw error;
  console.error(`SKIPPED: ${error.message}`);
  process.exitCode = skippedCode;
} finally {
  rmSync(work, { recursive: true, force: true });
}

async function main(): Promise<void> {
  const { directory, files } = await downloadSources();
  const python = { ...(await installPython('2.16.2')), cwd: work };
  const node = await installNode('1.10.1');
  for (const file of files) cpSync(join(directory, file), join(work, file));
  await run(python, ['compile', ...files]);
  const cluster = await startCluster({ brokers: 1, topics: samples.map(({ topic }) => topic), config: registryConfig });
  try {
    for (const file of files) await register(cluster, file, file);
    const ids = new Map<string, number>();
    for (const { topic, file } of samples) ids.set(topic, await register(cluster, `${topic}-value`, file));
    const registered = await requestRegistry(cluster, ['GET', '/schemas']);
    console.log(`Registered ${files.length} .proto files from their source text`);
    await exchange(cluster, { name: 'Python', driver: python, ids });
    await exchange(cluster, { name: 'JavaScript', driver: node, ids });
    assert.deepEqual(await requestRegistry(cluster, ['GET', '/schemas']), registered, 'the serializers register nothing');
  } finally {
    await cluster.stop();
  }
}

/** Registers a file after its imports, whose subjects are their paths, as the serializers expect. Returns the schema id. */
async function register(cluster: TestCluster, subject: string, file: string): Promise<number> {
  const schema = readFileSync(join(work, file), 'utf8');
  const imports = Array.from(schema.matchAll(/^import "(.+)";/gm), ([, path = '']) => path).filter(
    (path) => !path.startsWith('google/'),
  );
  for (const path of imports) await register(cluster, path, path);
  const body = { schemaType: 'PROTOBUF', schema, references: imports.map((name) => ({ name, subject: name, version: 1 })) };
  const response = await requestRegistry(cluster, ['POST', `/subjects/${encodeURIComponent(subject)}/versions`], { body });
  assert.equal(response.status, 200, `${file}: ${JSON.stringify(response.body)}`);
  return (response.body as { readonly id: number }).id;
}

interface Exchange {
  readonly name: string;
  readonly driver: Command;
  /** The schema id of each topic. */
  readonly ids: ReadonlyMap<string, number>;
}

/** Sends every sample from the serializer to the gateway. The gateway then produces it, and the deserializer reads it. */
async function exchange(cluster: TestCluster, { name, driver, ids }: Exchange): Promise<void> {
  const url = registryUrl(cluster);
  const written = JSON.parse(await run(driver, ['write', url, JSON.stringify(samples)])) as readonly string[];
  const produced: object[] = [];
  for (const [i, sample] of samples.entries()) {
    const { topic, value } = sample;
    const record = Buffer.from(written[i] ?? '', 'base64');
    assert.equal(record.readInt32BE(1), ids.get(topic), `${name} finds the schema of ${topic}`);
    const offset = await produce(cluster, { topic, format: 'binary' }, { records: [{ value: written[i] }] });
    assert.deepEqual(withoutDefaults(await consume(cluster, { topic, format: 'protobuf' }, offset)), value);
    const next = await produce(cluster, { topic, format: 'protobuf' }, { value_schema_id: ids.get(topic), records: [{ value }] });
    produced.push({ ...sample, record: await consume(cluster, { topic, format: 'binary' }, next) });
  }
  const read: unknown = JSON.parse(await run(driver, ['read', url, JSON.stringify(produced)]));
  assert.deepEqual(
    read,
    samples.map(({ value }) => value),
  );
  console.log(`${name}: found ${samples.length} schemas, and exchanged a record of each with the gateway in both directions`);
}

interface Target {
  readonly topic: string;
  readonly format: 'binary' | 'protobuf';
}

/** Returns the record's offset. */
async function produce(cluster: TestCluster, { topic, format }: Target, body: object): Promise<number> {
  const headers = { 'content-type': `application/vnd.kafka.${format}.v2+json` };
  const response = await requestRegistry(cluster, ['POST', `/topics/${topic}/partitions/0`], { body, headers });
  assert.equal(response.status, 200, JSON.stringify(response.body));
  return (response.body as { readonly offsets: readonly [{ readonly offset: number }] }).offsets[0].offset;
}

/** Returns the record's value. */
async function consume(cluster: TestCluster, { topic, format }: Target, offset: number): Promise<unknown> {
  const headers = { accept: `application/vnd.kafka.${format}.v2+json` };
  const response = await requestRegistry(cluster, ['GET', `/topics/${topic}/partitions/0/records?offset=${offset}`], { headers });
  assert.equal(response.status, 200, JSON.stringify(response.body));
  return (response.body as readonly [{ readonly value: unknown }])[0].value;
}

/** Removes the fields that have their default value, which the gateway prints and the samples omit. */
function withoutDefaults(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutDefaults);
  if (typeof value !== 'object' || value === null) return value;
  const defaults = ['""', '"0"', '0', 'false', '[]'];
  const fields = Object.entries(value).filter(([, one]) => !defaults.includes(JSON.stringify(one)));
  return Object.fromEntries(fields.map(([name, one]) => [name, withoutDefaults(one)]));
}

async function run({ file, args, cwd, env }: Command, more: readonly string[]): Promise<string> {
  const options = { cwd, env: { ...env, DESCRIPTORS: join(work, 'descriptors.pb') }, silenceMs };
  const { code, output, errors } = await runProgram(file, [...args, ...more], options);
  assert.equal(code, 0, errors);
  return output;
}
