/** Fetches that could keep much more memory allocated, or use much more CPU time, than the size of their responses suggests. */
import assert from 'node:assert/strict';
import { nodeCodecs } from '@jackdaw/broker';
import { apis, encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { produce } from '../hardening/broker-probe.ts';
import type { RawConnection } from '../hardening/raw-connection.ts';
import { mebibyte, type CappedBroker } from './capped-broker.ts';
import { batchOf, flood, frameOf, limitTest, wideFetch } from './floods.ts';

/** Appends the batches to each partition, and then enough to another topic that none of them is in the tail cache. */
async function writeToDisk(broker: CappedBroker, topic: string, partitions: number, batches: readonly Uint8Array[]) {
  const topicId = await broker.createTopic(topic, { partitions });
  await broker.createTopic('filler', { partitions: 20 });
  const connection = await broker.open('flood');
  for (let partition = 0; partition < partitions; partition++) {
    for (const records of batches) assert.equal((await produce(connection, { topic, partition, records, acks: 1 })).errorCode, 0);
  }
  const records = batchOf(1_000_000);
  for (let partition = 0; partition < 20; partition++) await produce(connection, { topic: 'filler', partition, records });
  return topicId;
}

function expectPeakBelow(broker: CappedBroker, mebibytes: number): void {
  assert.ok(broker.peakRssBytes < mebibytes * mebibyte, `the peak was ${Math.round(broker.peakRssBytes / mebibyte)} MiB`);
}

limitTest('unread responses in which each partition has a small batch that precedes a large one', async (broker) => {
  await writeToDisk(broker, 'uneven', 60, [batchOf(60_000), batchOf(1_000_000)]);
  await flood(broker, 60, frameOf(apis.fetch, 12, { ...wideFetch('uneven', 60), maxBytes: 50 * mebibyte }));
  expectPeakBelow(broker, 500);
});

limitTest('unread responses with 300 KB from each partition', async (broker) => {
  await writeToDisk(broker, 'medium', 100, [batchOf(300_000)]);
  await flood(broker, 60, frameOf(apis.fetch, 12, { ...wideFetch('medium', 100), maxBytes: 50 * mebibyte }));
  expectPeakBelow(broker, 500);
});

limitTest('200 fetches that have read 10 MB and wait for more', async (broker) => {
  await writeToDisk(broker, 'short', 10, [batchOf(1_000_000)]);
  const frame = frameOf(apis.fetch, 12, { ...wideFetch('short', 10), minBytes: 50 * mebibyte, maxBytes: 50 * mebibyte });
  // One at a time, so that each gets a grant for all of the topic.
  for (let i = 0; i < 200; i++) {
    const beforeBytes = broker.readBytes;
    (await broker.open('flood')).send(frame);
    while (broker.readBytes - beforeBytes < 10_000_000) await new Promise(setImmediate);
  }
  expectPeakBelow(broker, 500);
});

limitTest('400 consumers that read tiny batches from disk do not starve another user', async (broker, t) => {
  const tiny = encodeBatch({ records: [{ key: null, value: null, timestamp: Date.now() }], codec: 0 }, nodeCodecs);
  await broker.createTopic('tiny');
  const writer = await broker.open('flood');
  const topicData = [{ name: 'tiny', partitionData: Array.from({ length: 10_000 }, () => ({ index: 0, records: tiny })) }];
  for (let i = 0; i < 3; i++)
    await writer.request({ ...apis.produce, version: 9, body: { acks: 1, timeoutMs: 60_000, topicData } });
  await writeToDisk(broker, 'cold', 1, [batchOf(1_000)]);
  const read = (connection: RawConnection, topic: string) =>
    connection.request({ ...apis.fetch, version: 12, body: wideFetch(topic, 1), timeoutMs: 120_000 });
  const connections: RawConnection[] = [];
  for (let i = 0; i < 400; i++) connections.push(await broker.open('flood'));
  const alice = await broker.open('alice');
  const flooding = { isOver: false, responses: 0 };
  const loops = connections.map(async (connection) => {
    for (; !flooding.isOver; flooding.responses++) await read(connection, 'tiny');
  });
  // Measured in the other user's responses, which does not depend on the speed of the machine.
  let mostOvertaken = 0;
  while (flooding.responses < 800) {
    const before = flooding.responses;
    const [partition] = (await read(alice, 'cold')).responses[0]?.partitions ?? [];
    assert.deepEqual([partition?.errorCode, (partition?.records?.length ?? 0) > 1_000], [ErrorCode.NONE, true]);
    mostOvertaken = Math.max(mostOvertaken, flooding.responses - before);
  }
  flooding.isOver = true;
  await Promise.all(loops);
  t.diagnostic(`overtaken by at most ${mostOvertaken} responses`);
  assert.ok(mostOvertaken < 100, `${mostOvertaken} responses went first`);
});

limitTest('fetches of 300 partitions from disk give up their memory while other fetches wait for it', async (broker) => {
  await writeToDisk(broker, 'wide', 300, [batchOf(2_000)]);
  const connections: RawConnection[] = [];
  for (let i = 0; i < 300; i++) connections.push(await broker.open('flood'));
  const counts: number[] = [];
  await Promise.all(
    connections.map(async (connection) => {
      const body = { ...wideFetch('wide', 300), maxBytes: 50 * mebibyte };
      const { responses } = await connection.request({ ...apis.fetch, version: 12, body, timeoutMs: 120_000 });
      const partitions = responses[0]?.partitions ?? [];
      assert.deepEqual([partitions.length, partitions.every(({ errorCode }) => errorCode === ErrorCode.NONE)], [300, true]);
      counts.push(partitions.filter(({ records }) => (records?.length ?? 0) > 0).length);
    }),
  );
  assert.ok(Math.min(...counts) > 0, 'a fetch returned no records');
  // Counted in partitions, which does not depend on the speed of the machine. A grant has room for all 300.
  const earliest = counts.slice(0, 20).toSorted((a, b) => a - b);
  assert.ok((earliest[10] ?? Infinity) < 150, `the first fetches read ${earliest.join(', ')} partitions`);
});
