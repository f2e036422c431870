/**
 * Reads a topic for a test: all of its records, or just enough to tell whether a consumer group has caught up.
 */
import { Consumer, fetchOffsets, listOffsets, type Cluster, type ConsumedRecord, type FoundOffset } from '@jackdaw/client';
import type { ReadOptions } from './api.ts';

type IsolationLevel = NonNullable<ReadOptions['isolationLevel']>;

const pollMs = 100;

/** Returns the latest offset of each partition of the topic. */
export async function endOffsets(client: Cluster, topic: string, isolationLevel: IsolationLevel): Promise<FoundOffset[]> {
  const { partitions } = await client.topic(topic, { isFresh: true });
  const queries = partitions.map(({ partition }) => ({ topic, partition, at: 'latest' as const }));
  return listOffsets(client, queries, { isolationLevel });
}

export async function readTopic(
  client: Cluster,
  topic: string,
  { count, timeoutMs, isolationLevel = 'read_committed' }: ReadOptions & { readonly timeoutMs: number },
): Promise<ConsumedRecord[]> {
  if (!['read_committed', 'read_uncommitted'].includes(isolationLevel))
    throw new TypeError(`isolationLevel must be 'read_committed' or 'read_uncommitted', not '${isolationLevel}'`);
  const consumer = new Consumer(client, { isolationLevel });
  const deadline = performance.now() + timeoutMs;
  try {
    const { partitions } = await client.topic(topic, { isFresh: true });
    consumer.assign(partitions.map(({ partition }) => ({ topic, partition, start: 'earliest' as const })));
    // Read up to the high watermark rather than the last stable offset. A transaction's commit is acknowledged before its markers
    // are written, so the last stable offset may still be below its records.
    const ends = count === undefined ? await endOffsets(client, topic, 'read_uncommitted') : [];
    const records: ConsumedRecord[] = [];
    while (count === undefined ? !hasReached(consumer, ends) : records.length < count) {
      if (performance.now() > deadline) {
        const reason = await explainTimeout(client, topic, isolationLevel);
        throw new Error(`timed out after reading ${records.length} of ${count ?? 'all'} records from ${topic}${reason}`);
      }
      for (const record of await consumer.poll(pollMs)) records.push(record);
    }
    return records;
  } finally {
    await consumer.close();
  }
}

async function explainTimeout(client: Cluster, topic: string, isolationLevel: IsolationLevel): Promise<string> {
  const total = async (level: IsolationLevel): Promise<number> =>
    (await endOffsets(client, topic, level)).reduce((sum, { offset }) => sum + offset, 0);
  const isOpen = await Promise.all([total(isolationLevel), total('read_uncommitted')]).then(
    ([stable, all]) => stable < all,
    () => false,
  );
  return isOpen ? ": a transaction is still open; end it, or pass { isolationLevel: 'read_uncommitted' }" : '';
}

/**
 * Whether the group has committed every record below `ends` that a consumer receives. Transaction markers and aborted records
 * have offsets too, so the committed offset may never reach the end.
 */
export async function hasCaughtUp(client: Cluster, group: string, ends: readonly FoundOffset[]): Promise<boolean> {
  const committed = new Map((await fetchOffsets(client, group, ends)).map(({ partition, offset }) => [partition, offset]));
  const behind = ends.filter(({ partition, offset }) => (committed.get(partition) ?? -1) < offset);
  if (behind.length === 0) return true;
  const consumer = new Consumer(client, { isolationLevel: 'read_committed', maxWaitMs: pollMs });
  try {
    const firsts = await listOffsets(
      client,
      behind.map(({ topic, partition }) => ({ topic, partition, at: 'earliest' as const })),
    );
    consumer.assign(
      firsts.map(({ topic, partition, offset }) => ({
        topic,
        partition,
        start: Math.max(offset, committed.get(partition) ?? 0),
      })),
    );
    const positions = (): string => behind.map(({ topic, partition }) => consumer.position(topic, partition)).join();
    const isUnread = ({ partition, offset }: ConsumedRecord): boolean =>
      behind.some((end) => end.partition === partition && offset < end.offset);
    // Poll until the end offsets are reached. Stop early if a poll makes no progress, which means that an open transaction is in
    // the way.
    for (let before = ''; !hasReached(consumer, behind) && positions() !== before;) {
      before = positions();
      if ((await consumer.poll(5 * pollMs)).some(isUnread)) return false;
    }
    return hasReached(consumer, behind);
  } finally {
    await consumer.close();
  }
}

function hasReached(consumer: Consumer, ends: readonly FoundOffset[]): boolean {
  return ends.every(({ topic, partition, offset }) => (consumer.position(topic, partition) ?? -1) >= offset);
}
