/**
 * Consumers that read every partition from the beginning, and helpers for recording polls.
 */
import { errorMessageOf } from '@jackdaw/base';
import { Consumer, listOffsets, partitionKey, TimeoutError } from '@jackdaw/client';
import type { Cluster, ConsumedRecord, ConsumerOptions } from '@jackdaw/client';
import type { HistoryEvent, Key } from '../history/history.ts';
import type { SimClient } from '../node/sim-client.ts';
import { rackOf } from '../node/sim-node.ts';
import { pick, type LogBounds, type WorkloadContext } from './context.ts';
import { recordCopied } from './copier.ts';
import { hasTransactions } from './plan.ts';
import { nameOf } from './values.ts';

const pollMs = 500;
const maxWaitMs = 500;

export function startReaders(context: WorkloadContext): void {
  for (let i = 1; i <= context.plan.workload.readers; i++) {
    const client = context.newClient(`reader-${i}`);
    context.run(client, 'read to the ends', async () => {
      const cluster = await context.connect(client);
      const options = { ...optionsOf(client), ...rackOptionOf(context, client) };
      const reader = new Reader(context, { name: client.name, cluster, isFinal: false, ...options });
      while (!reader.isAtEnds) await reader.poll();
      await reader.close();
    });
  }
}

/** Starts the final read, in which a new client reads everything again. */
export function startFinalRead(context: WorkloadContext): void {
  const client = context.newClient('final-reader');
  context.run(client, 'read everything', async () => {
    const cluster = await context.connect(client);
    // Fetch the end offsets again, because the first response may have come from a deposed leader.
    context.setEnds(await fetchLogBounds(context, cluster));
    const reader = new Reader(context, { name: client.name, cluster, isFinal: true, maxWaitMs });
    while (!reader.isAtEnds) await reader.poll();
    reader.recordAllRead();
    if (hasTransactions(context.plan.workload)) {
      await recordCopied(context, client, cluster);
      await readCommitted(context, cluster);
    }
    await reader.close();
  });
}

/** Repeats the final read with `read_committed`. */
async function readCommitted(context: WorkloadContext, cluster: Cluster): Promise<void> {
  const options = { name: 'final-committed-reader', isFinal: true, maxWaitMs, isolationLevel: 'read_committed' } as const;
  const reader = new Reader(context, { ...options, cluster });
  while (!reader.isAtEnds) await reader.poll();
  reader.recordAllRead();
}

/** Fetches every partition's start and end offsets. */
export async function fetchLogBounds({ partitions }: WorkloadContext, cluster: Cluster): Promise<LogBounds> {
  const where = partitions.map(({ topic, partition }) => ({ topic, partition }));
  const ends = await listOffsets(
    cluster,
    where.map((one) => ({ ...one, at: 'latest' as const })),
  );
  const starts = await listOffsets(
    cluster,
    where.map((one) => ({ ...one, at: 'earliest' as const })),
  );
  return { starts, ends };
}

/** Generates random consumer options. The limits are sometimes small, so that one record batch is returned over several polls. */
function optionsOf({ prng }: SimClient): ConsumerOptions {
  return {
    maxWaitMs,
    maxPollRecords: prng.chance(0.3) ? prng.between(1, 20) : 500,
    maxPartitionBytes: prng.chance(0.3) ? prng.between(100, 1_000) : 1_048_576,
    isolationLevel: prng.chance(0.5) ? 'read_committed' : 'read_uncommitted',
  };
}

/** Puts the consumer in a random broker's rack, if the run uses racks. */
function rackOptionOf({ plan }: WorkloadContext, { prng }: SimClient): ConsumerOptions {
  return plan.settings['replica.selector.class'] === undefined ? {} : { rack: rackOf(pick(prng, plan.nodes).id) };
}

interface ReaderOptions extends ConsumerOptions {
  readonly name: string;
  readonly cluster: Cluster;
  readonly isFinal: boolean;
}

class Reader {
  readonly #context: WorkloadContext;
  readonly #name: string;
  readonly #cluster: Cluster;
  readonly #isFinal: boolean;
  readonly #isCommitted: boolean;
  readonly #consumer: Consumer;

  constructor(context: WorkloadContext, { name, cluster, isFinal, ...options }: ReaderOptions) {
    this.#context = context;
    this.#name = name;
    this.#cluster = cluster;
    this.#isFinal = isFinal;
    this.#isCommitted = options.isolationLevel === 'read_committed';
    this.#consumer = new Consumer(cluster, { ...options, autoOffsetReset: 'none' });
    this.#assign();
  }

  /** Whether the consumer has reached the final end offset of every partition. */
  get isAtEnds(): boolean {
    const { ends, partitions } = this.#context;
    if (ends === null) return false;
    return partitions.every(
      ({ key, topic, partition }) => (this.#consumer.position(topic, partition) ?? -1) >= (ends.get(key) ?? Infinity),
    );
  }

  async poll(): Promise<void> {
    const { recorder } = this.#context;
    try {
      const records = await this.#consumer.poll(pollMs);
      const polled = { process: this.#name, isFinal: this.#isFinal, isCommitted: this.#isCommitted };
      for (const event of polledEvents(this.#context, records, polled)) recorder.add(event);
    } catch (error) {
      // A timeout only means that a partition has no leader yet. The next poll retries.
      if (error instanceof TimeoutError) return;
      const text = errorMessageOf(error);
      recorder.add({ op: 'read-error', process: this.#name, error: text, ...positionIn(text) });
      this.#assign();
    }
  }

  /** Records a final poll for every partition, so that empty partitions also count as fully read. */
  recordAllRead(): void {
    for (const { key } of this.#context.partitions) {
      const isCommitted = this.#isCommitted;
      this.#context.recorder.add({ op: 'poll', process: this.#name, key, records: [], isFinal: true, isCommitted });
    }
  }

  async close(): Promise<void> {
    await this.#consumer.close();
    await this.#cluster.close();
  }

  #assign(): void {
    const { partitions, recorder } = this.#context;
    this.#consumer.assign(partitions.map(({ topic, partition }) => ({ topic, partition, start: 'earliest' as const })));
    for (const { key } of partitions) recorder.add({ op: 'assign', process: this.#name, key });
  }
}

/** Converts polled records into one history event per partition. */
export function polledEvents(
  { plan }: WorkloadContext,
  polled: readonly ConsumedRecord[],
  poll: { readonly process: string; readonly isFinal: boolean; readonly isCommitted?: boolean },
): HistoryEvent[] {
  const byKey = new Map<Key, [number, string, number][]>();
  for (const { topic, partition, offset, value, leaderEpoch } of polled) {
    const key = partitionKey(topic, partition);
    const records = byKey.get(key) ?? [];
    records.push([offset, nameOf(value, plan.workload.recordBytes), leaderEpoch]);
    byKey.set(key, records);
  }
  return [...byKey].map(([key, records]) => ({ op: 'poll', ...poll, key, records }));
}

/** Parses the partition and offset from the client's out-of-range error message. */
function positionIn(text: string): { key?: Key; offset?: number } {
  const match = /^(.+)-(\d+): offset (\d+) is out of range$/.exec(text);
  return match === null ? {} : { key: partitionKey(match[1] as string, Number(match[2])), offset: Number(match[3]) };
}
