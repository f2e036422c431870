/** Tests that batches near a topic's maximum size can be read through every route, even by many clients at once. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { codecGzip } from '@jackdaw/protocol';
import { plainJson, type Reply } from '../gateway/http-client.ts';
import { raisedBatchCeiling, skipUnlessLinux } from './capped-broker.ts';
import { batchOf, HttpBroker, times } from './http-broker.ts';

let broker: HttpBroker;

const values = (count: number): Buffer[] => times(count, () => Buffer.alloc(500_000, 'a'));
const firstOffsetOf = ({ json }: Reply): number | undefined => (json as { offset: number }[])[0]?.offset;

/** A request that waits 20 s for its turn gets a retriable error, which happens on a slow machine. */
async function retryingIfBusy<T extends { readonly text: string }>(request: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    const reply = await request();
    if (tries === 4 || !reply.text.includes('waited too long; retry')) return reply;
  }
}

async function firstEvents(topic: string): Promise<number[]> {
  const offsets: number[] = [];
  for await (const { data } of broker.api('mallory').events(`/topics/${topic}/events?from=earliest&format=text`)) {
    if (offsets.push(data.offset) === 4) break;
  }
  return offsets;
}

describe('large batches over HTTP on a broker with 1 GiB', { skip: skipUnlessLinux }, () => {
  before(async () => {
    broker = await HttpBroker.start([raisedBatchCeiling]);
    const configs = { 'max.message.bytes': '104000000', 'max.decompressed.message.bytes': '120000000' };
    for (const topic of ['plain', 'zipped', 'beyond']) await broker.capped.createTopic(topic, { configs });
    assert.deepEqual(await broker.produce('plain', batchOf(values(198))), [0]);
    assert.deepEqual(await broker.produce('zipped', batchOf(values(198), codecGzip)), [0]);
    assert.deepEqual(await broker.produce('beyond', batchOf(values(1), codecGzip)), [0]);
    assert.deepEqual(await broker.produce('beyond', batchOf(values(220), codecGzip)), [0]);
  });
  after(() => broker.stop());

  test('a consumer reads an uncompressed batch of 99 MB', async () => {
    const api = broker.api('mallory');
    const post = (path: string, body: object) => api.request('POST', path, { body: JSON.stringify(body), type: plainJson });
    await post('/consumers/g', { name: 'c', 'auto.offset.reset': 'earliest' });
    await post('/consumers/g/instances/c/assignments', { partitions: [{ topic: 'plain', partition: 0 }] });
    assert.equal(firstOffsetOf(await api.request('GET', '/consumers/g/instances/c/records?timeout=30000')), 0);
    await api.request('DELETE', '/consumers/g/instances/c');
  });

  test('18 reads, streams and console pages of 99 MB batches take turns', async () => {
    const pages = await broker.console('mallory');
    const readAll = async (topic: string): Promise<void> => {
      const [read, page, offsets] = await Promise.all([
        retryingIfBusy(() => broker.api('mallory').request('GET', `/topics/${topic}/partitions/0/records?offset=100`)),
        retryingIfBusy(() => pages.request('GET', `/api/v1/topics/${topic}/messages?limit=1`)),
        firstEvents(topic),
      ]);
      assert.equal(firstOffsetOf(read), 100, read.text.slice(0, 300));
      assert.match(page.text, /"offset":197/);
      assert.deepEqual(offsets, [0, 1, 2, 3]);
    };
    await Promise.all([...times(6, (i) => readAll(i < 4 ? 'plain' : 'zipped')), broker.expectServing()]);
  });

  test('a batch beyond the limit gets a non-retriable error, after the records before it', async () => {
    const path = '/topics/beyond/partitions/0/records';
    assert.equal(firstOffsetOf(await broker.api('mallory').request('GET', path)), 0);
    const { status, text } = await broker.api('mallory').request('GET', `${path}?offset=1`);
    assert.equal(status, 422);
    assert.match(text, /more than 104857600 bytes after decompression.*Kafka client/);
  });
});
