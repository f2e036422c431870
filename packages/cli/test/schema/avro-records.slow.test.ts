/** Tests Avro's plain JSON in `produce`, `consume` and `--match`, and which schemas `consume` decodes with. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { freePorts, startCluster, type TestCluster } from '@jackdaw/testing';
import type { Finished } from '../jackdaw-process.ts';
import { jackdaw } from '../warm-jackdaw.ts';

const fields = [
  { name: 'fare', type: { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 } },
  { name: 'at', type: { type: 'long', logicalType: 'timestamp-micros' } },
  { name: 'email', type: ['null', 'string'], default: null },
];
const ride = JSON.stringify({ type: 'record', name: 'Ride', fields });
const line = '{"fare":12.50,"at":"2020-01-01T12:00:00.000001Z","email":"a@example.com"}';
const encodedLine = '{"fare":"\\u0004â","at":1577880000000001,"email":{"string":"a@example.com"}}';
let cluster: TestCluster;
/** The stored bytes of `line`. */
let value: Uint8Array;

before(async () => {
  const port = (await freePorts(1))[0] as number;
  cluster = await startCluster({ brokers: 1, topics: { rides: { partitions: 1 } }, config: { 'schema.registry.port': port } });
  await succeed(['produce', 'rides', '-K', '|', '--key-schema', 'string', '--value-schema', ride], `"c3"|${line}\n`);
  value = (await cluster.messages('rides', { count: 1 }))[0]?.value ?? assert.fail();
});
after(() => cluster.stop());

function run(args: readonly string[], input = ''): Promise<Finished> {
  return jackdaw([...args, '-b', cluster.bootstrapServers], { input });
}

async function succeed(args: readonly string[], input = ''): Promise<void> {
  const { code, stderr } = await run(args, input);
  assert.equal(code, 0, stderr);
}

function consume(topic: string, ...more: readonly string[]): Promise<Finished> {
  return run(['consume', topic, '--from-beginning', '--exit', ...more]);
}

async function consumed(topic: string, ...more: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await consume(topic, ...more);
  assert.deepEqual([code, stderr], [0, '']);
  return stdout.trimEnd();
}

test('records are printed and matched as plain JSON', async () => {
  const match = 'key == "c3" && json.fare > 12 && json.email == "a@example.com" && json.at < time("2020-01-01T12:00:00.000002Z")';
  assert.equal(await consumed('rides', '--match', match), line);
  assert.equal(await consumed('rides', '--match', 'json.at <= time("2020-01-01T12:00Z")'), '');
});

test('--avro-json-encoding selects Avro’s JSON encoding, whose decimals are otherwise rejected', async () => {
  assert.equal(await consumed('rides', '--avro-json-encoding'), encodedLine);
  await cluster.createTopic('encoded', { partitions: 1 });
  const produce = ['produce', 'encoded', '--value-schema', ride];
  assert.match((await run(produce, encodedLine)).stderr, /fare: expected a number with at most 7 digits/);
  await succeed([...produce, '--avro-json-encoding'], `${encodedLine}\n{"fare":"12.50","at":0,"email":null}`);
  const { stdout, stderr } = await consume('encoded');
  assert.equal(stdout, `${line}\n{"fare":"12.50","at":"1970-01-01T00:00:00.000000Z","email":null}\n`);
  assert.match(stderr, /violates its logical type.*fare: the stored bytes "12.50" is not a number/);
});

test('a schema of another subject is used only on request', async () => {
  await cluster.createTopic('copy');
  await cluster.produce('copy', [{ value }]);
  const copy = await consume('copy');
  assert.deepEqual([copy.code, copy.stdout[0]], [0, '\0']);
  assert.match(copy.stderr, /not registered under the subject copy-value; if it is the right schema, pass --any-schema/);
  assert.equal(await consumed('copy', '--any-schema'), line);
  await succeed(['produce', 'copy', '--value-schema', 'long'], '1');
  assert.equal((await consume('copy')).code, 1, 'a topic that has schemas should have no other records');
  await succeed(['topic', 'config', 'set', 'copy', 'jackdaw.schema.origin=rides']);
  assert.deepEqual((await consumed('copy')).split('\n').sort(), ['1', line]);
});

test('retry topics and their dead letters use the subjects of their origin', async () => {
  await succeed(['topic', 'create', 'dead']);
  await succeed(['topic', 'create', 'later', '--config', 'jackdaw.retry.to=rides', '--config', 'jackdaw.retry.delays=1h']);
  await cluster.produce('later', [{ value }]);
  assert.equal(await consumed('later'), line);
  await cluster.produce('dead', [{ value, headers: [{ key: '__dlq.errors.topic', value: 'later' }] }]);
  assert.equal(await consumed('dead'), line);
});

test('a record whose schema has been deleted is reported', async () => {
  await cluster.createTopic('gone');
  await succeed(['produce', 'gone', '--value-schema', 'double'], '1.5');
  await succeed(['schema', 'delete', 'gone-value', '--yes']);
  assert.equal(await consumed('gone'), '1.5');
  await succeed(['schema', 'delete', 'gone-value', '--permanent', '--yes']);
  assert.match((await consume('gone')).stderr, /without decoding them: the registry has no schema \d+/);
});
