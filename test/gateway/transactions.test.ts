/** Tests that the gateway and the console show committed records, mark the others on request, and report open transactions. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { TransactionalProducer } from '@jackdaw/client';
import type { MessagePage } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from '../console-api/api-client.ts';
import { HttpClient } from './http-client.ts';

interface Row {
  readonly offset: number;
  readonly status?: string;
}

const committed = ['2'];
const all = ['0 aborted', '2', '4 aborted', '6 unstable'];
const summary = ({ offset, status }: Row): string => (status === undefined ? `${offset}` : `${offset} ${status}`);
let cluster: TestCluster;
let producer: TransactionalProducer;
let http: HttpClient;

before(async () => {
  const topics = { payments: { partitions: 1, configs: { 'max.message.bytes': '4000000' } } };
  cluster = await startCluster({ brokers: 1, topics, config: { 'admin.port': 0, 'schema.registry.port': 0 } });
  http = HttpClient.of(cluster);
  producer = await TransactionalProducer.open(await cluster.client(), {
    transactionalId: 'payments',
    maxRequestSizeBytes: 4_000_000,
  });
  // The third batch is so large that the HTTP applications fetch it separately.
  for (const [value, end] of [
    ['1', 'abort'],
    ['2', 'commit'],
    [`"${'3'.repeat(1_200_000)}"`, 'abort'],
    ['4', null],
  ] as const) {
    producer.begin();
    await producer.send({ topic: 'payments', key: value, value });
    if (end !== null) await producer[end]();
  }
});
after(async () => {
  await producer.close();
  await cluster.stop();
});

test('a read from an offset', async () => {
  const read = async (query: string): Promise<[rows: string[], open: unknown]> => {
    const rows: Row[] = [];
    for (;;) {
      const path = `/topics/payments/partitions/0/records?offset=${(rows.at(-1)?.offset ?? -1) + 1}${query}`;
      const { json, headers } = await http.request('GET', path);
      if ((json as Row[]).length === 0) return [rows.map(summary), headers['jackdaw-open-transactions']];
      rows.push(...(json as Row[]));
    }
  };
  assert.deepEqual(await read(''), [committed, '0:6']);
  assert.deepEqual(await read('&isolation=read_uncommitted'), [all, undefined]);
});

test('an event stream', async () => {
  for (const [query, expected] of [
    ['', committed],
    ['&isolation=read_uncommitted', all],
  ] as const) {
    const rows: string[] = [];
    for await (const { data } of http.events(`/topics/payments/events?from=earliest${query}`)) {
      if (rows.push(summary(data)) === expected.length) break;
    }
    assert.deepEqual(rows, expected);
  }
});

test('a consumer', async () => {
  const type = 'application/vnd.kafka.v2+json';
  await http.request('POST', '/consumers/g', { type, body: '{"name":"a","auto.offset.reset":"earliest"}' });
  const base = '/consumers/g/instances/a';
  await http.request('POST', `${base}/assignments`, { type, body: '{"partitions":[{"topic":"payments","partition":0}]}' });
  assert.deepEqual(((await http.request('GET', `${base}/records?timeout=10000`)).json as Row[]).map(summary), committed);
});

test('the console', async () => {
  const read = (query: string) => ApiClient.of(cluster).get<MessagePage>(`/topics/payments/messages?from=start${query}`);
  const [page, uncommitted] = [await read(''), await read('&isolation=read_uncommitted')];
  assert.deepEqual([page.messages.map(summary), page.openTransactions], [committed, [{ partition: 0, offset: 6 }]]);
  assert.deepEqual([uncommitted.messages.map(summary), uncommitted.openTransactions], [all, undefined]);
});
