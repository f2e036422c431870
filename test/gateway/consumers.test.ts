/** Tests HTTP consumer instances, which live on the broker that created them. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { HttpClient, jsonRecords } from './http-client.ts';

const restJson = 'application/vnd.kafka.v2+json';
let cluster: TestCluster;
let http: HttpClient;

before(async () => {
  const config = { 'schema.registry.port': 0, 'group.initial.rebalance.delay.ms': 0 };
  cluster = await startCluster({ brokers: 3, topics: { orders: { partitions: 2 }, odd: {}, other: {} }, config });
  http = HttpClient.of(cluster);
  await cluster.produce('orders', ['1', '2', '3', '4']);
});
after(() => cluster.stop());

interface Row {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly value: unknown;
}

async function post(path: string, body: object = {}): Promise<unknown> {
  const { status, json, text } = await http.request('POST', path, { body: JSON.stringify(body), type: restJson });
  assert.ok(status === 200 || status === 204, `${path}: ${status} ${text}`);
  return json;
}

async function make(group: string, options: object = {}): Promise<string> {
  const body = { name: 'a', format: 'json', 'auto.offset.reset': 'earliest', 'auto.commit.enable': false, ...options };
  const made = (await post(`/consumers/${group}`, body)) as { instance_id: string; base_uri: string };
  const { host, pathname } = new URL(made.base_uri);
  assert.equal(host, `127.0.0.1:${cluster.broker(1).broker?.registryPort}`);
  return pathname;
}

/** Polls the consumer until it has returned at least `count` records. */
async function read(base: string, count: number, query = ''): Promise<Row[]> {
  const rows: Row[] = [];
  await cluster.waitFor(`${count} records`, async () => {
    const { status, json, text } = await http.request('GET', `${base}/records?timeout=1000${query}`, { accept: jsonRecords });
    assert.equal(status, 200, text);
    rows.push(...(json as Row[]));
    return rows.length >= count;
  });
  return rows;
}

test('a consumer subscribes, reads and commits, and the next one resumes from the commit', async () => {
  const first = await make('billing');
  assert.equal(await http.errorOf('POST', '/consumers/billing', { body: '{"name":"a"}', type: restJson }), '409 40902');
  await post(`${first}/subscription`, { topics: ['orders'] });
  assert.deepEqual((await http.request('GET', `${first}/subscription`)).json, { topics: ['orders'] });
  const rows = await read(first, 4);
  assert.deepEqual(
    rows.map(({ value }) => Number(value)).toSorted((a, b) => a - b),
    [1, 2, 3, 4],
  );
  await post(`${first}/offsets`);
  const committed = (await http.request('GET', `${first}/offsets`)).json as { offsets: { offset: number }[] };
  assert.equal(
    committed.offsets.reduce((sum, { offset }) => sum + offset, 0),
    4,
  );
  assert.equal((await http.request('DELETE', first)).status, 204);
  assert.equal(await http.errorOf('GET', `${first}/records`), '404 40403');
  await cluster.produce('orders', ['5']);
  const second = await make('billing');
  await post(`${second}/subscription`, { topics: ['orders'] });
  assert.deepEqual(
    (await read(second, 1)).map(({ value }) => value),
    [5],
  );
  await http.request('DELETE', second);
});

test('max_bytes limits a response, and the next response has the remaining records', async () => {
  await cluster.produce('odd', ['"aaaa"', '"bbbb"', '"cccc"']);
  const base = await make('small');
  await post(`${base}/assignments`, { partitions: [{ topic: 'odd', partition: 0 }] });
  assert.deepEqual((await http.request('GET', `${base}/assignments`)).json, { partitions: [{ topic: 'odd', partition: 0 }] });
  const values = async (query: string): Promise<unknown[]> => {
    const { json } = await http.request('GET', `${base}/records?timeout=2000${query}`);
    return (json as Row[]).map(({ value }) => value);
  };
  assert.deepEqual(await values('&max_bytes=13'), ['aaaa', 'bbbb']);
  assert.deepEqual(await values('&max_bytes=1'), ['cccc']);
  await post(`${base}/positions`, { offsets: [{ topic: 'odd', partition: 0, offset: 1 }] });
  assert.deepEqual(await values(''), ['bbbb', 'cccc']);
  await post(`${base}/positions/beginning`, { partitions: [{ topic: 'odd', partition: 0 }] });
  assert.deepEqual(await values(''), ['aaaa', 'bbbb', 'cccc']);
  await post(`${base}/offsets`, { offsets: [{ topic: 'odd', partition: 0, offset: 1 }] });
  const { json } = await http.request('GET', `${base}/offsets`);
  assert.deepEqual(json, { offsets: [{ topic: 'odd', partition: 0, offset: 2, metadata: '' }] });
  await http.request('DELETE', base);
});

test('a pattern subscription finds matching topics, and an invalid pattern is rejected', async () => {
  const base = await make('patterns');
  await post(`${base}/subscription`, { topic_pattern: 'o(dd|ther).*' });
  await read(base, 3);
  const bad = { body: '{"topic_pattern":"("}', type: restJson };
  assert.equal(await http.errorOf('POST', `${base}/subscription`, bad), '400 400');
  await http.request('DELETE', base);
});

test('invalid consumer operations are rejected with an error code', async () => {
  const base = await make('refused');
  const send = (path: string, body: object): Promise<string> =>
    http.errorOf('POST', path, { body: JSON.stringify(body), type: restJson });
  assert.equal(await http.errorOf('GET', `${base}/records`), '409 40903');
  assert.equal(await http.errorOf('GET', `${base}/records`, { accept: 'application/vnd.kafka.binary.v2+json' }), '406 40601');
  assert.equal(await send(`${base}/positions`, { offsets: [{ topic: 'odd', partition: 0, offset: 1 }] }), '409 40903');
  assert.equal(await send('/consumers/refused', { format: 'xml' }), '422 42204');
  assert.equal(await send('/consumers/refused', { 'auto.offset.reset': 'sometimes' }), '422 42204');
  await post(`${base}/subscription`, { topics: ['odd'] });
  assert.equal(await send(`${base}/assignments`, { partitions: [{ topic: 'odd', partition: 0 }] }), '409 40903');
  assert.equal(await HttpClient.of(cluster, 2).errorOf('GET', `${base}/records`), '404 40403');
  await http.request('DELETE', base);
});
