/**
 * Adds the missing messages to packages/protocol/test/testdata/golden-messages.json. Each is encoded by Kafka's own classes in
 * its oldest, first flexible and newest version.
 *
 *   node dist/test/peer/golden/main.js        after adding a message schema; needs JDK 25 and Maven
 *
 * Before a line is added, the values that Kafka prints are compared with those that Jackdaw decodes.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import * as protocol from '@jackdaw/protocol';
import { root } from '../../tidy/source-tree.ts';
import { installJava, kafkaLibraries } from '../java.ts';

interface Written {
  readonly name: string;
  readonly version: number;
  readonly hex: string;
  readonly json: unknown;
}

/** API keys from this value upward are Jackdaw-specific, so Kafka cannot encode them. */
const firstCustomKey = 20_000;
const path = `${root}packages/protocol/test/testdata/golden-messages.json`;
const source = `${root}test/peer/golden/GoldenMessages.java`;
const known = JSON.parse(readFileSync(path, 'utf8')) as { name: string; version: number }[];
const names = new Set(known.map(({ name }) => name));
const schemas = new Map(
  Object.values(protocol as Record<string, unknown>)
    .filter(isSchema)
    .map((schema) => [schema.name, schema]),
);
const missing = [...schemas.values()].filter(({ name, key }) => !names.has(name) && (key ?? 0) < firstCustomKey);

if (missing.length === 0) console.log('nothing is missing');
else add(missing.flatMap(versionsToEncode));

function isSchema(value: unknown): value is protocol.MessageSchema {
  return typeof value === 'object' && value !== null && 'flexibleFrom' in value && 'versions' in value && 'shape' in value;
}

function versionsToEncode({ name, versions: [first, last], flexibleFrom }: protocol.MessageSchema): string[] {
  const selectedVersions = new Set([first, Math.max(first, flexibleFrom ?? first), last]);
  return [...selectedVersions].map((version) => `${name}:${version}`);
}

function add(selectedVersions: readonly string[]): void {
  installJava();
  const { status, stdout, stderr } = spawnSync('java', ['-cp', kafkaLibraries(), source, ...selectedVersions], {
    encoding: 'utf8',
  });
  assert.equal(status, 0, stderr);
  const lines = stdout
    .trim()
    .split('\n')
    .map((line) => goldenLine(JSON.parse(line) as Written));
  const rest = readFileSync(path, 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line) => line.replace(/,$/, ''));
  const nameOf = (line: string): string => /"name":"(\w+)"/.exec(line)?.[1] ?? '';
  const all = [...rest, ...lines].toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : nameOf(a) > nameOf(b) ? 1 : 0));
  writeFileSync(path, `[\n${all.join(',\n')}\n]\n`);
  console.log(`added: ${selectedVersions.join(' ')}`);
}

function goldenLine({ name, version, hex, json }: Written): string {
  const schema = schemas.get(name);
  assert.ok(schema !== undefined, name);
  const body = printable(protocol.decodeWhole(schema, version, new protocol.Reader(new Uint8Array(Buffer.from(hex, 'hex')))));
  expectSame(json, body, `${name} v${version}`);
  return JSON.stringify({ name, version, hex, body });
}

/** Converts a body to JSON-compatible values, with bytes as base64 strings. */
function printable(body: unknown): unknown {
  const text = JSON.stringify(body, (_, value: unknown) =>
    value instanceof Uint8Array ? `base64:${Buffer.from(value).toString('base64')}` : value,
  );
  return JSON.parse(text);
}

/** Compares the fields that Kafka printed. It omits those that have default values. */
function expectSame(kafka: unknown, ours: unknown, where: string): void {
  if (typeof kafka !== 'object' || kafka === null) {
    const isBytes = typeof ours === 'string' && ours.startsWith('base64:');
    assert.deepEqual(isBytes ? ours.slice('base64:'.length) : ours, kafka, where);
    return;
  }
  for (const [key, value] of Object.entries(kafka)) expectSame(value, (ours as Record<string, unknown>)[key], `${where}.${key}`);
}
