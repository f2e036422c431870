/** Tests that the gateway and the console use each record's own schema, and the v3 fields that select a schema. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { MessagePage, ProducedMessage, TopicDetail } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from '../console-api/api-client.ts';
import { HttpClient, jsonRecords, plainJson } from './http-client.ts';

interface Produced {
  readonly error_code: number;
  readonly message?: string;
  readonly value?: { readonly subject?: string; readonly schema_id?: number; readonly schema_version?: number };
}

const avroRecords = 'application/vnd.kafka.avro.v2+json';
const shop = 'syntax = "proto3"; package shop; message A { int32 a = 1; } message B { string b = 1; message C { bool c = 1; } }';
const record = (name: string, field: string): string =>
  JSON.stringify({ type: 'record', name, namespace: 'shop', fields: [{ name: field, type: 'long' }] });
const base64 = (...bytes: readonly number[]): string => Buffer.from(bytes).toString('base64');
let cluster: TestCluster;
let http: HttpClient;
let api: ApiClient;
let clusterPath: string;

before(async () => {
  const topics = ['refunds', 'guids', 'messages', 'fields', 'book', 'search', 'form', 'twice'];
  cluster = await startCluster({
    brokers: 1,
    topics: Object.fromEntries(topics.map((name) => [name, { partitions: 1 }])),
    config: { 'schema.registry.port': 0, 'admin.port': 0 },
  });
  [http, api] = [HttpClient.of(cluster), ApiClient.of(cluster)];
  const { data } = (await http.request('GET', '/v3/clusters')).json as { data: { cluster_id: string }[] };
  clusterPath = `/v3/clusters/${data[0]?.cluster_id}`;
  assert.equal((await register('stock-value', record('Stock', 'pieces'))).id, 1);
});
after(() => cluster.stop());

async function send<Result>(method: string, path: string, body: object, type = plainJson): Promise<Result> {
  return (await http.request(method, path, { body: JSON.stringify(body), type })).json as Result;
}

function register(subject: string, schema: string, more: object = {}): Promise<{ id: number; guid: string }> {
  return send('POST', `/subjects/${subject}/versions`, { schema, ...more });
}

function produce(topic: string, value: object, more: object = {}): Promise<Produced> {
  return send('POST', `${clusterPath}/topics/${topic}/records`, { value, ...more });
}

async function gatewayValues(topic: string): Promise<unknown> {
  const { json } = await http.request('GET', `/topics/${topic}/partitions/0/records?offset=0`, { accept: jsonRecords });
  return Array.isArray(json) ? json.map(({ value }: { value: unknown }) => value) : json;
}

async function consoleValues(topic: string, query = ''): Promise<unknown[]> {
  const { messages } = await api.get<MessagePage>(`/topics/${topic}/messages?from=start${query}`);
  return messages.map(({ value }) => JSON.parse(value?.data?.json ?? value?.text ?? 'null') as unknown);
}

test('an id is resolved in the context of the topic’s subject', async () => {
  assert.equal((await register(':.sales:refunds-value', record('Refund', 'cents'))).id, 1);
  assert.equal((await produce('refunds', { subject: ':.sales:refunds-value', data: { cents: 42 } })).error_code, 200);
  assert.equal((await produce('refunds', { schema_id: 1, data: { cents: 43 } })).error_code, 200);
  assert.equal((await produce('refunds', { schema_id: 1, data: { pieces: 7 } })).error_code, 42203);
  assert.deepEqual(await gatewayValues('refunds'), [{ cents: 42 }, { cents: 43 }]);
  assert.deepEqual(await consoleValues('refunds'), [{ cents: 42 }, { cents: 43 }]);
});

test('the console and the gateway write with a topic’s schema that is only in a context', async () => {
  await api.send('POST', '/topics/refunds/messages', { value: { text: '{"cents":44}' } });
  assert.match(await api.errorOf('POST', '/topics/refunds/messages', { value: { text: 'plain' } }), /^400 /);
  assert.equal((await produce('refunds', { data: { cents: 45 } })).value?.schema_id, 1);
  const values = await cluster.messages('refunds', { count: 4 });
  assert.deepEqual([...Buffer.from(values[2]?.value ?? '')], [0, 0, 0, 0, 1, 88]);
});

test('a record that is serialized with a schema cannot have a schema header', async () => {
  const headers = [{ name: '__value_schema_id', value: base64(0, 0, 0, 0, 1) }];
  assert.match((await produce('refunds', { data: { cents: 1 } }, { headers })).message ?? '', /remove the header/);
  const body = { value: { text: '{"cents":1}' }, headers: [{ key: '__value_schema_id', value: '\0\0\0\0\x01' }] };
  assert.match(await api.errorOf('POST', '/topics/refunds/messages', body), /^400 /);
});

test('a record is rejected if its readers would find another schema under its id', async () => {
  assert.equal((await register(':.returns:any', record('Return', 'quantity'))).id, 1);
  const { error_code, message } = await produce('guids', { subject: ':.returns:any', data: { quantity: 5 } });
  assert.equal(error_code, 42205);
  assert.match(message ?? '', /readers of topic guids would find another schema under id 1/);
});

test('text that UTF-8 cannot encode and days that do not exist are rejected, not changed', async () => {
  const refused = await Promise.all([
    produce('guids', { type: 'STRING', data: '\ud800' }),
    produce('guids', { type: 'STRING', data: 'a' }, { timestamp: '2024-02-30T00:00:00Z' }),
    send<Produced>('POST', '/subjects/text/versions', { schemaType: 'JSON', schema: '{"const":"\ud800"}' }),
    send<Produced>('PUT', `${clusterPath}/topics/guids/configs/retention.ms?validate_only=true`, { value: '1' }),
  ]);
  assert.deepEqual(
    refused.map(({ error_code }) => error_code),
    [400, 400, 400, 400],
  );
  const body = Buffer.from('{"schemaType":"JSON","schema":"{\\"const\\":\\"caf\u00e9\\"}"}', 'latin1');
  assert.equal((await http.request('POST', '/subjects/text/versions', { body, type: plainJson })).status, 400);
  assert.equal(typeof (await register('text', '{"const":"\ud83d\ude00"}', { schemaType: 'JSON' })).id, 'number');
});

test('a registration field is kept exactly or rejected', async () => {
  const errorOf = async (more: object) =>
    (await send<Produced>('POST', '/subjects/exact/versions', { schema: '"int"', ...more })).message ?? '';
  assert.match(await errorOf({ metdata: { properties: { a: 'b' } } }), /Unknown field metdata; did you mean metadata/);
  assert.match(await errorOf({ metadata: { properties: { major: 2 ** 60 } } }), /major must be a string/);
  await send('PUT', '/mode/exact', { mode: 'IMPORT' });
  assert.match(await errorOf({ id: 900, version: 1, guid: '00000000-0000-0000-0000-000000000001' }), /cannot be chosen/);
});

test('with compatibility groups, a check gives the same verdict as a registration', async () => {
  await send('PUT', '/config/grouped', { compatibilityGroup: 'major' });
  const major = (value: string) => ({ metadata: { properties: { major: value } } });
  await register('grouped', '"int"', major('1'));
  await register('grouped', '"string"', major('2'));
  for (const path of ['versions', 'versions/latest']) {
    const check = async (schema: string, more = {}) =>
      (await send<{ is_compatible: boolean }>('POST', `/compatibility/subjects/grouped/${path}`, { schema, ...more }))
        .is_compatible;
    const verdicts = [
      check('"boolean"'),
      check('"boolean"', major('1')),
      check('"long"', major('1')),
      check('"boolean"', major('3')),
    ];
    assert.deepEqual(await Promise.all(verdicts), [false, false, true, true], path);
  }
});

test('a GUID header selects the schema and the Protobuf message', async () => {
  const avro = await register('guids-value', record('Level', 'level'));
  const proto = await register('other-value', shop, { schemaType: 'PROTOBUF' });
  const withHeader = (guid: string, indexes: readonly number[], data: string): Promise<Produced> => {
    const value = base64(1, ...Buffer.from(guid.replaceAll('-', ''), 'hex'), ...indexes);
    return produce('guids', { type: 'BINARY', data }, { headers: [{ name: '__value_schema_id', value }] });
  };
  await withHeader(avro.guid, [], base64(6));
  await withHeader(proto.guid, [2, 2], base64(10, 1, 120));
  assert.deepEqual(await gatewayValues('guids'), [{ level: 3 }, { b: 'x' }]);
  assert.deepEqual(await consoleValues('guids'), [{ level: 3 }, { b: 'x' }]);
  assert.deepEqual(await consoleValues('guids', '&match=json.b==%22x%22'), [{ b: 'x' }]);
});

test('any message of a .proto file can be produced', async () => {
  const { id } = await register('messages-value', shop, { schemaType: 'PROTOBUF' });
  await produce('messages', { data: { a: 1 } });
  await produce('messages', { message_name: 'shop.B.C', data: { c: true } });
  const v2 = { value_schema_id: String(id), value_message_name: 'B', records: [{ value: { b: 'v2' }, partition: '0' }] };
  await send('POST', '/topics/messages', v2, 'application/vnd.kafka.protobuf.v2+json');
  await api.send('POST', '/topics/messages/messages', { value: { text: '{"b":"form"}', message: 'B' } });
  assert.deepEqual(await gatewayValues('messages'), [{ a: 1 }, { c: true }, { b: 'v2' }, { b: 'form' }]);
  assert.match(
    (await produce('messages', { message_name: 'D', data: {} })).message ?? '',
    /use one of shop\.A, shop\.B, shop\.B\.C/,
  );
});

test('schema_version and subject_name_strategy select the schema', async () => {
  const schema = record('Note', 'n');
  const { id } = await register('fields-value', schema);
  const data = { n: 1 };
  const subjectOf = async (fields: object) => (await produce('fields', { ...fields, data })).value?.subject;
  const { value } = await produce('fields', { schema_version: 1, data });
  assert.deepEqual([value?.subject, value?.schema_id, value?.schema_version], ['fields-value', id, 1]);
  assert.equal(await subjectOf({ schema_id: id, subject_name_strategy: 'TOPIC_NAME' }), 'fields-value');
  assert.equal(await subjectOf({ type: 'AVRO', schema, subject_name_strategy: 'RECORD_NAME' }), 'shop.Note');
  assert.equal(await subjectOf({ type: 'AVRO', schema, subject_name_strategy: 'TOPIC_RECORD_NAME' }), 'fields-shop.Note');
  assert.equal(await subjectOf({ schema_id: id, subject_name_strategy: 'RECORD_NAME' }), 'shop.Note');
  for (const [fields, message] of [
    [{ schema_version: 2 }, /has no version 2/],
    [{ schema_id: id, subject: 'stock-value' }, /not registered under the subject stock-value/],
    [{ schema_id: id, schema_version: 1 }, /cannot be combined/],
    [{ schema_id: id, type: 'PROTOBUF' }, /has type AVRO, not PROTOBUF/],
    [{ schema_id: id, type: 'JSON' }, /remove schema_id/],
    [{ subject_name_strategy: 'RECORD_NAME' }, /send schema or schema_id/],
    [{ message_name: 'Note' }, /only a Protobuf schema/],
  ] as const) {
    assert.match((await produce('fields', { ...fields, data })).message ?? '', message);
  }
});

test('the record name strategies register in the topic’s context', async () => {
  await cluster.createTopic('scoped', { configs: { 'confluent.schema.validation.context.name': '.sales' } });
  const fields = { type: 'AVRO', schema: record('Quote', 'q'), data: { q: 1 } };
  const subjectOf = async (strategy: string) =>
    (await produce('scoped', { ...fields, subject_name_strategy: strategy })).value?.subject;
  assert.equal(await subjectOf('RECORD_NAME'), ':.sales:shop.Quote');
  assert.equal(await subjectOf('TOPIC_RECORD_NAME'), ':.sales:scoped-shop.Quote');
  assert.deepEqual(await gatewayValues('scoped'), [{ q: 1 }, { q: 1 }]);
});

test('fields that are misspelled or ask for unsupported behavior are rejected', async () => {
  const records = [{ value: 1 }];
  const messageOf = async (path: string, body: object, type = plainJson) =>
    (await send<Produced>('POST', path, body, type)).message ?? '';
  assert.match(await messageOf('/topics/fields', { records, validate_only: true }, jsonRecords), /unknown field "validate_only"/);
  assert.match(await messageOf('/topics/fields', { records, partition: 0 }, jsonRecords), /unknown field "partition"/);
  assert.match(await messageOf('/topics/fields/partitions/0', { records: [{ partition: 1 }] }, jsonRecords), /path names 0/);
  assert.match(await messageOf(`${clusterPath}/topics`, { topic_name: 'x', partitions: 3 }), /unknown field "partitions"/);
  await send('POST', '/consumers/g', { name: 'a' });
  const consumer = '/consumers/g/instances/a';
  assert.match(await messageOf(`${consumer}/offsets`, { offset: [] }), /unknown field "offset"/);
  assert.match(await messageOf(`${consumer}/subscription`, { topics: ['a'], topic_pattern: 'b' }), /cannot be combined/);
  assert.match(await api.errorOf('POST', '/topics', { name: 'x', partition: 3 }), /^400 /);
  assert.match(await api.errorOf('POST', '/topics/fields/messages', { value: null, timestamp: 1 }), /^400 /);
});

test('extra fields and query parameters are ignored', async () => {
  await cluster.createTopic('extras', { partitions: 1 });
  const statusOf = async (method: string, path: string, body: object, type = plainJson, headers = {}) =>
    (await http.request(method, path, { body: JSON.stringify(body), type, headers })).status;
  const records = { key_schema: '', value_schema_id: 1, acks: 1, validate_only: false, records: [{ value: 1 }] };
  assert.equal(await statusOf('POST', '/topics/extras?tag=a&tag=b', records, jsonRecords, { 'content-encoding': 'latin1' }), 200);
  assert.equal((await produce('extras', { type: 'JSON', subject: '', schema_id: 0, data: 2 })).error_code, 200);
  const { id } = await register('extras-value', '"int"');
  assert.equal((await produce('extras', { schema_id: id, schema: '"int"', data: 3 })).value?.schema_id, id);

  await send('POST', '/consumers/extras', { name: 'a' });
  const consumer = '/consumers/extras/instances/a';
  const entries = [{ topic: 'extras', partition: 0, offset: 0, key: null, value: 'eA==', metadata: 'm' }];
  assert.equal(await statusOf('POST', `${consumer}/assignments`, { partitions: entries }), 204);
  assert.equal(await statusOf('POST', `${consumer}/positions`, { offsets: entries }), 204);
  assert.equal(await statusOf('POST', `${consumer}/offsets`, { offsets: entries }), 200);

  const { json } = await http.request('GET', `${clusterPath}/topics/extras?include_authorized_operations=true`);
  assert.ok((json as { authorized_operations: string[] }).authorized_operations.includes('DESCRIBE_CONFIGS'));
  await api.send('PATCH', '/topics/extras/config?_=1', { topic: 'extras', comment: 'a', set: { 'retention.ms': 'unlimited' } });
  await cluster.waitFor('the retention', async () => (await api.get<TopicDetail>('/topics/extras')).retention === 'for ever');
  assert.equal(await statusOf('DELETE', `${clusterPath}/topics/extras`, { validate_only: true }), 400);
  assert.equal(await statusOf('DELETE', `${clusterPath}/topics/extras?validate_only=false`, { topic_name: 'extras' }), 204);
});

test('the limit on a request is raised without a restart, and a request may have more than 10,000 records', async () => {
  await cluster.createTopic('bulk', { partitions: 1 });
  const body = JSON.stringify({ records: Array.from({ length: 10_001 }, () => ({ value: 1 })) });
  const key = 'jackdaw.http.max.request.bytes';
  const setLimit = (bytes: number) => api.send('PATCH', '/brokers/default/config', { set: { [key]: String(bytes) } });
  const probe = () => http.request('POST', '/topics/bulk', { body: ' '.repeat(2_000), type: jsonRecords });
  await setLimit(1_000);
  await cluster.waitFor('the lower limit', async () => (await probe()).text.includes(`Raise ${key}`));
  await setLimit(1_000_000);
  await cluster.waitFor('the higher limit', async () => (await probe()).status === 400);
  assert.match((await http.request('POST', '/topics/bulk', { body, type: jsonRecords })).text, /"offset":10000\b/);
  await api.send('PATCH', '/brokers/default/config', { reset: [key] });
});

test('a permanently deleted schema is not used, and neither is the old schema of a reused id', async () => {
  const { id } = await register('book-value', record('Entry', 'debit'));
  const body = JSON.stringify({ value_schema_id: id, records: [{ value: { debit: 1 } }] });
  const write = () => http.request('POST', '/topics/book', { body, type: avroRecords });
  assert.equal((await write()).status, 200);
  await http.request('DELETE', '/subjects/book-value');
  await http.request('DELETE', '/subjects/book-value?permanent=true');
  await cluster.waitFor('the id is rejected', async () => (await write()).status === 422);
  await send('PUT', '/mode/book-value', { mode: 'IMPORT' });
  await register('book-value', record('Entry', 'total'), { id, version: 1 });
  await cluster.waitFor('the new schema is used', async () => JSON.stringify(await gatewayValues('book')).includes('total'));
});

test('the console filters on decoded fields, also among records without a schema', async () => {
  const { id } = await register('search-value', record('Hit', 'count'));
  const records = Array.from({ length: 3_000 }, (_, count) => ({ value: { count } }));
  await produce('search', { type: 'JSON', data: { count: 2_999 } });
  await send('POST', '/topics/search', { value_schema_id: id, records }, avroRecords);
  assert.deepEqual(await consoleValues('search', '&match=json.count==2999'), [{ count: 2_999 }, { count: 2_999 }]);
  assert.deepEqual(await consoleValues('search', '&contains=%3A1234'), [{ count: 1_234 }]);
});

test('the console serializes text with the topic’s schema unless it is raw', async () => {
  const { id } = await register('form-value', record('Form', 'n'));
  const write = (body: object) => api.send<ProducedMessage>('POST', '/topics/form/messages', body);
  const written = await write({ key: { text: 'k' }, value: { text: '{"n":1}' } });
  assert.deepEqual(written, { partition: 0, offset: 0, valueSchemaId: id });
  assert.match(await api.errorOf('POST', '/topics/form/messages', { value: { text: '{"n":"one"}' } }), /^400 /);
  assert.deepEqual(await write({ value: { text: 'plain' }, isRaw: true }), { partition: 0, offset: 1 });
  const values = (await cluster.messages('form', { count: 2 })).map(({ value }) => [...Buffer.from(value ?? '')]);
  assert.deepEqual(values, [[0, 0, 0, 0, id, 2], [...Buffer.from('plain')]]);
});

test('a lookup fails if two contexts have different schemas for its subject and id', async () => {
  await register(':.dev:twice-value', record('Twice', 'price'));
  await register(':.prod:twice-value', record('Twice', 'quantity'));
  assert.match(JSON.stringify(await produce('twice', { schema_id: 1, data: { price: 9 } })), /42205.*is ambiguous/);
  const { json } = await http.request('GET', '/schemas/ids/1?subject=twice-value');
  assert.match(JSON.stringify(json), /42205.*is ambiguous/);
});
