/** Tests schema-encoded records over HTTP in all three formats. They are produced with a schema text or id, and read as JSON. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { HttpClient, plainJson } from './http-client.ts';

let cluster: TestCluster;
let http: HttpClient;
const typeOf = (format: string): string => `application/vnd.kafka.${format}.v2+json`;
const restJson = typeOf('x').replace('.x', '');
const avro = '{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"note","type":["null","string"]}]}';
const values = {
  avro: { schema: avro, value: '{"id":9007199254740993,"note":{"string":"a"}}', wrong: '{"id":"one","note":null}' },
  jsonschema: {
    schema: '{"type":"object","properties":{"id":{"type":"integer"}}}',
    value: '{"id":9007199254740993}',
    wrong: '{"id":"one"}',
  },
  protobuf: { schema: 'syntax = "proto3"; message Order { int32 id = 1; }', value: '{"id":7}', wrong: '{"id":"one"}' },
} as const;

before(async () => {
  cluster = await startCluster({
    brokers: 3,
    topics: { avro: {}, jsonschema: {}, protobuf: {}, v3: {}, lists: {} },
    config: { 'schema.registry.port': 0 },
  });
  http = HttpClient.of(cluster);
});
after(() => cluster.stop());

for (const [format, { schema, value, wrong }] of Object.entries(values)) {
  test(`${format}: the first request registers the schema, and later ones use its id`, async () => {
    const type = typeOf(format);
    const send = (path: string, body: string) => http.request('POST', path, { body, type });
    const first = await send(`/topics/${format}`, `{"value_schema":${JSON.stringify(schema)},"records":[{"value":${value}}]}`);
    assert.equal(first.status, 200, first.text);
    const { value_schema_id: id } = first.json as { value_schema_id: number };
    const second = await send(`/topics/${format}`, `{"value_schema_id":${id},"records":[{"value":${value}},{"value":null}]}`);
    assert.equal((second.json as { value_schema_id: number }).value_schema_id, id);
    const stored = (await cluster.messages(format, { count: 3 }))[0]?.value ?? new Uint8Array(0);
    assert.deepEqual([stored[0], Buffer.from(stored).readInt32BE(1)], [0, id]);
    const path = `/topics/${format}/partitions/0/records?offset=0`;
    const { text } = await http.request('GET', path, { accept: type });
    assert.equal(text.split(`"value":${value}`).length, 3, text);
    assert.ok(text.includes('"value":null'));
    const rejected = await send(`/topics/${format}`, `{"value_schema_id":${id},"records":[{"value":${wrong}}]}`);
    assert.equal((rejected.json as { error_code: number }).error_code, 42203, rejected.text);
    assert.match(rejected.text, /id/);
    for await (const event of HttpClient.of(cluster, 2).events(`/topics/${format}/events?from=earliest`)) {
      assert.deepEqual(event.data.value, JSON.parse(value.replace('{"string":"a"}', '"a"')));
      break;
    }
  });
}

test('a record with a missing, unknown or invalid schema is rejected', async () => {
  const errorOf = (body: string): Promise<string> => http.errorOf('POST', '/topics/avro', { body, type: typeOf('avro') });
  assert.equal(await errorOf('{"records":[{"value":1}]}'), '422 42202');
  assert.equal(await errorOf('{"value_schema_id":1,"records":[{"key":1,"value":1}]}'), '422 42201');
  assert.equal(await errorOf('{"value_schema_id":999,"records":[{"value":1}]}'), '422 42205');
  assert.match(await errorOf('{"value_schema":"{}","records":[{"value":1}]}'), /^422 422/);
});

test('large records are converted off the event loop, with the same result', async () => {
  const first = 9_007_199_254_740_993n;
  const list = Array.from({ length: 80_000 }, (_, i) => first + BigInt(i)).join(',');
  const schema = JSON.stringify('{"type":"array","items":"long"}');
  const body = `{"value_schema":${schema},"records":[{"value":[${list}]}]}`;
  const sent = await http.request('POST', '/topics/lists', { body, type: typeOf('avro') });
  assert.equal(sent.status, 200, sent.text.slice(0, 500));
  const { text } = await http.request('GET', '/topics/lists/partitions/0/records?offset=0', { accept: typeOf('avro') });
  assert.ok(text.includes('[9007199254740993,9007199254740994,'), text.slice(0, 200));
  const wrong = body.replace('9007199254740994', '"x"');
  const rejected = await http.request('POST', '/topics/lists', { body: wrong, type: typeOf('avro') });
  assert.match(rejected.text, /42203/);
});

test('a produce stream resolves schemas by id, by text and by subject', async () => {
  const clusters = (await http.request('GET', '/v3/clusters')).json as { data: readonly { cluster_id: string }[] };
  const path = `/v3/clusters/${clusters.data[0]?.cluster_id}/topics/v3/records`;
  const send = async (value: object): Promise<Record<string, unknown>> => {
    const { json, text } = await http.request('POST', path, { body: JSON.stringify({ value }), type: plainJson });
    assert.ok(json !== undefined, text);
    return json as Record<string, unknown>;
  };
  const data = { id: 1, note: null };
  assert.equal((await send({ data }))['error_code'], 42207);
  const first = (await send({ type: 'AVRO', schema: avro, data }))['value'] as { schema_id: number; subject: string };
  assert.equal(first.subject, 'v3-value');
  const responses = [await send({ schema_id: first.schema_id, data }), await send({ subject: 'v3-value', data })];
  assert.deepEqual(
    responses.map(({ error_code: code, value }) => [code, (value as { type: string }).type]),
    [
      [200, 'AVRO'],
      [200, 'AVRO'],
    ],
  );
});

test('a consumer reads Avro', async () => {
  const post = (path: string, body: object) => http.request('POST', path, { body: JSON.stringify(body), type: restJson });
  const { status, text } = await post('/consumers/g', { name: 'a', format: 'avro', 'auto.offset.reset': 'earliest' });
  assert.equal(status, 200, text);
  await post('/consumers/g/instances/a/assignments', { partitions: [{ topic: 'avro', partition: 0 }] });
  const { json } = await http.request('GET', '/consumers/g/instances/a/records?timeout=5000', { accept: typeOf('avro') });
  assert.deepEqual((json as { value: object }[]).at(-1)?.value ?? null, null);
  await http.request('DELETE', '/consumers/g/instances/a');
});

test('an event stream has plain JSON and only the topic’s schemas, and Confluent’s routes have neither', async () => {
  await cluster.createTopic('fares', { partitions: 1 });
  await cluster.createTopic('copies', { partitions: 1 });
  const schema = { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 };
  const body = JSON.stringify({ value_schema: JSON.stringify(schema), records: [{ value: '\u0004\u00e2' }, { value: '12.50' }] });
  assert.equal((await http.request('POST', '/topics/fares', { body, type: typeOf('avro') })).status, 200);
  const eventsOf = async (topic: string, count: number) => {
    const events: Record<string, unknown>[] = [];
    for await (const { data } of http.events(`/topics/${topic}/events?from=earliest`))
      if (events.push({ ...data }) === count) break;
    return events;
  };
  const [fare, violation] = await eventsOf('fares', 2);
  assert.deepEqual([fare?.['value'], fare?.['value_warning'], violation?.['value']], [12.5, undefined, '12.50']);
  assert.match(String(violation?.['value_warning']), /the stored bytes "12.50" is not a number/);
  await cluster.produce('copies', [{ value: (await cluster.messages('fares', { count: 1 }))[0]?.value ?? null }]);
  assert.match(String((await eventsOf('copies', 1))[0]?.['value_error']), /subject copies-value; .* jackdaw\.schema\.origin/);
  const { text } = await http.request('GET', '/topics/copies/partitions/0/records?offset=0', { accept: typeOf('avro') });
  assert.ok(text.includes('"value":"\\u0004\u00e2"'), text);
});
