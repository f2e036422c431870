/**
 * A compacted topic for the client test suites. Most of its offsets no longer have a record, and empty batches cover the ranges
 * where whole batches were removed. A client must skip those, even when a fetch returns nothing else.
 */
import { Cluster, Consumer, listOffsets, Producer } from '@jackdaw/client';
import type { TestCluster } from '@jackdaw/testing';

/** A broker config that makes the log cleaner run often. The default backoff is 15 s. */
export const quickCleaner = { 'log.cleaner.backoff.ms': '100' };
/** A fetch size so small that each fetch returns a single batch. */
export const smallFetchBytes = 70;

const written = 60;
const keys = 5;
/** An upper bound on the records left after compaction: one per key, plus those in the active segment. */
export const maxRemainingRecords = 2 * keys;
const configs = {
  'cleanup.policy': 'compact',
  'min.cleanable.dirty.ratio': '0',
  // These index settings limit each segment to two batches.
  'index.interval.bytes': '0',
  'segment.index.bytes': '16',
};

/** The latest value of each key, which every consumer must end up with. */
export const newestValues: ReadonlyMap<string, string> = new Map(
  Array.from({ length: keys }, (_, i) => [`k${i}`, `v${written - keys + i}`]),
);

/** The value of the topic's last record. */
export const lastValue = `v${written - 1}`;

/** Creates the topic, produces to it and waits until it has been compacted. */
export async function createCompacted(cluster: TestCluster, topic: string): Promise<void> {
  await cluster.createTopic(topic, { configs });
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers });
  try {
    const producer = new Producer(client, { lingerMs: 0 });
    for (let i = 0; i < written; i++) await producer.send({ topic, partition: 0, key: `k${i % keys}`, value: `v${i}` });
    await producer.close();
    await cluster.waitFor('the compaction', async () => (await countOf(client, topic)) <= maxRemainingRecords);
  } finally {
    await client.close();
  }
}

async function countOf(client: Cluster, topic: string): Promise<number> {
  const [end] = await listOffsets(client, [{ topic, partition: 0, at: 'latest' }]);
  const consumer = new Consumer(client, {});
  let count = 0;
  try {
    consumer.assign([{ topic, partition: 0, start: 'earliest' }]);
    while ((consumer.position(topic, 0) ?? 0) < (end?.offset ?? 0)) count += (await consumer.poll(100)).length;
    return count;
  } finally {
    await consumer.close();
  }
}
