/**
 * Tests the `jackdaw schema` commands, with the cluster's own registry and with an explicit registry URL.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { freePorts, startCluster, type TestCluster } from '@jackdaw/testing';
import type { Finished } from './jackdaw-process.ts';
import { jackdaw } from './warm-jackdaw.ts';

let cluster: TestCluster;
let port: number;
const directory = mkdtempSync(join(tmpdir(), 'jackdaw-schemas-'));

function avro(...fields: readonly object[]): string {
  return JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'string' }, ...fields] });
}

before(async () => {
  port = (await freePorts(1))[0] as number;
  cluster = await startCluster({ brokers: 1, config: { 'schema.registry.port': port } });
  for (const [name, text] of [
    ['order.avsc', avro()],
    ['new.avsc', avro({ name: 'note', type: 'string', default: '' })],
    ['broken.avsc', avro({ name: 'must', type: 'string' })],
    ['order.proto', 'syntax = "proto3";\nmessage Order {\n  string id = 1;\n}\n'],
  ] as const) {
    writeFileSync(join(directory, name), text);
  }
});

after(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true, force: true });
});

function run(command: string, input?: string | Buffer): Promise<Finished> {
  const args = [...command.replaceAll('DIR', directory).split(' '), '-b', cluster.bootstrapServers];
  return jackdaw(args, input === undefined ? {} : { input });
}

async function expectOutputs(steps: readonly (readonly [words: string, code: number, output: RegExp])[]): Promise<void> {
  for (const [command, code, output] of steps) {
    const { stdout, stderr, code: given } = await run(command);
    assert.match(stdout + stderr, output, command);
    assert.equal(given, code, command);
  }
}

test('schemas can be registered, listed, checked and deleted', async () => {
  await expectOutputs([
    ['schema list', 0, /^no schemas; .*schema register SUBJECT FILE/],
    ['schema register orders-value DIR/order.avsc', 0, /^SUBJECT +VERSION +ID +TYPE\norders-value +1 +1 +avro\n/],
    ['schema register orders-value DIR/order.avsc', 0, /\norders-value +1 +1 +avro\n/],
    ['schema check orders-value DIR/broken.avsc', 1, /^not compatible\n(.*\n)*.*must/],
    ['schema register orders-value DIR/broken.avsc', 1, /^error: INCOMPATIBLE_SCHEMA: .*must/],
    ['schema check orders-value DIR/new.avsc', 0, /^compatible\n$/],
    ['schema check other-value DIR/new.avsc', 0, /^compatible\nwarning: subject other-value has no versions/],
    ['schema register orders-value DIR/new.avsc', 0, /\norders-value +2 +2 +avro\n/],
    ['schema register boxes-value DIR/order.proto', 0, /\nboxes-value +1 +3 +protobuf\n/],
    ['schema list -o name', 0, /^boxes-value:1\norders-value:2\n$/],
    ['schema list orders- -o name', 0, /^orders-value:2\n$/],
    ['schema versions orders-value -o name', 0, /^orders-value:1\norders-value:2\n$/],
    ['schema get boxes-value', 0, /^syntax = "proto3";\nmessage Order \{\n {2}string id = 1;\n\}\n$/],
    ['schema get --id 1 -o kafka', 0, /^\{"type":"record","name":"Order","fields":\[\{"name":"id","type":"string"\}\]\}\n$/],
    ['schema compat orders-value', 0, /^orders-value: +backward\n$/],
    ['schema compat orders-value full', 0, /^orders-value: +full\n$/],
    ['schema compat orders-value ful', 2, /is not a compatibility level\nhint: did you mean full\?/],
    ['schema compat orders-value --unset', 0, /backward/],
    ['schema compat full-transitive', 0, /^all subjects: +full_transitive\n$/],
    ['schema delete orders-value 1', 2, /requires confirmation/],
    ['schema delete orders-value 1 -y', 0, /\norders-value +1 +deleted\n/],
    ['schema delete orders-value --permanent', 2, /permanently deleted.*\nhint: add --yes/],
    ['schema delete orders-value -y', 0, /\norders-value +2 +deleted\n/],
    ['schema delete orders-value --permanent --yes', 0, /\norders-value +1 +gone\norders-value +2 +gone\n/],
    ['schema get orders-value', 1, /^error: SUBJECT_NOT_FOUND: .*\nhint: see `.*schema list/],
    ['schema get', 2, /no schema specified/],
  ]);
});

test('schema commands support JSON output and reading a schema from standard input', async () => {
  const { stdout } = await run('schema register notes-value - --type json -o json', '{"type":"string"}');
  const [registered] = JSON.parse(stdout) as { readonly subject: string; readonly schemaType: string }[];
  assert.deepEqual([registered?.subject, registered?.schemaType], ['notes-value', 'JSON']);
  assert.equal(
    (JSON.parse((await run('schema get notes-value -o json')).stdout) as { schema: string }).schema,
    '{"type":"string"}',
  );
});

test('schema get changes only whitespace', async () => {
  const schema = '{"maximum":9223372036854775807,"minimum":0.0,"properties":{"b":{"pattern":"[ ]"},"404":{}}}';
  await run('schema register exact-value - --type json', schema);
  const lines = [
    '{',
    '  "maximum": 9223372036854775807,',
    '  "minimum": 0.0,',
    '  "properties": {',
    '    "b": {',
    '      "pattern": "[ ]"',
    '    },',
    '    "404": {}',
    '  }',
    '}',
  ];
  assert.equal((await run('schema get exact-value')).stdout, `${lines.join('\n')}\n`);
});

test('a schema on standard input is decoded like a file', async () => {
  const schema = '{"const":"café"}';
  for (const input of [Buffer.from(`\ufeff${schema}`), Buffer.from(`\ufeff${schema}`, 'utf16le')]) {
    assert.equal((await run('schema register accents-value - --type json', input)).code, 0);
    assert.equal((await run('schema get accents-value -o kafka')).stdout, `${schema}\n`);
  }
});

test('--schema-registry selects the registry, and an unreachable one gives exit code 3', async () => {
  const named = await jackdaw(['schema', 'list', '-o', 'name', '--schema-registry', `127.0.0.1:${port}`, '-b', '127.0.0.1:1']);
  assert.match(named.stdout, /notes-value/);
  const { stderr, code } = await run(`schema list --schema-registry http://127.0.0.1:${(await freePorts(1))[0] as number}`);
  assert.match(stderr, /^error: CANNOT_CONNECT: the schema registry at .* cannot be reached/);
  assert.equal(code, 3);
});
