/** Tests the schema registry in the console API: records decoded as JSON, subjects and versions, and compatibility checks. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Message, MessagePage, Page, SchemaCheck, Session, SubjectDetail, SubjectRow } from '@jackdaw/console';
import { dataCodecOf } from '@jackdaw/schemas';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

const order = (...fields: readonly object[]) => JSON.stringify({ type: 'record', name: 'Order', fields });
const id = { name: 'id', type: 'long' };
let cluster: TestCluster;
let api: ApiClient;

before(async () => {
  const config = { 'admin.port': 0, 'schema.registry.port': 0 };
  cluster = await startCluster({ brokers: 1, topics: { orders: { partitions: 1 } }, config });
  api = ApiClient.of(cluster);
});
after(() => cluster.stop());

test('a new version is checked, and registered when it is compatible', async () => {
  assert.equal((await api.get<Session>('/session')).hasSchemas, true);
  assert.deepEqual(await api.send('POST', '/subjects/orders-value/versions', { text: order(id) }), {
    id: 1,
    version: 1,
    isNew: true,
  });
  const check = (text: string) => api.send<SchemaCheck>('POST', '/subjects/orders-value/check', { text });
  const incompatible = await check(order(id, { name: 'note', type: 'string' }));
  assert.equal(incompatible.isCompatible, false);
  assert.match(incompatible.problems.join(), /note/);
  assert.doesNotMatch(incompatible.problems.join(), /oldSchema|validateFields/);
  const body = { text: order(id, { name: 'note', type: 'string' }) };
  const { text: rejection } = await api.request('/api/v1/subjects/orders-value/versions', { method: 'POST', body });
  assert.match(rejection, /SCHEMA_REGISTRY_409.*note.*compared with version 1\."/);
  const next = order(id, { name: 'note', type: 'string', default: '' });
  assert.deepEqual(await check(next), { isCompatible: true, problems: [] });
  await api.send('POST', '/subjects/orders-value/versions', { text: next });
  const again = await api.send('POST', '/subjects/orders-value/versions', { text: order(id) });
  assert.deepEqual(again, { id: 1, version: 1, isNew: false });
  assert.deepEqual(await api.get<Page<SubjectRow>>('/subjects?search=ORDERS'), {
    total: 1,
    items: [{ name: 'orders-value', version: 2, id: 2, type: 'AVRO' }],
  });
  const { compatibility, versions } = await api.get<SubjectDetail>('/subjects/orders-value');
  assert.deepEqual([compatibility, versions.map(({ version }) => version)], ['BACKWARD', [2, 1]]);
  assert.equal(await api.errorOf('GET', '/subjects/none'), '404 SCHEMA_REGISTRY_40401');
  assert.match(await api.errorOf('POST', '/subjects/orders-value/versions', { text: '{' }), /^422 SCHEMA_REGISTRY_42201/);
});

test('records with a known schema are decoded, and others are shown raw with the reason', async () => {
  const codec = dataCodecOf({ id: 1, type: 'AVRO', text: order(id), references: [] });
  const value = Buffer.from(codec.encode({ id: 2n ** 60n + 1n }));
  const others = [Buffer.from([0, 0, 0, 0, 99, 1]), Buffer.from([0, 0, 0, 0, 1]), 'text'];
  await cluster.produce(
    'orders',
    [value, ...others].map((one) => ({ value: one })),
  );
  const { messages } = await api.get<MessagePage>('/topics/orders/messages?from=start');
  assert.deepEqual(
    messages.map((message) => message.value?.data ?? null),
    [{ schemaId: 1, json: '{"id":1152921504606846977}' }, null, null, null],
  );
  const [decoded, unknown, truncated, text] = messages.map((message) => message.value?.decodeError);
  assert.deepEqual([decoded, unknown, text], [undefined, 'schema 99 is not registered, or you may not read it', undefined]);
  assert.match(truncated ?? '', /^the data does not match schema 1: ./);
});

test('a record is shown and matched as plain JSON, with a schema of its own topic or its origin', async () => {
  const text = order({ name: 'day', type: ['null', { type: 'int', logicalType: 'date' }] });
  const { id: schemaId } = await api.send<{ id: number }>('POST', '/subjects/days-value/versions', { text });
  const json = '{"day":"2027-01-02"}';
  const value = Buffer.from(dataCodecOf({ id: schemaId, type: 'AVRO', text, references: [] }).encode(JSON.parse(json)));
  await cluster.createTopic('dead', { partitions: 1 });
  await cluster.produce('dead', [{ value, headers: [{ key: '__dlq.errors.topic', value: 'days' }] }, { value }]);
  const [deadLetter, other] = (await api.get<MessagePage>('/topics/dead/messages?from=start')).messages;
  assert.deepEqual([deadLetter?.value?.data, other?.value?.data], [{ schemaId, json }, undefined]);
  assert.match(other?.value?.decodeError ?? '', /not registered under the subject dead-value; .* jackdaw\.schema\.origin/);
  const match = encodeURIComponent('json.day > time("2027-01-01")');
  const found = await api.get<MessagePage>(`/topics/dead/messages?from=start&match=${match}`);
  assert.deepEqual([found.messages.map(({ offset }) => offset), found.unevaluated?.count], [[0], 1]);
});

test('a record that a page truncates can be read in full, and decoded', async () => {
  const text = order({ name: 'note', type: 'string' });
  assert.deepEqual(await api.send('POST', '/subjects/large-value/check', { text }), { isCompatible: true, problems: [] });
  await api.send('POST', '/subjects/large-value/versions', { text });
  await cluster.createTopic('large', { partitions: 1 });
  const json = JSON.stringify({ note: 'x'.repeat(200_000) });
  await api.send('POST', '/topics/large/messages', { value: { text: json } });
  assert.equal((await api.get<MessagePage>('/topics/large/messages')).messages[0]?.value?.isCut, true);
  assert.equal((await api.get<Message>('/topics/large/record?partition=0&offset=0')).value?.data?.json, json);
});
