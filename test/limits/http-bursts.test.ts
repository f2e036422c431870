/**
 * Tests that legitimate load near the limits is served: bursts, lagging readers, large records and a full registry.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { jsonRecords, plainJson, type Reply } from '../gateway/http-client.ts';
import { skipUnlessLinux } from './capped-broker.ts';
import { batchOf, headOf, HttpBroker, times } from './http-broker.ts';

let broker: HttpBroker;

const get = (path: string): Promise<Reply> => broker.api('mallory').request('GET', path);
const post = (path: string, body: object, type = plainJson): Promise<Reply> =>
  broker.api('mallory').request('POST', path, { body: JSON.stringify(body), type });

async function expectAllServed(count: number, ask: () => Promise<Reply>): Promise<void> {
  for (const { status, text } of await Promise.all(times(count, ask))) assert.equal(status, 200, text.slice(0, 300));
}

function burstTests(): void {
  test('bursts of writes and reads wait for memory', async () => {
    await broker.capped.createTopic('burst');
    const body = { records: times(4, () => ({ value: 'x'.repeat(900_000) })) };
    await expectAllServed(12, () => post('/topics/burst', body, jsonRecords));
    await expectAllServed(50, () => get('/topics/burst/partitions/0/records'));
  });

  test('300 long polls wait together, and all get the next record', async () => {
    await broker.capped.createTopic('idle');
    const polls = times(300, () => get('/topics/idle/partitions/0/records?timeout=60000'));
    await expectAllServed(1, () => get('/topics/idle/partitions/0/records?timeout=1000'));
    await broker.produce('idle', batchOf([Buffer.from('a')]));
    for (const { text } of await Promise.all(polls)) assert.match(text, /"offset":0/);
  });

  for (const [topic, recordBytes, perBatch] of [
    ['small-backlog', 1_000, 900],
    ['large-backlog', 900_000, 1],
  ] as const) {
    test(`streams that are not read do not starve their user: records of ${recordBytes} bytes`, async (context) => {
      await broker.capped.createTopic(topic);
      const batch = batchOf(times(perBatch, () => Buffer.alloc(recordBytes, 'a')));
      for (let i = 0; i < 12; i++) await broker.produce(topic, batch);
      context.after(() => broker.closeSockets());
      const path = `/topics/${topic}/events?from=earliest&format=text`;
      await Promise.all(times(100, () => broker.send(broker.apiPort, headOf(`GET ${path}`))));
      await broker.whenIdle();
      let next = 0;
      for await (const { data } of broker.api('mallory').events(path)) {
        assert.equal(data.offset, next);
        if (++next === 12 * perBatch) break;
      }
      assert.equal(next, 12 * perBatch);
      await post('/consumers/g', { name: topic, 'auto.offset.reset': 'earliest' });
      await post(`/consumers/g/instances/${topic}/assignments`, { partitions: [{ topic, partition: 0 }] });
      assert.match((await get(`/consumers/g/instances/${topic}/records?timeout=30000`)).text.slice(-100), /"offset":\d+/);
    });
  }
}

function turnTests(): void {
  test('a consumer redelivers the records of an interrupted response', async () => {
    await broker.capped.createTopic('cut');
    for (let i = 0; i < 30; i++) await broker.produce('cut', batchOf([Buffer.alloc(900_000, 'a')]));
    await post('/consumers/g', { name: 'cut', 'auto.offset.reset': 'earliest' });
    await post('/consumers/g/instances/cut/assignments', { partitions: [{ topic: 'cut', partition: 0 }] });
    const path = '/consumers/g/instances/cut/records?timeout=30000&max_bytes=1';
    const nextOffset = async (): Promise<number> => Number(/"offset":(\d+)/.exec((await get(path)).text)?.[1]);
    // Together, the responses exceed what the kernel buffers for a client that does not read.
    await broker.send(broker.apiPort, headOf(`GET ${path}`).repeat(16));
    await broker.whenIdle();
    const beforeCut = await nextOffset();
    broker.closeSockets();
    await broker.whenIdle();
    assert.ok((await nextOffset()) < beforeCut);
  });

  test('600 listings of 5,000 partitions that are not read do not exhaust the memory', async (context) => {
    await broker.capped.createTopic('wide', { partitions: 5_000 });
    const [, clusterId = ''] = /"cluster_id":"([^"]+)"/.exec((await get('/v3/clusters')).text) ?? [];
    context.after(() => broker.closeSockets());
    const head = headOf(`GET /v3/clusters/${clusterId}/topics/wide/partitions`);
    await Promise.all(times(600, () => broker.send(broker.apiPort, head)));
    assert.equal((await broker.api('alice').request('GET', '/topics/wide/partitions')).status, 200);
    await broker.whenIdle();
    await broker.capped.expectServing('alice');
  });

  for (const path of ['/topics/wide', '/topics/wide/partitions']) {
    test(`another user is served long before 300 requests for ${path} are`, async () => {
      let served = 0;
      const burst = times(300, async () => {
        assert.equal((await get(path)).status, 200);
        served++;
      });
      await Promise.race(burst);
      const before = served;
      const body = JSON.stringify({ records: [{ value: 1 }] });
      assert.equal((await broker.api('alice').request('POST', '/topics/alice', { body, type: jsonRecords })).status, 200);
      const meanwhile = served - before;
      await Promise.all(burst);
      assert.ok(before + meanwhile < 200, `${before} listings were served before alice's request, and ${meanwhile} during it`);
    });
  }

  test('60 streams that take turns with the memory each get every record once', async () => {
    await broker.capped.createTopic('turns');
    for (let i = 0; i < 2; i++) await broker.produce('turns', batchOf(times(900, () => Buffer.alloc(1_000, 'a'))));
    const countInOrder = async (): Promise<number> => {
      let next = 0;
      for await (const { data } of broker.api('mallory').events('/topics/turns/events?from=earliest&format=text')) {
        if (data.offset !== next || ++next === 1_800) break;
      }
      return next;
    };
    assert.deepEqual(new Set(await Promise.all(times(60, countInOrder))), new Set([1_800]));
  });
}

function readBackTests(): void {
  test('a consumer with waiting records does not return an empty list when its timeout is over', async () => {
    await broker.capped.createTopic('waiting');
    for (let i = 0; i < 5; i++) await broker.produce('waiting', batchOf([Buffer.alloc(900_000, 'a')]));
    await post('/consumers/g', { name: 'waiting', 'auto.offset.reset': 'earliest' });
    await post('/consumers/g/instances/waiting/assignments', { partitions: [{ topic: 'waiting', partition: 0 }] });
    const path = '/consumers/g/instances/waiting/records?max_bytes=1';
    assert.match((await get(`${path}&timeout=30000`)).text.slice(-100), /"offset":0/);
    for (let offset = 1; offset < 5; offset++) {
      assert.match((await get(`${path}&timeout=0`)).text.slice(-100), new RegExp(`"offset":${offset}`));
    }
    assert.equal((await get(`${path}&timeout=0`)).text, '[]');
  });

  for (const compression of ['producer', 'gzip']) {
    test(`the largest key and value are read back together: compression.type=${compression}`, async () => {
      const topic = `largest-${compression}`;
      await broker.capped.createTopic(topic, { configs: { 'max.message.bytes': '8000000', 'compression.type': compression } });
      const [key, value] = ['k', 'v'].map((letter) => letter.repeat(2 * 1024 * 1024 - 2));
      assert.match((await post(`/topics/${topic}`, { records: [{ key, value }] }, jsonRecords)).text, /"offset":0/);
      const { text } = await get(`/topics/${topic}/partitions/0/records`);
      const base64 = [key, value].map((data) => Buffer.from(JSON.stringify(data)).toString('base64'));
      assert.ok(text.includes(`"key":"${base64[0]}","value":"${base64[1]}"`), text.slice(0, 300));
      const { value: event } = await broker.api('mallory').events(`/topics/${topic}/events?from=earliest`).next();
      assert.ok((event as { data: { value: unknown } }).data.value === value);
    });
  }
}

function schemaTests(): void {
  test('an Avro array of 900,000 numbers is written and read', async () => {
    await broker.capped.createTopic('numbers');
    const id = await broker.register('numbers-value', '{"type":"array","items":"int"}');
    const type = 'application/vnd.kafka.avro.v2+json';
    await expectAllServed(1, () =>
      post('/topics/numbers', { value_schema_id: id, records: [{ value: times(900_000, () => 1) }] }, type),
    );
    const { value: event } = await broker.api('mallory').events('/topics/numbers/events?from=earliest&format=avro').next();
    assert.equal((event as { data: { value: number[] } }).data.value.length, 900_000);
  });

  test('a full registry takes a sixteenth of the memory, and a burst of lists is served', async () => {
    const register = (i: number): Promise<Reply> =>
      broker.tryRegister(`s${i}`, JSON.stringify({ type: 'fixed', name: 'a', size: 1, doc: `${i}${'x'.repeat(980_000)}` }));
    let reply = await register(0);
    for (let i = 1; i < 40 && reply.status === 200; i++) reply = await register(i);
    assert.match(reply.text, /42205.*67108864/);
    await expectAllServed(10, () => get('/schemas?limit=10'));
  });

  test('50 lists of large schemas are serialized in separate turns', async (context) => {
    context.after(() => broker.closeSockets());
    const stallMs = await broker.capped.longestStallMs(async () => {
      await Promise.all(times(50, () => broker.send(broker.apiPort, headOf('GET /schemas?limit=20'))));
      await broker.whenIdle();
    });
    assert.ok(stallMs < 1_500, `${stallMs} ms of CPU time`);
  });
}

describe('ordinary HTTP load on a broker with 1 GiB', { skip: skipUnlessLinux }, () => {
  before(async () => {
    broker = await HttpBroker.start();
  });
  after(() => broker.stop());
  burstTests();
  turnTests();
  readBackTests();
  schemaTests();
});
