/**
 * Tests that every key marked as honoured is read somewhere, and that no key marked as ignored is. It searches the source text,
 * excluding comments and the key tables.
 */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { limitTable, type Limit } from '@jackdaw/base';
import { acceptedRisksKey } from '@jackdaw/client';
import { brokerConfigKeys, topicConfigKeys, type ConfigKey } from '@jackdaw/metadata';
import { promotedFromKey, queueRevisionKey, queueRoleKey, sourceProtectedKey } from '@jackdaw/protocol';

/** Relative to packages/broker/dist/test/runtime/config. */
const packages = new URL('../../../../../', import.meta.url);

/** Key tables and files that only validate or document values. A key that appears only in these has no effect. */
const notReaders = [
  /^metadata\/src\/config\/(broker-key|topic-keys|group-keys|mirror-keys|key-table|describe-configs|validate|guard-keys)/,
  /^broker\/src\/runtime\/config\/(cross-checks|docs|environment)/,
];

const sources = new Map(
  ['broker', 'metadata'].flatMap((name) =>
    readdirSync(new URL(`${name}/src/`, packages), { recursive: true, encoding: 'utf8' })
      .map((path) => `${name}/src/${path.replaceAll('\\', '/')}`)
      .filter((path) => path.endsWith('.ts') && !notReaders.some((pattern) => pattern.test(path)))
      .map((path): [string, string] => [path, withoutComments(readFileSync(new URL(path, packages), 'utf8'))]),
  ),
);

/** Keys that are only validated at startup, because silently ignoring them would be a security risk. */
const validatedAtStartup = new Set(['authorizer.class.name']);

function withoutComments(text: string): string {
  return text.replaceAll(/\/\*[\s\S]*?\*\//g, '').replaceAll(/^\s*\/\/.*$/gm, '');
}

/** Keys that clients need too, so that the source names them by a constant of another package. */
const constants = new Map([
  [acceptedRisksKey, 'acceptedRisksKey'],
  [promotedFromKey, 'promotedFromKey'],
  [queueRevisionKey, 'queueRevisionKey'],
  [queueRoleKey, 'queueRoleKey'],
  [sourceProtectedKey, 'sourceProtectedKey'],
]);

function readersOf(name: string): string[] {
  return [...sources].filter(([, text]) => text.includes(constants.get(name) ?? `'${name}'`)).map(([path]) => path);
}

/** Returns the topic configs whose default comes from the given broker key. */
function topicKeysBehind(name: string): ConfigKey[] {
  return [...topicConfigKeys.values()].filter(({ synonyms }) => synonyms.some((synonym) => synonym.name === name));
}

/** A key such as `group.consumer.session.timeout.ms`, or its min or max, counts as read if the corresponding group config is. */
function isReadForGroups(name: string): boolean {
  const [, kind, setting] = /^group\.(consumer|share|streams)\.(?:min\.|max\.)?(.+)$/.exec(name) ?? [];
  return kind !== undefined && readersOf(`${kind}.${setting}`).length > 0;
}

/** The keys of pools and ceilings are read by `Limits`. test/docs/limits.test.ts checks that every row of its table is used. */
function isLimitKey(name: string): boolean {
  return Object.values<Limit>(limitTable).some((row) => (row.kind === 'pool' || row.kind === 'ceiling') && row.key === name);
}

/** A deployment reports a problem in a `.warning` key, which takes effect when `cluster health` prints it. */
function isPrintedByHealth(name: string): boolean {
  const command = readFileSync(new URL('cli/src/commands/cluster/health.ts', packages), 'utf8');
  return name.endsWith('.warning') && withoutComments(command).includes(`'${name}'`);
}

function isRead(key: ConfigKey): boolean {
  if (isReadForGroups(key.name) || isLimitKey(key.name) || isPrintedByHealth(key.name)) return true;
  return readersOf(key.name).length > 0 || topicKeysBehind(key.name).some((topicKey) => topicKey.status === 'honoured');
}

/** Maps each topic config to the TopicConfig fields that hold it. */
function fieldsOfTopicConfig(): Map<string, string[]> {
  const text = sources.get('metadata/src/config/topic-config.ts') ?? '';
  const fields = new Map<string, string[]>();
  for (const [, field = '', name = ''] of text.matchAll(
    /^ {4}(\w+): (?:Math\.min\(|String\()?(?:number|value|list)\('([a-z.]+)'\)/gm,
  )) {
    fields.set(name, [...(fields.get(name) ?? []), field]);
  }
  return fields;
}

test('every broker key that is honoured is read by the broker or its controller', () => {
  const unread = [...brokerConfigKeys.values()].filter((key) => key.status === 'honoured' && !isRead(key));
  assert.deepEqual(
    unread.map(({ name }) => name),
    [],
    'wire them, or move them to broker-keys-accepted.ts',
  );
});

test('no broker key that is accepted but ignored is read', () => {
  const ignored = [...brokerConfigKeys.values()].filter(
    ({ status, name }) => status === 'accepted' && !validatedAtStartup.has(name),
  );
  const read = ignored.filter(({ name }) => !topicConfigKeys.has(name) && readersOf(name).length > 0);
  assert.deepEqual(
    read.map(({ name }) => `${name}: ${readersOf(name).join(', ')}`),
    [],
  );
});

test('a broker key has the same status as the topic config that it is the default for', () => {
  for (const key of brokerConfigKeys.values()) {
    for (const topicKey of topicKeysBehind(key.name)) assert.equal(key.status, topicKey.status, `${key.name}, ${topicKey.name}`);
  }
});

test('every honoured topic config is used outside the key table', () => {
  const fields = fieldsOfTopicConfig();
  assert.ok(fields.size > 15, 'the pattern no longer finds the fields of TopicConfig');
  const others = [...sources].filter(([path]) => path !== 'metadata/src/config/topic-config.ts').map(([, text]) => text);
  const isUsed = (field: string): boolean => others.some((text) => new RegExp(`\\b${field}\\b`).test(text));
  for (const { name, status } of topicConfigKeys.values()) {
    if (name === 'cleanup.policy') continue;
    const uses = [...(fields.get(name) ?? []).filter(isUsed), ...readersOf(name)].filter(
      (use) => !use.endsWith('topic-config.ts'),
    );
    assert.equal(uses.length > 0, status === 'honoured', `${name} is ${status}; used: ${uses.join(', ') || 'nowhere'}`);
  }
});
