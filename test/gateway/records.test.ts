/** Tests producing and reading records, and describing topics, over plain HTTP. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { nodeCodecs } from '@jackdaw/broker';
import { Cluster, createTopics, listScheduledRecords, Producer } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { binaryRecords, HttpClient, jsonRecords } from './http-client.ts';

let cluster: TestCluster;
let http: HttpClient;

before(async () => {
  const config = { 'schema.registry.port': 0, 'auto.create.topics.enable': false };
  cluster = await startCluster({ brokers: 3, topics: { orders: { partitions: 3 }, odd: {} }, config });
  http = HttpClient.of(cluster);
});
after(() => cluster.stop());

interface Produced {
  readonly offsets: readonly { readonly partition: number; readonly offset: number; readonly error_code: number | null }[];
}

test('JSON numbers are stored without losing digits, and null is a tombstone', async () => {
  const records = '[{"key": {"id": 1}, "value": {"id": 12345678901234567890, "price": 1.10}}, {"key": {"id":1}, "value": null}]';
  const reply = await http.request('POST', '/topics/orders', { body: `{"records": ${records}}`, type: jsonRecords });
  assert.equal(reply.status, 200, reply.text);
  const { offsets } = reply.json as Produced;
  assert.deepEqual(
    offsets.map((offset) => offset.error_code),
    [null, null],
  );
  assert.equal(new Set(offsets.map(({ partition }) => partition)).size, 1, 'equal keys are in one partition');
  const read = await cluster.messages('orders', { count: 2 });
  assert.deepEqual(
    read.map(({ key, value }) => [String(key), value === null ? null : String(value)]),
    [
      ['{"id":1}', '{"id":12345678901234567890,"price":1.10}'],
      ['{"id":1}', null],
    ],
  );
  const { partition } = offsets[0] ?? { partition: 0 };
  const path = `/topics/orders/partitions/${partition}/records?offset=0&timeout=1000&max_bytes=10000`;
  const { text, headers } = await http.request('GET', path, { accept: jsonRecords });
  assert.equal(headers['content-type'], jsonRecords);
  assert.ok(text.includes('"value":{"id":12345678901234567890,"price":1.10}'), text);
  assert.ok(text.includes('"value":null'), text);
});

test('binary records are base64-encoded and go to the partition in the path', async () => {
  const value = Buffer.from([0, 255, 1]).toString('base64');
  const body = JSON.stringify({ records: [{ value }] });
  const { json } = await http.request('POST', '/topics/odd/partitions/0', { body, type: binaryRecords });
  assert.deepEqual((json as Produced).offsets, [{ partition: 0, offset: 0, error_code: null, error: null }]);
  const read = await http.request('GET', '/topics/odd/partitions/0/records?offset=0', { accept: binaryRecords });
  assert.deepEqual(read.json, [{ topic: 'odd', key: null, value, partition: 0, offset: 0 }]);
  assert.equal(await http.errorOf('GET', '/topics/odd/partitions/0/records?offset=0', { accept: jsonRecords }), '422 42203');
});

test('topics, partitions and brokers are described', async () => {
  assert.deepEqual((await http.request('GET', '/topics')).json, ['odd', 'orders']);
  assert.deepEqual((await http.request('GET', '/brokers/')).json, { brokers: [1, 2, 3] });
  const { json } = await http.request('GET', '/topics/orders');
  const { name, configs, partitions } = json as { name: string; configs: Record<string, string>; partitions: object[] };
  assert.deepEqual([name, configs['cleanup.policy'], partitions.length], ['orders', 'delete', 3]);
  assert.deepEqual((await http.request('GET', '/topics/orders/partitions/2')).json, partitions[2]);
  assert.deepEqual((await http.request('GET', '/topics/odd/partitions/0/offsets')).json, { beginning_offset: 0, end_offset: 1 });
});

test('invalid requests are rejected with the error codes of the REST Proxy', async () => {
  const send = (path: string, body: string, type = jsonRecords): Promise<string> => http.errorOf('POST', path, { body, type });
  const good = '{"records":[{"value":1}]}';
  assert.equal(await send('/topics/none', good), '404 40401');
  assert.equal(await http.errorOf('GET', '/topics/none'), '404 40401');
  assert.equal(await http.errorOf('GET', '/topics/none/partitions/0/records?offset=0'), '404 40401');
  assert.equal(await send('/topics/orders/partitions/3', good), '404 40402');
  assert.equal(await send('/topics/orders', '{"records":[{"value":1,"partition":3}]}'), '404 40402');
  assert.equal(await send('/topics/orders', '{"records":[]}'), '422 42206');
  assert.equal(await send('/topics/orders', '{"records":[{"vaule":1}]}'), '422 42206');
  for (const body of ['', '{', '[]', '{"records":[{"value":}]}', '{"records":[{"value":[1}]}]}', '{"records":[{"value":1}]']) {
    assert.equal(await send('/topics/orders', body), '400 400', body);
  }
  assert.equal(await send('/topics/orders', '{"records":[{"value":"*"}]}', binaryRecords), '400 400');
  assert.equal(await send('/topics/orders', good, 'application/x-www-form-urlencoded'), '415 415');
  assert.equal(await send('/topics/orders', ' '.repeat(8 * 1024 * 1024 + 1)), '413 413');
  assert.equal(await http.errorOf('PUT', '/topics/orders'), '405 405');
  assert.equal(await http.errorOf('GET', '/topics/orders/more'), '404 404');
  assert.equal(await http.errorOf('GET', '/topics/%ff'), '400 400');
});

test('a read returns the records before one that is too large or in another format', async () => {
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers, codecs: nodeCodecs });
  await createTopics(client, [{ name: 'mixed', partitions: 1, replicationFactor: 1 }]);
  const producer = new Producer(client, { compression: 'gzip', maxRequestSizeBytes: 4 * 1024 * 1024 });
  for (const value of ['0', Buffer.alloc(3 * 1024 * 1024), '2', '3', 'not JSON', '5'])
    await producer.send({ topic: 'mixed', value });
  await producer.close();
  await client.close();
  const read = async (offset: number): Promise<number[] | string> => {
    const path = `/topics/mixed/partitions/0/records?offset=${offset}`;
    const { status, json, text } = await http.request('GET', path, { accept: jsonRecords });
    return status === 200
      ? (json as { offset: number }[]).map((row) => row.offset)
      : `${status} ${/at offset \d+/.exec(text)?.[0]}`;
  };
  assert.deepEqual(await Promise.all([0, 1, 2, 4, 5].map(read)), [[0], '422 at offset 1', [2, 3], '422 at offset 4', [5]]);
});

test('a scheduled record is replaced and cancelled by its id, whatever its key', async () => {
  await cluster.createTopic('later', { partitions: 3, configs: { 'jackdaw.schedule.enable': 'true' } });
  const { data } = (await http.request('GET', '/v3/clusters')).json as { data: { cluster_id: string }[] };
  const send = async (key: string, value: string | null): Promise<number> => {
    const named = Object.entries({ 'deliver-id': 'a', 'deliver-to': 'odd', 'deliver-after': '1h' });
    const headers = named.map(([name, text]) => ({ name, value: Buffer.from(text).toString('base64') }));
    const body = JSON.stringify({
      headers,
      key: { type: 'STRING', data: key },
      ...(value !== null && { value: { type: 'STRING', data: value } }),
    });
    const reply = await http.request('POST', `/v3/clusters/${data[0]?.cluster_id}/topics/later/records`, {
      body,
      type: 'application/json',
    });
    assert.match(reply.text, /"error_code":200/);
    return (await listScheduledRecords(await cluster.client(), { topic: 'later', limit: 10 })).length;
  };
  for (const key of ['ann', 'bob', 'cy', 'di']) assert.equal(await send(key, 'value'), 1);
  assert.equal(await send('ed', null), 0);
});
