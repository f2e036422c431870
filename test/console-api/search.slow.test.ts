/** Tests filter expressions and exports in the console API and in `consume`, which must agree. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { Message, MessagePage, TailProgress } from '@jackdaw/console';
import { dataCodecOf } from '@jackdaw/schemas';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

const bin = fileURLToPath(new URL('../../../packages/cli/bin/jackdaw.js', import.meta.url));
const schema = JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }] });
let cluster: TestCluster;
let api: ApiClient;

before(async () => {
  const topics = { orders: { partitions: 3 }, avro: {}, live: {}, empty: {}, odd: {}, copy: {}, large: {} };
  cluster = await startCluster({ topics, config: { 'admin.port': 0, 'schema.registry.port': 0 } });
  api = ApiClient.of(cluster);
  // Every tenth record has no amount.
  const records = Array.from({ length: 600 }, (_, i) => ({
    partition: i % 3,
    key: `key-${i}`,
    value: JSON.stringify(i % 10 === 0 ? { id: i } : { id: i, amount: i }),
    timestamp: Date.now() - 1_000 + i,
  }));
  await cluster.produce('orders', records);
  await api.send('POST', '/subjects/avro-value/versions', { text: schema });
  const codec = dataCodecOf({ id: 1, type: 'AVRO', text: schema, references: [] });
  const values = [2n ** 60n, 2n ** 60n + 1n].map((id) => ({ value: Buffer.from(codec.encode({ id })) }));
  await cluster.produce('avro', values);
});
after(() => cluster.stop());

async function jackdaw(args: readonly string[], input = ''): Promise<{ code: unknown; stdout: string; stderr: string }> {
  const child = spawn(process.execPath, [bin, ...args, '-b', cluster.bootstrapServers]);
  child.stdin.end(input);
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  return { code: child.exitCode, stdout, stderr };
}

const consume = (topic: string, ...args: string[]) => jackdaw(['consume', topic, '--from-beginning', '--exit', ...args]);
const match = (expression: string): string => `match=${encodeURIComponent(expression)}`;
const download = async (topic: string, query: string) => (await api.request(`/api/v1/topics/${topic}/download?${query}`)).text;

test('pages count each unevaluated record once, in both directions', async () => {
  for (const from of ['start', 'end']) {
    const totals = { found: 0, unevaluated: 0 };
    let cursor: string | null = '';
    while (cursor !== null) {
      const query: string = `from=${from}&limit=23&cursor=${cursor}&${match('!(json.amount < 300)')}`;
      const page: MessagePage = await api.get(`/topics/orders/messages?${query}`);
      totals.found += page.messages.length;
      totals.unevaluated += page.unevaluated?.count ?? 0;
      if (page.unevaluated !== undefined) assert.equal(page.unevaluated.first.reason, 'the field amount is missing');
      cursor = page.next;
    }
    assert.deepEqual(totals, { found: 270, unevaluated: 60 }, from);
  }
});

test('a download and consume find the same records, and both report the unevaluated ones', async () => {
  const expression = 'json.amount > 595 || key == "key-0"';
  const lines = (await download('orders', match(expression))).trimEnd().split('\n');
  assert.match(lines.pop() ?? '', /"error":"59 record\(s\) were left out.*amount is missing/);
  const { code, stdout, stderr } = await consume('orders', '--match', expression, '-f', 'ndjson');
  assert.equal(lines.length, 5);
  assert.deepEqual(stdout.trimEnd().split('\n').toSorted(), lines.toSorted());
  assert.match(stderr, /offset \d+: the field amount is missing[^]*no result for 59 record/);
  assert.equal(code, 4);
  assert.match(await download('orders', `format=csv&${match(expression)}`), /,"59 record\(s\) were left out.*\n$/);

  const guarded = 'has(json.amount) && json.amount > 595';
  assert.deepEqual(await consume('orders', '--match', guarded, '--contains', 'KEY-597', '-f', '%k'), {
    code: 0,
    stdout: 'key-597\n',
    stderr: '',
  });
  assert.equal((await download('orders', `${match(guarded)}&contains=KEY-597`)).trimEnd().split('\n').length, 1);
});

test('expressions and CSV use decoded fields, with exact 64-bit integers', async () => {
  const expression = `json.id == ${2n ** 60n + 1n}`;
  const csv = await download('avro', `format=csv&${match(expression)}`);
  assert.match(csv, /^\ufefftopic,partition,.*\n"avro",0,1,.*"\{""id"":1152921504606846977\}".*\n$/);
  const registry = ['--schema-registry', cluster.schemaRegistryUrl];
  assert.equal((await consume('avro', '--match', expression, '-f', 'csv', ...registry)).stdout, csv.slice(1));
  assert.match((await consume('avro', '--match', expression, '-f', 'csv', '--raw', ...registry)).stdout, /,0,1,.*"0x0000000001/);
  assert.match(await download('avro', 'format=csv'), /1152921504606846976[^]*1152921504606846977/);
});

test('a tail applies the expression and counts unevaluated records', async (context) => {
  const events = await api.events(`/topics/live/tail?from=start&${match('json.n > 1')}`);
  context.after(() => events.close());
  await cluster.produce('live', ['{"n":1}', 'text', '{"n":2}']);
  await cluster.waitFor('the progress', () => Promise.resolve(events.of<TailProgress>('progress').at(-1)?.scanned === 3));
  assert.deepEqual(
    events.of<Message>('message').map(({ offset }) => offset),
    [2],
  );
  const first = { partition: 0, offset: 1, reason: 'the field n is missing' };
  assert.deepEqual(events.of<TailProgress>('progress').at(-1)?.unevaluated, { count: 1, first });
});

test('an invalid expression or format is rejected before anything is read', async () => {
  for (const route of ['messages', 'tail', 'download', 'filter']) {
    const { status, text: body } = await api.request(`/api/v1/topics/empty/${route}?${match('key = 1')}`);
    assert.equal(status, 400, route);
    assert.match(body, /at character 5: .*compare with ==/);
  }
  assert.equal(await api.errorOf('GET', '/topics/empty/download?format=xlsx'), '400 BAD_REQUEST');
  const { code, stderr } = await consume('empty', '--match', 'key = 1');
  assert.equal(code, 2);
  assert.match(stderr, /--match: invalid expression at character 5/);
  assert.match((await consume('empty', '-f', 'csv', '-o', 'json')).stderr, /csv cannot be combined with --output json/);
});

test('produce restores a download byte for byte, and rejects one that reports missing records', async () => {
  const headers = [
    { key: 'h', value: Uint8Array.of(0x80) },
    { key: 'h', value: null },
  ];
  await cluster.produce('odd', [
    { key: Uint8Array.of(0xff, 0), value: null, headers, timestamp: Date.now() - 5_000 },
    { key: '', value: '\ufeff=1\r\n\0' },
  ]);
  assert.equal((await jackdaw(['produce', 'copy', '-f', 'json'], await download('odd', ''))).code, 0);
  assert.equal(await download('copy', ''), (await download('odd', '')).replaceAll('"odd"', '"copy"'));
  const { stderr } = await jackdaw(['produce', 'copy', '-f', 'json'], await download('odd', match('json.a == 1')));
  assert.match(stderr, /the download reports missing records: 2 record/);
});

test('the scanning thread has room for the largest JSON and the most escapes that the limits allow', async () => {
  const maps = `[${'{},'.repeat(99_998)}{}]`;
  await cluster.produce('large', [{ key: maps, value: maps }]);
  await cluster.produce('large', ['"'.repeat(1_000_000)]);
  await cluster.produce('large', [';='.repeat(500_000)]);
  const page = await api.get<MessagePage>(`/topics/large/messages?${match('json != null && json == keyJson')}`);
  assert.deepEqual([page.messages.length, page.unevaluated], [1, undefined]);
  assert.ok((await download('large', 'format=csv')).endsWith(`;'=",,"null","text",\n`));
});

test('pages, downloads and consume select the same records by key and by time', async () => {
  await cluster.createTopic('filled', { partitions: 2 });
  const { id } = await api.send<{ id: number }>('POST', '/subjects/filled-key/versions', { text: '"string"' });
  const encoded = Buffer.from(dataCodecOf({ id, type: 'AVRO', text: '"string"', references: [] }).encode('a'));
  const records = [9, 2, 10, 1, 2].flatMap((day, i) =>
    [encoded, 'a', 'b'].map((key, j) => ({ partition: j % 2, key, value: `${i}.${j}`, timestamp: Date.UTC(2026, 0, day) })),
  );
  await cluster.produce('filled', records);
  const query = 'key=a&since=2026-01-02&until=2026-01-03';
  const lines = (await download('filled', query)).trimEnd().split('\n').toSorted();
  assert.deepEqual(lines.map((line) => /"value":"(.*?)"/.exec(line)?.[1] ?? '').toSorted(), ['1.0', '1.1', '4.0', '4.1']);
  const options = ['--key', 'a', '--since', '2026-01-02', '--until', '2026-01-03', '-f', 'json', '--raw'];
  assert.deepEqual((await consume('filled', ...options)).stdout.trimEnd().split('\n').toSorted(), lines);
  for (const from of ['start', 'end'])
    assert.equal((await api.get<MessagePage>(`/topics/filled/messages?from=${from}&${query}`)).messages.length, 4, from);
  assert.equal(await download('filled', 'since=2026-02-01'), '');
  for (const invalid of ['since=yesterday', 'since=now&until=-1h'])
    assert.equal(await api.errorOf('GET', `/topics/filled/messages?${invalid}`), '400 BAD_REQUEST');
});
