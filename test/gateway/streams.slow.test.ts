/** Tests streaming over HTTP: produce requests with a stream of records, and topics followed as server-sent events. */
import assert from 'node:assert/strict';
import { request } from 'node:http';
import { after, before, test } from 'node:test';
import { TransactionalProducer } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { HttpClient, plainJson, type ServerEvent } from './http-client.ts';

let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({
    brokers: 3,
    topics: { orders: { partitions: 6 }, letters: {}, odd: {}, checked: {} },
    config: { 'schema.registry.port': 0 },
  });
});
after(() => cluster.stop());

async function recordsPath(topic: string): Promise<string> {
  const { json } = await HttpClient.of(cluster).request('GET', '/v3/clusters');
  const { data } = json as { data: readonly { cluster_id: string }[] };
  return `/v3/clusters/${data[0]?.cluster_id}/topics/${topic}/records`;
}

interface ProduceResult {
  readonly error_code: number;
  readonly message?: string;
  readonly offset?: number;
  readonly value?: object;
}

test('each record of a produce stream gets its response before the next is sent', async () => {
  const port = cluster.broker(2).broker?.registryPort ?? 0;
  const path = await recordsPath('letters');
  const sent = request({ host: '127.0.0.1', port, path, method: 'POST', headers: { 'content-type': plainJson } });
  const results: ProduceResult[] = [];
  sent.flushHeaders();
  const response = await new Promise<AsyncIterable<string>>((resolve, reject) => {
    sent.on('error', reject).on('response', (found) => resolve(found.setEncoding('utf8')));
  });
  const lines = response[Symbol.asyncIterator]();
  const sendRecord = async (record: string): Promise<void> => {
    sent.write(record);
    const { value } = (await lines.next()) as { value: string };
    results.push(JSON.parse(value) as ProduceResult);
  };
  await sendRecord('{"key":{"type":"STRING","data":"a"},"value":{"type":"JSON","data":{"n":9007199254740993}}}');
  await sendRecord('{"value":{"type":"NOTHING","data":1}}\n');
  await sendRecord(
    '{"value":{"type":"BINARY","data":"AP8="},"headers":[{"name":"h","value":"/w=="}],"timestamp":"2026-01-31T12:00:00Z"}',
  );
  await sendRecord('{"value":{"type":"JSON","data":null}} ');
  sent.end();
  assert.equal((await lines.next()).done, true);
  assert.deepEqual(
    results.map(({ error_code: code, offset }) => [code, offset]),
    [
      [200, 0],
      [400, undefined],
      [200, 1],
      [200, 2],
    ],
  );
  const [first, second, third] = await cluster.messages('letters', { count: 3 });
  assert.deepEqual([String(first?.key), String(first?.value)], ['a', '{"n":9007199254740993}']);
  assert.deepEqual([second?.value, second?.timestamp], [Buffer.from([0, 255]), Date.UTC(2026, 0, 31, 12)]);
  assert.equal(third?.value, null);
});

test('a thousand records in one request get their responses in order', async () => {
  const body = Array.from({ length: 1_000 }, (_, i) => `{"partition_id":0,"value":{"type":"JSON","data":${i}}}`).join('');
  const { status, text } = await HttpClient.of(cluster).request('POST', await recordsPath('odd'), { body, type: plainJson });
  const offsets = text
    .trim()
    .split('\r\n')
    .map((line) => (JSON.parse(line) as ProduceResult).offset);
  assert.deepEqual([status, offsets], [200, Array.from({ length: 1_000 }, (_, i) => i)]);
});

test('an invalid record is rejected without being written, and the stream continues', async () => {
  const invalid: [object, number, RegExp][] = [
    [{ vaule: { type: 'STRING', data: 'a' } }, 400, /Unrecognized field: .?vaule/],
    [{ value: { type: 'STRING', dta: 'a' } }, 400, /Unrecognized field: .?dta.? of value/],
    [{ headers: [{ name: 'h', val: 'AA==' }] }, 400, /Unrecognized field: .?val.? in a header/],
    [{ headers: [{ value: 'AA==' }] }, 400, /a header needs a name/],
    [{ headers: Array.from({ length: 10_001 }, () => ({ name: 'h' })) }, 413, /more than \d+ headers/],
    [{ timestamp: 'yesterday' }, 400, /invalid timestamp .?yesterday/],
    [{ timestamp: '1960-01-31T12:00:00Z' }, 400, /1970 or later/],
  ];
  const records = [...invalid.map(([record]) => record), { value: { type: 'STRING', data: 'valid' } }];
  const body = records.map((record) => JSON.stringify(record)).join('');
  const { text } = await HttpClient.of(cluster).request('POST', await recordsPath('checked'), { body, type: plainJson });
  const results = text
    .trim()
    .split('\r\n')
    .map((line) => JSON.parse(line) as ProduceResult);
  for (const [index, [, code, message]] of invalid.entries()) {
    assert.match(results[index]?.message ?? '', message);
    assert.equal(results[index]?.error_code, code);
  }
  assert.deepEqual(await cluster.values('checked'), ['valid']);
});

test('a produce stream with a wrong cluster id or an empty body is rejected', async () => {
  const http = HttpClient.of(cluster);
  const send = async (path: string, body: string): Promise<string> => http.errorOf('POST', path, { body, type: plainJson });
  assert.equal(await send('/v3/clusters/other/topics/letters/records', '{}'), '404 404');
  assert.equal(await send(await recordsPath('letters'), ''), '422 42206');
});

test('an event stream resumes on another broker after a kill, without loss or duplicates', async () => {
  const total = 3_000;
  const got: ServerEvent[] = [];
  const producing = (async () => {
    for (let i = 0; i < total; i += 50) {
      await cluster.produce(
        'orders',
        Array.from({ length: 50 }, (_, j) => ({ key: `k${(i + j) % 20}`, value: String(i + j) })),
      );
    }
  })();
  let brokerId = 3;
  let last = '';
  while (got.length < total) {
    const path = last === '' ? '/topics/orders/events?from=earliest' : `/topics/orders/events?last-event-id=${last}`;
    try {
      for await (const event of HttpClient.of(cluster, brokerId).events(path)) {
        got.push(event);
        last = event.id;
        if (got.length === total) break;
        if (got.length === 500) await cluster.broker(3).kill();
      }
    } catch {
      // The killed broker refuses connections, so try the next one.
    }
    brokerId = 1 + (brokerId % 3);
  }
  await producing;
  const values = got.map(({ data }) => data.value as number);
  assert.equal(new Set(values).size, total);
  for (let key = 0; key < 20; key++) {
    const own = got.filter(({ data }) => data.key === `k${key}`).map(({ data }) => data.value as number);
    assert.deepEqual(
      own,
      own.toSorted((a, b) => a - b),
      `the records of k${key} are in order`,
    );
  }
  await cluster.broker(3).start();
});

test('an idle event stream sends its position every ten seconds as a heartbeat', async () => {
  const response = await HttpClient.of(cluster).open('GET', '/topics/letters/events');
  let text = '';
  for await (const chunk of response.setEncoding('utf8') as AsyncIterable<string>) {
    text += chunk;
    if (text.split('event: position').length > 2) break;
  }
  const [first, second] = text.matchAll(/^id: (.+)$/gm);
  assert.equal(first?.[1], second?.[1]);
});

test('an event stream starts at the requested position and uses the requested formats', async () => {
  await cluster.produce('odd', ['no json']);
  const take = async (path: string, count: number): Promise<ServerEvent['data'][]> => {
    const found: ServerEvent['data'][] = [];
    for await (const { data } of HttpClient.of(cluster).events(path)) if (found.push(data) === count) break;
    return found;
  };
  const [first] = await take('/topics/letters/events?from=earliest&format=binary&key_format=binary', 1);
  assert.deepEqual([first?.key, first?.value], ['YQ==', Buffer.from('{"n":9007199254740993}').toString('base64')]);
  const [odd] = await take('/topics/odd/events?last-event-id=&from=earliest&partition=0', 1_001).then((all) => all.slice(-1));
  assert.deepEqual(odd, {
    partition: 0,
    offset: 1_000,
    timestamp: (odd as unknown as { timestamp: number }).timestamp,
    key: null,
    value: 'no json',
    value_error: 'this value is not JSON; read it in binary format',
    headers: [],
  });
  const http = HttpClient.of(cluster);
  for (const query of ['from=never', 'format=avr', 'partition=6', 'last-event-id=5', 'isolation=all']) {
    assert.match(await http.errorOf('GET', `/topics/letters/events?${query}`), /^4\d\d 4\d+/, query);
  }
});

test('a partition is read without aborted records if the request asks for that', async () => {
  await cluster.createTopic('isolated', { partitions: 1 });
  const producer = await TransactionalProducer.open(await cluster.client(), { transactionalId: 'isolated' });
  for (const value of ['aborted', 'committed']) {
    producer.begin();
    await producer.send({ topic: 'isolated', value });
    await (value === 'aborted' ? producer.abort() : producer.commit());
  }
  await producer.close();
  assert.deepEqual(await cluster.values('isolated'), ['committed']);
  const offsetsOf = async (isolation: string): Promise<number[]> => {
    const path = `/topics/isolated/partitions/0/records?timeout=10000&isolation=${isolation}`;
    return ((await HttpClient.of(cluster).request('GET', path)).json as { offset: number }[]).map(({ offset }) => offset);
  };
  assert.deepEqual(await offsetsOf('read_committed'), [2]);
  assert.deepEqual(await offsetsOf('read_uncommitted'), [0, 2]);
});

test('a misspelled query parameter is rejected with the intended name, and other unknown ones are ignored', async () => {
  await cluster.createTopic('typos', { partitions: 1 });
  await cluster.produce('typos', [{ value: '1' }, { value: '2' }]);
  const http = HttpClient.of(cluster);
  const dryRun = await http.request('POST', '/topics/typos?dry_run=true');
  assert.match(`${dryRun.status} ${JSON.stringify(dryRun.json)}`, /^400 .*dry_run is not supported/);
  const typos = {
    '/topics/typos/events?partitions=0': 'partition',
    '/topics/typos/events?keyFormat=binary': 'key_format',
    '/topics/typos/events?isolation.level=read_committed': 'isolation',
    '/topics/typos/events?offset=5': 'last-event-id',
    '/topics/typos/partitions/0/records?isolationLevel=read_committed': 'isolation',
    '/topics/typos/partitions/0/records?ofset=1': 'offset',
    '/consumers/g/instances/c/records?maxBytes=1': 'max_bytes',
  };
  for (const [path, intended] of Object.entries(typos)) {
    const { status, json } = await http.request('GET', path);
    assert.equal(status, 400, path);
    assert.match(JSON.stringify(json), new RegExp(`did you mean ${intended}\\?`));
  }
  const firstEvent = async (query: string): Promise<ServerEvent | undefined> => {
    for await (const event of http.events(`/topics/typos/events?from=earliest&${query}`)) return event;
    return undefined;
  };
  const first = await firstEvent('_=1&r=2');
  const resumed = await firstEvent(`lastEventId=${first?.id}`);
  assert.deepEqual([first?.data.value, resumed?.data.value], [1, 2]);
});
