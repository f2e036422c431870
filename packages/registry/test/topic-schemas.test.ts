/** Tests that validation and readers agree on a topic's schemas, across contexts, aliases and the topic's own context. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoredSchema } from '@jackdaw/schemas';
import type { MemoryBrokers } from './memory-brokers.ts';
import { post, register, startRegistry, type Version } from './real-formats.ts';

const [int, long, string] = [{ schema: '"int"' }, { schema: '"long"' }, { schema: '"string"' }] as const;
const order = {
  schema: '{"type":"array","items":"Money"}',
  references: [{ name: 'Money', subject: 'money', version: 1 }],
};
const money = (size: number): object => ({ schema: JSON.stringify({ type: 'fixed', name: 'Money', size }) });
const record = (name: string, more = {}): object => ({ schema: JSON.stringify({ type: 'record', name, fields: [], ...more }) });

function statusOf(brokers: MemoryBrokers, id: number | string, recordPrefix: string | null = null): Promise<string> {
  return brokers.registry(0).statusOf(id, { subject: 't-value', recordPrefix }, brokers.advance(0));
}

/** Returns the schema that the gateway and the console find for a record of topic `t`, after checking that the CLI agrees. */
async function readAs(brokers: MemoryBrokers, id: number | string): Promise<string | undefined> {
  const query = 'subject=t-value&withReferences=true&useTopicContext=true';
  const response = await brokers.get(`/schemas/${typeof id === 'string' ? 'guids' : 'ids'}/${id}?${query}`);
  const schema = await brokers.registry(0).schemaOf(id, brokers.caller, 't-value');
  assert.equal((response as { resolved?: StoredSchema }).resolved?.text, schema?.text);
  return schema?.text;
}

async function guidOf(brokers: MemoryBrokers, subject: string, body: object): Promise<string> {
  return ((await register(brokers, subject, body)) as Version & { guid: string }).guid;
}

for (const [how, subject, alias] of [
  ['the topic’s subject', ':.sales:t-value', null],
  ['the target of its alias', ':.sales:shared', 't-value'],
  ['the target of an alias in that context', ':.sales:shared', ':.sales:t-value'],
] as const) {
  test(`a schema in a context is valid under ${how}`, async (context) => {
    const brokers = await startRegistry(context);
    await register(brokers, 'other', int);
    const guid = await guidOf(brokers, subject, string);
    const unrelated = await guidOf(brokers, ':.sales:other', long);
    if (alias !== null) await brokers.send('PUT', `/config/${alias}`, { alias: subject });
    for (const id of [1, guid])
      assert.deepEqual([await statusOf(brokers, id), await readAs(brokers, id)], ['registered', '"string"']);
    for (const id of [2, unrelated]) assert.equal(await statusOf(brokers, id), 'unregistered');
    assert.equal((await brokers.registry(0).versionOf('t-value', 'latest', brokers.caller))?.text, '"string"');
  });
}

test('an id that two contexts have for the topic is ambiguous until the topic names one', async (context) => {
  const brokers = await startRegistry(context);
  await register(brokers, ':.a:t-value', int);
  await register(brokers, ':.b:t-value', string);
  assert.equal(await statusOf(brokers, 1), 'ambiguous');
  brokers.topicContexts.set('t', '.b');
  assert.deepEqual([await statusOf(brokers, 1), await readAs(brokers, 1)], ['registered', '"string"']);
});

test('equal texts in two contexts are ambiguous only if their references differ', async (context) => {
  const brokers = await startRegistry(context);
  for (const [name, size, expected] of [
    ['a', 4, 'registered'],
    ['b', 4, 'registered'],
    ['c', 8, 'ambiguous'],
  ] as const) {
    await register(brokers, `:.${name}:money`, money(size));
    const { id } = await register(brokers, `:.${name}:t-value`, order);
    assert.equal(await statusOf(brokers, id), expected);
  }
  assert.equal(await brokers.get('/schemas/ids/2?subject=t-value'), 42205);
});

test('the topic’s context replaces the default one, except for serializers', async (context) => {
  const brokers = await startRegistry(context);
  const registry = brokers.registry(0);
  await register(brokers, 't-value', int);
  const outside = await guidOf(brokers, 't-value', long);
  const inside = await guidOf(brokers, ':.sales:string', string);
  brokers.topicContexts.set('t', '.sales');
  const byRecord = '';
  for (const id of [1, inside]) {
    assert.deepEqual([await statusOf(brokers, id), await statusOf(brokers, id, byRecord)], ['unregistered', 'registered']);
    assert.equal(await readAs(brokers, id), '"string"');
  }
  for (const id of [2, outside]) assert.equal(await statusOf(brokers, id, byRecord), 'unregistered');
  assert.equal(await readAs(brokers, 2), undefined);

  assert.equal(await registry.versionOf('t-value', 'latest', brokers.caller), null);
  assert.equal(await registry.idFor('t-value', { type: 'AVRO', text: '"bytes"', references: [] }, brokers.caller), 2);
  assert.equal((await registry.versionOf('t-value', 'latest', brokers.caller))?.subject, ':.sales:t-value');
  assert.equal(((await brokers.get('/schemas/ids/1?subject=t-value')) as Version).schema, '"int"');
});

test('contexts are searched by name, not in the order of their creation', async (context) => {
  const brokers = await startRegistry(context);
  for (const name of ['c', 'a', 'b']) await register(brokers, `:.${name}:t-value`, int);
  assert.equal(((await brokers.get('/subjects/t-value/versions/latest')) as Version).subject, ':.a:t-value');
  assert.equal((await post(brokers, '/subjects/t-value', int)).subject, ':.a:t-value');
});

test('fetchMaxId reports the context in which the schema was found', async (context) => {
  const brokers = await startRegistry(context);
  for (const body of [int, long]) await register(brokers, ':.sales:t-value', body);
  assert.equal(((await brokers.get('/schemas/ids/1?subject=t-value&fetchMaxId=true')) as { maxId: number }).maxId, 2);
});

test('a context that lacks a schema’s references does not hide the one that has them', async (context) => {
  const brokers = await startRegistry(context);
  await register(brokers, ':.a:t-value', int);
  assert.equal(await brokers.send('POST', '/subjects/t-value', order), 42201);
  await register(brokers, ':.b:money', money(4));
  await register(brokers, ':.b:t-value', order);
  assert.equal((await post(brokers, '/subjects/t-value', order)).subject, ':.b:t-value');
});

test('the record name strategies require the subject that the schema’s own name gives', async (context) => {
  const brokers = await startRegistry(context);
  const proto = (name: string, more = ''): object => ({
    schemaType: 'PROTOBUF',
    schema: `syntax = "proto3"; package q; message First {} message ${name} { message Inner {} ${more} }`,
  });
  const manyFields = Array.from({ length: 400 }, (_, i) => `int32 field${i} = ${i + 1};`).join(' ');
  const cases = [
    ['t-shop.Order', record('Order', { namespace: 'shop' }), 't-'],
    ['shop.Refund', record('Refund', { namespace: 'shop' }), ''],
    ['t-Note', { schemaType: 'JSON', schema: '{"title":"Note"}' }, 't-'],
    ['t-q.Outer.Inner', proto('Outer'), 't-'],
    ['q.Large', proto('Large', manyFields), ''],
    ['t-eu-value', record('Eu'), null],
    ['t-audit-Audit', record('Audit'), null],
    ['t-key', record('Key'), null],
    ['t-q.Missing', proto('Other'), null],
    ['t-Untitled', { schemaType: 'JSON', schema: 'true' }, null],
  ] as const;
  for (const [subject, body, validPrefix] of cases) {
    const { id } = await register(brokers, subject, body);
    for (const prefix of ['t-', ''])
      assert.equal(await statusOf(brokers, id, prefix), prefix === validPrefix ? 'registered' : 'unregistered', subject);
  }
});

for (const subject of ['t-value', 'other']) {
  test(`a GUID whose references differ between contexts is ambiguous under ${subject}`, async (context) => {
    const brokers = await startRegistry(context);
    await register(brokers, ':.a:money', money(4));
    await register(brokers, ':.b:money', money(8));
    const guid = await guidOf(brokers, `:.a:${subject}`, order);
    assert.equal(await readAs(brokers, guid), order.schema);
    await register(brokers, `:.b:${subject}`, order);
    assert.equal(await statusOf(brokers, guid), 'ambiguous');
    await assert.rejects(readAs(brokers, guid), /ambiguous/);
    brokers.topicContexts.set('t', '.b');
    assert.match((await brokers.registry(0).schemaOf(guid, brokers.caller, 't-value'))?.references[0]?.text ?? '', /8/);
  });
}

test('an alias never changes the schema of a subject’s existing records', async (context) => {
  const brokers = await startRegistry(context);
  await register(brokers, 'unrelated', int);
  await register(brokers, ':.c:t-value', string);
  await register(brokers, ':.c:renamed', long);
  await brokers.send('PUT', '/config/:.c:t-value', { alias: 'renamed' });
  assert.deepEqual([await readAs(brokers, 1), await readAs(brokers, 2)], ['"string"', '"long"']);
  assert.equal(await brokers.send('PUT', '/config/:.c:t-value', { alias: ':.:unrelated' }), 42205);
});

test('a schema of another type with the same text does not take over a GUID', async (context) => {
  const brokers = await startRegistry(context);
  const schema = '{"type":"string","title":"Item"}';
  const typeUnder = async (subject: string) => (await brokers.registry(0).schemaOf(guid, brokers.caller, subject))?.type;
  const guid = await guidOf(brokers, 't-value', { schema });
  assert.equal(await guidOf(brokers, 'other-value', { schema, schemaType: 'JSON' }), guid);
  assert.deepEqual([await typeUnder('t-value'), await typeUnder('other-value'), await typeUnder('')], ['AVRO', 'JSON', 'AVRO']);
  assert.equal(await statusOf(brokers, guid), 'registered');
  await assert.rejects(typeUnder('third-value'), /ambiguous/);
  for (const query of ['', '?permanent=true']) await brokers.send('DELETE', `/subjects/other-value${query}`);
  assert.equal(await typeUnder('third-value'), 'AVRO');
});
