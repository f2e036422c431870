/**
 * Tests a consumer with `readsAhead` against a fake broker, whose partitions return two records for each fetch.
 */
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { test, type TestContext } from 'node:test';
import { ApiKey, encodeBatch, type FetchRequest } from '@jackdaw/protocol';
import { Cluster, Consumer } from '../src/index.ts';
import { startFakeBroker } from './fake-broker.ts';

const apiKeys = [
  { apiKey: ApiKey.Fetch, minVersion: 4, maxVersion: 12 },
  { apiKey: ApiKey.Metadata, minVersion: 0, maxVersion: 12 },
  { apiKey: ApiKey.ApiVersions, minVersion: 0, maxVersion: 3 },
];

interface Scene {
  readonly consumer: Consumer;
  /** The positions in each Fetch request, such as "0@2 1@0". */
  readonly fetches: readonly string[];
  readonly waitForFetches: (count: number) => Promise<void>;
  /** Polls one record, and returns its offset. */
  readonly next: () => Promise<number | undefined>;
}

/** `ends` has each partition's end offset. A fetch that finds no records gets no response, like a long poll. */
async function start(
  context: TestContext,
  ends: readonly number[],
  { corruptOffset = -1, readsAhead = true } = {},
): Promise<Scene> {
  const fetches: string[] = [];
  const events = new EventEmitter();
  const batchAt = (baseOffset: number): Uint8Array => {
    const batch = encodeBatch({ baseOffset, records: [0, 1].map(() => ({ key: null, value: Uint8Array.of(1) })) });
    return baseOffset === corruptOffset ? batch.fill(2, -2, -1) : batch;
  };
  const broker = await startFakeBroker(({ header, body, respond }) => {
    if (header.apiKey === ApiKey.ApiVersions) respond({ errorCode: 0, apiKeys, throttleTimeMs: 0 });
    else if (header.apiKey === ApiKey.Metadata) {
      const partitions = ends.map((_, i) => ({ errorCode: 0, partitionIndex: i, leaderId: 1, replicaNodes: [1], isrNodes: [1] }));
      const brokers = [{ nodeId: 1, host: '127.0.0.1', port: broker.port }];
      respond({ brokers, clusterId: 'fake', controllerId: 1, topics: [{ errorCode: 0, name: 't', partitions }] });
    } else {
      const requested = (body() as FetchRequest).topics.flatMap(({ partitions }) => partitions);
      const partitions = requested.map(({ partition, fetchOffset }) => {
        const highWatermark = ends[partition] ?? 0;
        const records = fetchOffset < highWatermark ? batchAt(fetchOffset) : null;
        return { partitionIndex: partition, errorCode: 0, highWatermark, abortedTransactions: null, records };
      });
      if (partitions.some(({ records }) => records !== null)) respond({ responses: [{ topic: 't', partitions }] });
      const positions = requested.map(({ partition, fetchOffset }) => `${partition}@${fetchOffset}`);
      fetches.push(positions.sort().join(' '));
      events.emit('fetch');
    }
    return true;
  });
  const cluster = await Cluster.connect({ bootstrapServers: broker.address });
  const consumer = new Consumer(cluster, { readsAhead, maxPollRecords: 1 });
  context.after(async () => {
    await consumer.close();
    await cluster.close();
    await broker.close();
  });
  consumer.assign(ends.map((_, partition) => ({ topic: 't', partition, start: 0 })));
  const waitForFetches = async (count: number): Promise<void> => {
    while (fetches.length < count) await once(events, 'fetch', { signal: AbortSignal.timeout(10_000) });
    // A round trip gives the consumer time to receive the last response.
    await cluster.fetchMetadata(['t']);
  };
  return { consumer, fetches, waitForFetches, next: async () => (await consumer.poll(10_000))[0]?.offset };
}

test('the next records are fetched while others are buffered, without moving the position', async (context) => {
  const { consumer, fetches, waitForFetches, next } = await start(context, [100]);
  assert.equal(await next(), 0);
  await waitForFetches(2);
  assert.equal(await next(), 1);
  assert.equal(consumer.position('t', 0), 2);
  await waitForFetches(2);
  assert.deepEqual(fetches, ['0@0', '0@2'], 'only one response is fetched ahead');
  assert.deepEqual([await next(), await next(), await next()], [2, 3, 4]);
});

test('a corrupt batch is reported only after the records before it', async (context) => {
  const { waitForFetches, next } = await start(context, [100], { corruptOffset: 2 });
  assert.equal(await next(), 0);
  await waitForFetches(2);
  assert.equal(await next(), 1);
  await assert.rejects(next(), /offset 2 fails its checksum/);
});

test('a seek discards the response that was fetched ahead', async (context) => {
  const { consumer, waitForFetches, next } = await start(context, [100]);
  await next();
  await waitForFetches(2);
  consumer.seek('t', 0, 50);
  assert.deepEqual([await next(), await next(), await next()], [50, 51, 52]);
});

test("an idle partition's long poll does not hold up another partition's backlog", async (context) => {
  const { waitForFetches, next } = await start(context, [8, 0]);
  for (let offset = 0; offset < 8; offset++) {
    assert.equal(await next(), offset);
    await waitForFetches(Math.min(4, 2 + (offset >> 1)));
  }
});

test("without readsAhead, an idle partition's long poll does not hold up another partition's backlog", async (context) => {
  const { fetches, next } = await start(context, [6, 0], { readsAhead: false });
  for (let offset = 0; offset < 6; offset++) assert.equal(await next(), offset);
  assert.deepEqual(fetches.slice(0, 3), ['0@0 1@0', '0@2 1@0', '0@4 1@0'], 'the idle partition is part of every fetch');
});
