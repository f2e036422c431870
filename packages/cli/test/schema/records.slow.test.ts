/** Tests `produce` with a schema and automatic decoding in `consume`, as in Confluent's Avro console tools. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { freePorts, startCluster, type TestCluster } from '@jackdaw/testing';
import type { Finished } from '../jackdaw-process.ts';
import { jackdaw } from '../warm-jackdaw.ts';

const directory = mkdtempSync(join(tmpdir(), 'jackdaw-schemas-'));
const order = {
  type: 'record',
  name: 'Order',
  fields: ['id', 'note'].map((name) => ({ name, type: name === 'id' ? 'long' : ['null', 'string'] })),
};
const line = '{"id":9007199254740993,"note":"é"}';
let cluster: TestCluster;

before(async () => {
  // The command reads the port from the broker config, so the broker cannot use an ephemeral one.
  const port = (await freePorts(1))[0] as number;
  cluster = await startCluster({ brokers: 1, config: { 'schema.registry.port': port } });
});
after(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

function run(args: readonly string[], input = ''): Promise<Finished> {
  return jackdaw([...args, '-b', cluster.bootstrapServers], { input });
}

async function consumed(topic: string, ...more: readonly string[]): Promise<string> {
  const { stdout, stderr } = await run(['consume', topic, '--from-beginning', '--exit', ...more]);
  assert.equal(stderr, '');
  return stdout;
}

test('Avro records are produced and consumed as JSON without losing 64-bit precision', async () => {
  await cluster.createTopic('orders');
  const produced = await run(['produce', 'orders', '--value-schema', JSON.stringify(order)], `${line}\n`);
  assert.equal(produced.code, 0, produced.stderr);
  const again = await run(
    ['produce', 'orders', '--value-schema', 'latest', '--key-schema', 'string', '-K', '\\t'],
    `"k"\t${line}\n`,
  );
  assert.equal(again.code, 0, again.stderr);
  assert.equal(await consumed('orders'), `${line}\n${line}\n`);
  const [, record = ''] = (await consumed('orders', '-f', 'json')).split('\n');
  assert.ok(record.includes(`"key":"k","value":${line},`), record);
  assert.equal(await consumed('orders', '--contains', '"note":"é"', '-n', '1'), `${line}\n`);
  const raw = await run(['consume', 'orders', '--from-beginning', '--exit', '-n', '1', '--schema-registry', 'off']);
  assert.ok(raw.stdout.startsWith('\0\0\0\0'), 'off: the bytes themselves');
});

test('console producer properties are supported, and the schema type is inferred', async () => {
  await cluster.createTopic('refunds');
  const file = join(directory, 'refund.proto');
  writeFileSync(file, 'syntax = "proto3";\nmessage Refund { int64 cents = 1; }\n');
  const property = ['--property', `value.schema.file=${file}`];
  assert.equal((await run(['produce', 'refunds', ...property], '{"cents":"5"}\n')).code, 0);
  const schema = '{"type":"object","properties":{"cents":{"type":"integer"}}}';
  await cluster.createTopic('notes');
  assert.equal((await run(['produce', 'notes', '--value-schema', schema], '{"cents":7}\n')).code, 0);
  assert.equal(await consumed('refunds'), '{"cents":"5"}\n');
  assert.equal(await consumed('notes'), '{"cents":7}\n');
});

test('a serializer property is ignored with a warning, and a misspelled property is rejected', async () => {
  await cluster.createTopic('counts');
  const produce = (property: string) => run(['produce', 'counts', '--value-schema', 'int', '--property', property], '1\n');
  const misspelled = await produce('value.shema.id=1');
  assert.equal(misspelled.code, 2);
  assert.match(misspelled.stderr, /did you mean value\.schema\.id\?/);
  const ignored = await produce('normalize.schemas=true');
  assert.equal(ignored.code, 0);
  assert.match(ignored.stderr, /ignoring unknown properties: normalize\.schemas/);
  assert.equal(await consumed('counts'), '1\n');
});

test('a line that violates the schema is reported with its field, and later lines are not produced', async () => {
  await cluster.createTopic('strict');
  const args = ['produce', 'strict', '--value-schema', JSON.stringify(order)];
  const { code, stderr } = await run(args, `{"id":"x","note":null}\n${line}\n`);
  assert.match(stderr, /line 1: the value does not match its schema: id: expected a 64-bit integer, not "x"/);
  assert.equal(code, 2);
  assert.equal(await consumed('strict'), '');
  const unknown = await run(['produce', 'strict', '--value-schema', 'missing.avsc'], '');
  assert.match(unknown.stderr, /--value-schema: file not found: missing\.avsc/);
});

test('a record is encoded and decoded with the schema of its context', async () => {
  await cluster.createTopic('sales');
  const file = join(directory, 'sale.avsc');
  writeFileSync(file, JSON.stringify({ type: 'record', name: 'Sale', fields: [{ name: 'cents', type: 'long' }] }));
  assert.equal((await run(['schema', 'register', ':.shop:sales-value', file])).code, 0);
  assert.equal((await run(['produce', 'sales', '--value-schema', '1'], '{"cents":5}\n')).code, 0);
  assert.equal(await consumed('sales'), '{"cents":5}\n');
});

test('--value-message selects a Protobuf message', async () => {
  await cluster.createTopic('events');
  const schema = 'syntax = "proto3"; message A { int32 a = 1; } message B { string b = 1; }';
  assert.equal((await run(['produce', 'events', '--value-schema', schema, '--value-message', 'B'], '{"b":"x"}\n')).code, 0);
  assert.equal(await consumed('events'), '{"b":"x"}\n');
});

test('input that is not UTF-8 is rejected instead of being altered', async () => {
  await cluster.createTopic('latin');
  const args = ['produce', 'latin', '--value-schema', 'string', '-b', cluster.bootstrapServers];
  const { code, stderr } = await jackdaw(args, { input: Buffer.from('"café"\n', 'latin1') });
  assert.match(stderr, /not valid UTF-8/);
  assert.equal(code, 2);
});

test('consume fails if it was given a registry and cannot decode a value', async () => {
  await cluster.createTopic('unknown');
  await cluster.produce('unknown', [{ value: Buffer.from([0, 0, 0, 9, 9, 1]) }]);
  const registry = `127.0.0.1:${cluster.broker(1).broker?.registryPort}`;
  const { code, stderr } = await run(['consume', 'unknown', '--from-beginning', '--exit', '--schema-registry', registry]);
  assert.match(stderr, /the registry has no schema 2313/);
  assert.equal(code, 1);
  const found = await run(['consume', 'unknown', '--from-beginning', '--exit']);
  assert.deepEqual([found.code, found.stdout.length], [0, 7]);
  assert.match(found.stderr, /the registry has no schema 2313/);
});

test('a topic’s context selects its schemas for produce, validation and consume', async () => {
  await cluster.createTopic('baskets');
  assert.equal((await run(['schema', 'register', 'baskets-value', '-', '--type', 'avro'], '"long"')).code, 0);
  const configs = ['confluent.value.schema.validation=true', 'confluent.schema.validation.context.name=.cart'];
  assert.equal((await run(['topic', 'config', 'set', 'baskets', ...configs])).code, 0);
  for (const schema of ['string', 'latest']) {
    const { code, stderr } = await run(['produce', 'baskets', '--value-schema', schema], '"a"\n');
    assert.equal(code, 0, stderr);
  }
  assert.equal(await consumed('baskets'), '"a"\n"a"\n');
  await assert.rejects(
    cluster.produce('baskets', [{ value: Uint8Array.of(0, 0, 0, 0, 2, 0) }]),
    /schema 2, which is not registered for baskets-value in context \.cart/,
  );
});

test('with --any-schema, a context in the registry URL decodes records whose subject is a record name', async () => {
  await cluster.createTopic('named');
  const registry = ['--schema-registry', `127.0.0.1:${cluster.broker(1).broker?.registryPort}/contexts/.named`];
  assert.equal((await run(['schema', 'register', 'shop.Flag', '-', '--type', 'avro', ...registry], '"boolean"')).code, 0);
  await cluster.produce('named', [{ value: Uint8Array.of(0, 0, 0, 0, 1, 1) }]);
  assert.equal(await consumed('named', ...registry, '--any-schema'), 'true\n');
});

test('produce reports schema options that cannot apply', async () => {
  const args = ['produce', 'baskets', '--value-schema', 'latest'];
  assert.match((await run([...args, '--schema-type', 'json'], '"b"\n')).stderr, /does not apply .* the type avro/);
  const { code, stderr } = await run([...args, '--schema-registry', 'off'], '"b"\n');
  assert.equal(code, 2);
  assert.match(stderr, /needs the schema registry/);
});
