/**
 * The record source of an HTTP consumer: either a group subscription or manually assigned partitions.
 */
import {
  type Cluster,
  type CommitMember,
  commitOffsets,
  type ConsumedRecord,
  Consumer,
  type ConsumerOptions,
  fetchOffsets,
  GroupConsumer,
  partitionKey,
  type TopicPartition,
} from '@jackdaw/client';

export interface RecordSource {
  /** The group member to commit as. If omitted, offsets are committed without group membership. */
  readonly member?: CommitMember;
  readonly assignment: readonly TopicPartition[];
  poll(timeoutMs: number): Promise<ConsumedRecord[]>;
  /** Throws a RangeError when the partition is not assigned. */
  seek(topic: string, partition: number, offset: number): void;
  /** Returns undefined until the start position is known. */
  position(topic: string, partition: number): number | undefined;
  /** Commits the current positions, which reflect both `poll` and `seek`, but no record from `firstUnprocessedOffset` on. */
  commit(): Promise<void>;
  interrupt(): void;
  close(): Promise<void>;
}

export interface SourceSettings extends ConsumerOptions {
  readonly groupId: string;
  readonly autoCommit: boolean;
}

export interface SourceOptions extends SourceSettings {
  readonly firstUnprocessedOffset: (partition: TopicPartition) => number | undefined;
  /** The connection for commits without a member. The coordinator rejects a reset of their partitions while it is open. */
  readonly commitLane: string;
}

const autoCommitIntervalMs = 5_000;

export function memberOf(cluster: Cluster, topics: readonly string[], options: SourceOptions): RecordSource {
  return new GroupConsumer(cluster, { ...options, topics });
}

/** Creates a source for manually assigned partitions, starting at the group's committed offsets. */
export async function readerOf(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  options: SourceOptions,
): Promise<RecordSource> {
  const { groupId, autoOffsetReset = 'latest' } = options;
  const committed = await fetchOffsets(cluster, groupId, partitions);
  const byPartition = new Map(committed.map((one) => [partitionKey(one.topic, one.partition), one]));
  const consumer = new Consumer(cluster, options);
  consumer.assign(
    partitions.map(({ topic, partition }) => {
      const found = byPartition.get(partitionKey(topic, partition));
      return { topic, partition, start: found?.offset ?? (autoOffsetReset === 'earliest' ? 'earliest' : 'latest') };
    }),
  );
  return new PartitionReader(cluster, consumer, options);
}

class PartitionReader implements RecordSource {
  readonly #cluster: Cluster;
  readonly #consumer: Consumer;
  readonly #options: SourceOptions;
  #committedMs: number;

  constructor(cluster: Cluster, consumer: Consumer, options: SourceOptions) {
    this.#cluster = cluster;
    this.#consumer = consumer;
    this.#options = options;
    this.#committedMs = this.#nowMs();
  }

  get assignment(): readonly TopicPartition[] {
    return this.#consumer.assignment;
  }

  async poll(timeoutMs: number): Promise<ConsumedRecord[]> {
    if (this.#options.autoCommit && this.#nowMs() - this.#committedMs >= autoCommitIntervalMs) await this.commit();
    return this.#consumer.poll(timeoutMs);
  }

  seek(topic: string, partition: number, offset: number): void {
    this.#consumer.seek(topic, partition, offset);
  }

  position(topic: string, partition: number): number | undefined {
    return this.#consumer.position(topic, partition);
  }

  async commit(): Promise<void> {
    const { groupId, firstUnprocessedOffset, commitLane: lane } = this.#options;
    this.#committedMs = this.#nowMs();
    const offsets = this.assignment.flatMap(({ topic, partition }) => {
      const offset = this.#consumer.position(topic, partition);
      const limit = firstUnprocessedOffset({ topic, partition }) ?? Infinity;
      return offset === undefined ? [] : [{ topic, partition, offset: Math.min(offset, limit) }];
    });
    if (offsets.length === 0) return;
    for (const { error } of await commitOffsets(this.#cluster, groupId, { offsets, lane })) {
      if (error !== undefined) throw error;
    }
  }

  interrupt(): void {
    this.#consumer.interrupt();
  }

  async close(): Promise<void> {
    if (this.#options.autoCommit) await this.commit().catch(() => undefined);
    await this.#consumer.close();
  }

  #nowMs(): number {
    return this.#cluster.options.platform.clock.monotonicMs();
  }
}
