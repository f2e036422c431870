/** Tests that `topic copy` maps schema ids between two registries, and changes no other data. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import { freePorts, startCluster, type TestCluster } from '@jackdaw/testing';
import { jackdaw } from '../warm-jackdaw.ts';

let source: TestCluster;
let target: TestCluster;

before(async () => {
  const start = async (): Promise<TestCluster> =>
    startCluster({ brokers: 1, config: { 'schema.registry.port': (await freePorts(1))[0] as number } });
  [source, target] = [await start(), await start()];
  // From here on, the same schema has different ids in the two registries.
  for (let i = 0; i < 30; i++) await register(target, `unrelated-${i}`, { schema: recordOf(`Unrelated${i}`, 'int') });
});
after(() => Promise.all([source.stop(), target.stop()]));

interface Registered {
  readonly id: number;
  readonly guid: string;
  readonly schema: string;
}

async function request(of: TestCluster, path: string, body?: object, method = 'POST'): Promise<Registered> {
  const init = body && { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const response = await fetch(of.schemaRegistryUrl + path, init);
  assert.equal(response.status, 200, await response.clone().text());
  return (await response.json()) as Registered;
}

function register(of: TestCluster, subject: string, body: object): Promise<Registered> {
  return request(of, `/subjects/${subject}/versions`, body);
}

function recordOf(name: string, type: unknown): string {
  return JSON.stringify({ type: 'record', name, fields: [{ name: 'n', type }] });
}

function framed(id: number, data: Iterable<number>): Buffer {
  const bytes = Buffer.from([0, 0, 0, 0, 0, ...data]);
  bytes.writeInt32BE(id, 1);
  return bytes;
}

async function run(of: TestCluster, line: string, code = 0) {
  const finished = await jackdaw([...line.split(' '), '-b', of.bootstrapServers]);
  assert.equal(finished.code, code, finished.stderr);
  return finished;
}

function copy(line: string, code = 0) {
  return run(source, `topic copy ${line} --target-bootstrap-server ${target.bootstrapServers}`, code);
}

async function decoded(of: TestCluster, topic: string, more = ''): Promise<string> {
  const { stdout, stderr } = await run(of, `consume ${topic} --from-beginning --exit -f %k=%v;${more}`);
  assert.equal(stderr, '');
  return stdout.replaceAll('\n', '');
}

async function bytesOf(of: TestCluster, topic: string): Promise<Buffer[]> {
  return (await of.messages(topic)).map(({ value }) => Buffer.from(value ?? []));
}

const types = [
  { schemaType: 'AVRO', name: 'Part', part: recordOf('Part', 'int'), whole: recordOf('Whole', 'Part'), data: [14] },
  {
    schemaType: 'JSON',
    name: 'part.json',
    part: '{"type":"object"}',
    whole: '{"type":"object","properties":{"n":{"$ref":"part.json"}}}',
    data: Buffer.from('{"n":{"n":7}}'),
  },
  {
    schemaType: 'PROTOBUF',
    name: 'part.proto',
    part: 'syntax = "proto3"; message Part { int32 n = 1; }',
    whole: 'syntax = "proto3"; import "part.proto"; message Whole { Part n = 1; }',
    data: [0, 10, 2, 8, 7],
  },
];

for (const { schemaType, name, part, whole, data } of types) {
  test(`the ids of ${schemaType} keys and values are mapped, and their references are registered`, async () => {
    const subject = `part-${schemaType}`;
    await register(source, subject, { schemaType, schema: part });
    const references = [{ name, subject, version: 1 }];
    const value = await register(source, `${schemaType}-value`, { schemaType, schema: whole, references });
    const key = await register(source, `${schemaType}-key`, { schema: '"int"' });
    await source.createTopic(schemaType, { partitions: 1 });
    await source.produce(schemaType, [{ key: framed(key.id, [2]), value: framed(value.id, data) }]);
    await copy(`${schemaType} ${schemaType}-copy`);
    assert.equal(await decoded(target, `${schemaType}-copy`), '1={"n":{"n":7}};');
    await run(source, `topic copy ${schemaType} ${schemaType}-slice --match json.n.n==7`);
    assert.equal(await decoded(source, `${schemaType}-slice`), '1={"n":{"n":7}};');
  });
}

test("the target gets the subject's versions in their order, even if they are incompatible", async () => {
  await request(source, '/config/evolved-value', { compatibility: 'NONE' }, 'PUT');
  const first = await register(source, 'evolved-value', { schema: recordOf('R', 'int') });
  const second = await register(source, 'evolved-value', { schema: recordOf('R', 'boolean') });
  await source.createTopic('evolved', { partitions: 1 });
  await source.produce('evolved', [{ value: framed(second.id, [1]) }, { value: framed(first.id, [6]) }]);
  await copy('evolved evolved');
  assert.equal(await decoded(target, 'evolved'), await decoded(source, 'evolved'));
  assert.equal((await request(target, '/subjects/evolved-value/versions/latest')).schema, second.schema);
});

test('an id or a GUID in a header is mapped', async () => {
  await register(target, 'shifted', { schema: recordOf('Shifted', 'int') });
  const part = await register(source, 'shifted', { schema: recordOf('Shifted', 'long') });
  const references = [{ name: 'Shifted', subject: 'shifted', version: 1 }];
  const { id, guid } = await register(source, 'headed-value', { schema: recordOf('H', 'Shifted'), references });
  assert.notEqual(id, part.id);
  await source.createTopic('headed', { partitions: 1 });
  const names = [framed(id, []), Buffer.from(`01${guid.replaceAll('-', '')}`, 'hex')];
  const records = names.map((value) => ({ value: Uint8Array.of(4), headers: [{ key: '__value_schema_id', value }] }));
  await source.produce('headed', records);
  await copy('headed headed');
  assert.notEqual((await request(target, '/subjects/headed-value/versions/1')).guid, guid);
  assert.equal(await decoded(target, 'headed'), await decoded(source, 'headed'));
});

test('plain values that look like a schema id are not changed', async () => {
  const own = await register(source, 'mixed-value', { schema: recordOf('Own', 'int') });
  const foreign = await register(source, 'elsewhere-value', { schema: recordOf('Foreign', 'int') });
  const plain = [framed(own.id, [1, 2, 3]), framed(foreign.id, [2]), framed(9_999, [2]), framed(0, [0, 0, 1])];
  await source.createTopic('mixed', { partitions: 1 });
  await source.produce('mixed', [...plain.map((value) => ({ value })), { value: framed(own.id, [2]) }]);
  assert.equal((await copy('mixed mixed')).stderr.match(/is copied unchanged/g)?.length, 3);
  const { id } = await request(target, '/subjects/mixed-value/versions/1');
  assert.deepEqual(await bytesOf(target, 'mixed'), [...plain, framed(id, [2])]);
  await copy('mixed unmapped --schema-registry off');
  assert.deepEqual(await bytesOf(target, 'unmapped'), await bytesOf(source, 'mixed'));
});

test('a value that is too deeply nested to decode is still mapped', async () => {
  const data = Buffer.from('['.repeat(5_000) + ']'.repeat(5_000));
  const original = await register(source, 'deep-value', { schemaType: 'JSON', schema: '{"type":"array"}' });
  await source.createTopic('deep', { partitions: 1 });
  await source.produce('deep', [{ value: framed(original.id, data) }]);
  await copy('deep deep');
  const { id } = await request(target, '/subjects/deep-value/versions/1');
  assert.deepEqual(await bytesOf(target, 'deep'), [framed(id, data)]);
});

test('subjects that are named after records need --any-schema, and keep their names', async () => {
  const { id } = await register(source, 'Click', { schema: recordOf('Click', 'int') });
  await source.createTopic('clicks', { partitions: 1 });
  await source.produce('clicks', [{ value: framed(id, [2]) }]);
  assert.match((await copy('clicks clicks', 1)).stderr, /FOREIGN_SCHEMA.*\n.*--any-schema/);
  assert.doesNotMatch((await run(target, 'topic list')).stdout, /clicks/);
  await copy('clicks clicks --any-schema');
  assert.deepEqual(await bytesOf(target, 'clicks'), [framed((await request(target, '/subjects/Click/versions/1')).id, [2])]);
});

test("the login for the source's registry is not sent to the target's, whose failure leaves no topic behind", async (t) => {
  const logins: (string | undefined)[] = [];
  const registry = createServer((request, response) => {
    logins.push(request.headers.authorization);
    response.writeHead(503).end();
  }).listen(0, '127.0.0.1');
  t.after(() => registry.close());
  await once(registry, 'listening');
  const { id } = await register(source, 'private-value', { schema: '"int"' });
  await source.createTopic('private', { partitions: 1 });
  await source.produce('private', [{ value: framed(id, [2]) }]);
  const url = `http://127.0.0.1:${(registry.address() as AddressInfo).port}`;
  await run(source, `topic copy private public -X basic.auth.user.info=anna:secret --target-schema-registry ${url}`, 1);
  assert.deepEqual(logins, [undefined]);
  assert.doesNotMatch((await run(source, 'topic list')).stdout, /public/);
});

const withEmail = (name: string): string =>
  JSON.stringify({
    type: 'record',
    name,
    fields: [
      { name: 'n', type: 'int' },
      { name: 'email', type: 'string', default: '' },
    ],
  });

test('a schema that the source has soft-deleted decodes its records, and does not become the latest version', async () => {
  const older = await register(source, 'retired-value', { schema: recordOf('R', 'int') });
  const newer = await register(source, 'retired-value', { schema: withEmail('R') });
  await source.createTopic('retired', { partitions: 1 });
  await source.produce('retired', [{ value: framed(older.id, [2]) }, { value: framed(newer.id, [4, 0]) }]);
  await request(source, '/subjects/retired-value/versions/1', {}, 'DELETE');
  await copy('retired retired');
  assert.equal(await decoded(target, 'retired'), await decoded(source, 'retired'));
  assert.match((await request(target, '/subjects/retired-value/versions/latest')).schema, /email/);
});

test("a reference to an old version leaves the latest version of the target's subject alone", async () => {
  await register(source, 'customers-value', { schema: recordOf('Customer', 'int') });
  for (const of of [source, target]) await register(of, 'customers-value', { schema: withEmail('Customer') });
  const references = [{ name: 'Customer', subject: 'customers-value', version: 1 }];
  const { id } = await register(source, 'sales-value', { schema: recordOf('Sale', 'Customer'), references });
  await source.createTopic('sales', { partitions: 1 });
  await source.produce('sales', [{ value: framed(id, [2]) }]);
  await copy('sales sales');
  assert.equal(await decoded(target, 'sales'), await decoded(source, 'sales'));
  assert.deepEqual(await request(target, '/subjects/customers-value/versions'), [1]);
});

test('keys with a new schema id are not copied into several partitions of a compacted topic', async () => {
  const { id } = await register(source, 'accounts-key', { schema: recordOf('AccountKey', 'int') });
  await source.createTopic('accounts', { partitions: 2, configs: { 'cleanup.policy': 'compact' } });
  await source.produce('accounts', [{ key: framed(id, [2]), value: 'open' }]);
  assert.match((await copy('accounts accounts', 1)).stderr, /KEYS_MISPLACED.*\n.*cleanup\.policy=delete/);
  assert.doesNotMatch((await run(target, 'topic list')).stdout, /accounts/);
  assert.match(
    (await copy('accounts accounts --config cleanup.policy=delete')).stderr,
    /warning: the keys' schema has another id/,
  );
  await run(source, 'topic copy accounts accounts-here');
});
