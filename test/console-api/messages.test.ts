/** Tests messages in the console API: paging from any position, filters, live tail, downloads and producing. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Producer } from '@jackdaw/client';
import type { Message, MessagePage, TailProgress } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

let cluster: TestCluster;
let api: ApiClient;
const firstTime = Date.parse('2026-01-31T12:00:00Z');

before(async () => {
  const topics = { orders: { partitions: 4 }, binary: {}, busy: {}, large: {} };
  cluster = await startCluster({ brokers: 3, topics, config: { 'admin.port': 0 } });
  api = ApiClient.of(cluster);
  const records = Array.from({ length: 1_000 }, (_, i) => ({
    partition: i % 4,
    key: `key-${i}`,
    value: JSON.stringify({ id: i, order: { country: i % 10 === 0 ? 'DE' : 'FR', items: [{ id: i * 2 }] } }),
    headers: [{ key: 'trace', value: `t${i}` }],
    timestamp: firstTime + i * 1_000,
  }));
  await cluster.produce('orders', records);
});
after(() => cluster.stop());

const idOf = ({ value }: Message): number => (JSON.parse(value?.text ?? '{}') as { id: number }).id;

async function readAll(query: string): Promise<{ ids: number[]; pages: number }> {
  const ids: number[] = [];
  let cursor: string | null = '';
  let pages = 0;
  while (cursor !== null) {
    const page: MessagePage = await api.get(`/topics/orders/messages?${query}&cursor=${cursor}`);
    ids.push(...page.messages.map(idOf));
    cursor = page.next;
    pages++;
    assert.ok(pages < 100, 'pages without end');
  }
  return { ids, pages };
}

test('paging from the start returns each message once, in timestamp order across partitions', async () => {
  const { ids, pages } = await readAll('from=start&limit=130');
  assert.deepEqual(
    ids,
    Array.from({ length: 1_000 }, (_, i) => i),
  );
  assert.equal(pages, 8);
});

test('without a start position, paging goes backward from the newest message', async () => {
  const { ids } = await readAll('limit=300');
  assert.deepEqual(
    ids,
    Array.from({ length: 1_000 }, (_, i) => 999 - i),
  );
});

test('reading can start at an offset or a timestamp', async () => {
  const at = async (query: string): Promise<number[]> =>
    (await api.get<MessagePage>(`/topics/orders/messages?limit=3&${query}`)).messages.map(idOf);
  assert.deepEqual(await at('partition=2&from=100'), [402, 406, 410]);
  assert.deepEqual(await at('from=@2026-01-31T12:05:00Z'), [300, 301, 302]);
  assert.deepEqual(await at(`from=@${firstTime + 998_000}`), [998, 999]);
  assert.equal(await api.errorOf('GET', '/topics/orders/messages?from=yesterday'), '400 BAD_REQUEST');
  assert.equal(await api.errorOf('GET', '/topics/orders/messages?partition=9'), '404 NOT_FOUND');
  assert.equal(await api.errorOf('GET', '/topics/orders/messages?cursor=x'), '400 BAD_REQUEST');
});

test('filters match text or an expression, and report the number of scanned records', async () => {
  const text = await api.get<MessagePage>('/topics/orders/messages?from=start&contains=KEY-77');
  assert.deepEqual(text.messages.map(idOf), [77, 770, 771, 772, 773, 774, 775, 776, 777, 778, 779]);
  assert.deepEqual([text.scanned, text.next], [1_000, null]);
  const header = await api.get<MessagePage>('/topics/orders/messages?contains=t500');
  assert.deepEqual(header.messages.map(idOf), [500]);
  assert.equal((await readAll('from=start&match=json.order.country=="DE"&limit=30')).ids.length, 100);
  const item = await api.get<MessagePage>('/topics/orders/messages?match=json.order.items[0].id==42');
  assert.deepEqual(item.messages.map(idOf), [21]);
  assert.equal(await api.errorOf('GET', '/topics/orders/messages?where=order.country=DE'), '400 BAD_REQUEST');
});

test('large batches are searched concurrently in both directions', async () => {
  const producer = new Producer(await cluster.client(), { compression: 'lz4', batchSizeBytes: 400_000, lingerMs: 50 });
  const records = Array.from({ length: 30_000 }, (_, i) => ({ value: `{"id":${i}}`, timestamp: firstTime + i }));
  await Promise.all(records.map((record) => producer.send({ topic: 'large', ...record })));
  await producer.close();
  const found = async (query: string): Promise<unknown[]> => {
    let page = await api.get<MessagePage>(`/topics/large/messages?${query}`);
    const ids = page.messages.map(idOf);
    let { scanned } = page;
    // A search that runs out of time returns a cursor.
    while (page.next !== null && !query.includes('limit')) {
      page = await api.get<MessagePage>(`/topics/large/messages?${query}&cursor=${page.next}`);
      ids.push(...page.messages.map(idOf));
      scanned += page.scanned;
    }
    return [ids, scanned, page.next];
  };
  const [forward, backward, nothing, newest] = await Promise.all([
    found('from=start&match=json.id==29999'),
    found('match=json.id==7'),
    found('contains=nothing+like+it'),
    found('limit=2'),
  ]);
  assert.deepEqual(
    [forward, backward, nothing],
    [
      [[29_999], 30_000, null],
      [[7], 30_000, null],
      [[], 30_000, null],
    ],
  );
  assert.deepEqual(newest?.[0], [29_999, 29_998]);
});

test('a record is produced with key, headers and partition, and binary data is preserved', async () => {
  const value = { base64: Buffer.of(0, 255, 1).toString('base64') };
  const headers = [{ key: 'h', value: '<b>' }];
  const written = await api.send('POST', '/topics/binary/messages', { key: { text: 'k' }, value, headers, partition: 0 });
  assert.deepEqual(written, { partition: 0, offset: 0 });
  await api.send('POST', '/topics/binary/messages', { value: null });
  await api.send('POST', '/topics/binary/messages', { value: { text: 'ü'.repeat(40_000) } });
  const { messages } = await api.get<MessagePage>('/topics/binary/messages?from=start');
  assert.deepEqual(messages[0]?.value, { ...value, size: 3 });
  assert.deepEqual(messages[0]?.headers, [{ key: 'h', value: { text: '<b>', size: 3 } }]);
  assert.equal(messages[1]?.value, null);
  assert.deepEqual([messages[2]?.value?.size, messages[2]?.value?.isCut], [80_000, true]);
  for (const body of [{}, { value: 'text' }, { value: { base64: '!' } }, { value: null, partition: 7 }]) {
    assert.equal(await api.errorOf('POST', '/topics/binary/messages', body), '400 BAD_REQUEST', JSON.stringify(body));
  }
  assert.equal(await api.errorOf('POST', '/topics/nothing/messages', { value: null }), '404 UNKNOWN_TOPIC_OR_PARTITION');
});

test('a download has complete records in the JSON format of the CLI', async () => {
  const { text, headers } = await api.request('/api/v1/topics/binary/download');
  const lines = text.trimEnd().split('\n');
  assert.equal(headers['content-disposition'], 'attachment; filename="binary.ndjson"');
  assert.equal(lines.length, 3);
  assert.deepEqual((JSON.parse(lines[0] ?? '') as { value: unknown }).value, { base64: 'AP8B' });
  assert.equal((JSON.parse(lines[2] ?? '') as { value: string }).value.length, 40_000);
  const one = await api.request('/api/v1/topics/orders/download?partition=1&from=5&limit=1');
  assert.equal((JSON.parse(one.text) as { offset: number }).offset, 5);
});

test('the live tail streams new messages and counts those that it skips under load', async () => {
  const events = await api.events('/topics/busy/tail?contains=new');
  await cluster.waitFor('a tail that reads', async () => {
    await cluster.produce('busy', ['a new one']);
    return events.of<Message>('message').length > 0;
  });
  await cluster.produce(
    'busy',
    Array.from({ length: 1_000 }, (_, i) => (i % 2 === 0 ? 'new' : 'other')),
  );
  await cluster.waitFor(
    'a count of what was left out',
    async () => (events.of<TailProgress>('progress').at(-1)?.skipped ?? 0) > 0,
  );
  events.close();
  const { scanned, skipped } = events.of<TailProgress>('progress').at(-1) ?? { scanned: 0, skipped: 0 };
  assert.ok(scanned > skipped);
});
