/**
 * The record sources of `jackdaw consume`: manually assigned partitions, or membership in a consumer group.
 */
import { pushAll } from '@jackdaw/base';
import {
  bulkReadOptions,
  Consumer,
  GroupConsumer,
  partitionKey,
  type Cluster,
  type ConsumedRecord,
  type ConsumerOptions,
  type GroupConsumerOptions,
  type TopicPartition,
} from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { UsageError } from '../failure.ts';
import { startsOf, type OffsetRange } from '../input/start-offset.ts';
import { shellQuote } from '../invocation.ts';

export interface RecordSource {
  /** Warnings to show before the first record. */
  readonly warnings: readonly string[];
  /** The assigned partitions. Empty for a group, whose assignment changes. */
  readonly partitions: readonly TopicPartition[];
  /** The offset at which to stop reading each partition, keyed by `partitionKey`. Absent if the source is unbounded. */
  readonly ends?: ReadonlyMap<string, number>;
  /** True if every record must be printed, because a skipped one would be lost to the other members of a share group. */
  readonly mustPrintAll?: boolean;
  /** May commit or acknowledge all earlier records, so call it only after their output has been written. */
  poll(timeoutMs: number): Promise<ConsumedRecord[]>;
  position(one: TopicPartition): number | undefined;
  /** Stops fetching a partition that has been read to its end. Waiting for its next records would hold up the others. */
  finish?(one: TopicPartition): void;
  /** Wakes up a blocked `poll`. */
  interrupt(): void;
  close(end: SourceEnd): Promise<void>;
}

/** Reports which polled records were printed, so that a group does not commit the others. */
export interface SourceEnd {
  /** Records from the last poll that were printed or filtered out. Empty if that poll failed. */
  readonly handled: readonly ConsumedRecord[];
  /** False if the output failed, in which case it is unknown how much of it was read. */
  readonly isOutputWhole: boolean;
}

export interface SourceOptions {
  readonly cluster: Cluster;
  readonly topics: readonly string[];
  readonly range: OffsetRange;
  readonly isolationLevel: 'read_uncommitted' | 'read_committed';
  readonly partitions: readonly number[] | undefined;
  readonly warn: (text: string) => void;
}

/**
 * Returns the consumer options for continuing, with a warning, when a position is outside the log. With `nearest`, the consumer
 * skips no remaining record, but a new group starts at the end.
 */
export function resetWithWarning(
  autoOffsetReset: 'earliest' | 'latest' | 'nearest',
  warn: SourceOptions['warn'],
): ConsumerOptions {
  return {
    ...(autoOffsetReset !== 'nearest' && { autoOffsetReset }),
    onOffsetOutOfRange: ({ topic, partition }, offset) =>
      warn(
        `${topic}-${partition} no longer has offset ${offset}; records may be missing. Reset to the ${autoOffsetReset} offset`,
      ),
  };
}

export async function openPartitions(options: SourceOptions, prefilter?: ConsumerOptions['prefilter']): Promise<RecordSource> {
  const { cluster, range, isolationLevel, warn } = options;
  const all = await selectedPartitions(options);
  const consumer = new Consumer(cluster, {
    isolationLevel,
    prefilter,
    ...bulkReadOptions(all.length),
    ...resetWithWarning('earliest', warn),
  });
  const { assignments, warnings } = await startsOf({ cluster, isolationLevel }, all, range);
  consumer.assign(assignments);
  return assignedSource(consumer, warnings);
}

/** Lists the partitions that `--partition` selects in each topic. Throws if one does not exist. */
export async function selectedPartitions({ cluster, topics, partitions }: SourceOptions): Promise<TopicPartition[]> {
  const all: TopicPartition[] = [];
  for (const topic of topics) {
    const known = (await cluster.topic(topic)).partitions.map((one) => one.partition);
    const missing = (partitions ?? []).find((number) => !known.includes(number));
    if (missing !== undefined)
      throw new UsageError(`${topic} has no partition ${missing}`, `it has ${known.length} partition(s), numbered from 0`);
    pushAll(
      all,
      (partitions ?? known).map((partition) => ({ topic, partition })),
    );
  }
  return all;
}

/** Returns a source for a consumer that has been assigned its partitions. */
export function assignedSource(consumer: Consumer, warnings: readonly string[]): RecordSource {
  return {
    warnings,
    partitions: consumer.assignment,
    poll: (timeoutMs) => consumer.poll(timeoutMs),
    position: ({ topic, partition }) => consumer.position(topic, partition),
    finish: (one) => consumer.pause([one]),
    interrupt: () => consumer.interrupt(),
    close: () => consumer.close(),
  };
}

export async function openGroup(options: SourceOptions, groupId: string): Promise<RecordSource> {
  const { cluster, topics, range, isolationLevel, partitions } = options;
  const { start } = range;
  if (partitions !== undefined)
    throw new UsageError('--partition cannot be combined with --group, because the group assigns the partitions');
  if ((start !== 'earliest' && start !== 'latest') || range.untilTimestamp !== undefined) {
    throw new UsageError(
      'with --group, --offset must be start or end, and applies only to partitions without a committed offset',
      `to change the group's offsets, use \`jackdaw group reset-offsets ${shellQuote(groupId)}\``,
    );
  }
  const known = await cluster.fetchMetadata(topics);
  const missing = known.topics.filter((topic) => topic.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  return groupSource(
    cluster,
    { groupId, topics, isolationLevel, ...resetWithWarning(start === 'latest' ? 'nearest' : start, options.warn) },
    missing.map((topic) => `topic "${topic.name}" does not exist; waiting for it to be created`),
  );
}

/** Returns a source that joins the group at its first poll. */
export function groupSource(cluster: Cluster, options: GroupConsumerOptions, warnings: readonly string[]): RecordSource {
  /** The first offset per partition returned since the last commit. */
  const handedOut = new Map<string, FirstOffset>();
  const consumer = new GroupConsumer(cluster, { ...options, readsAhead: true, onCommitted: () => handedOut.clear() });
  let lastPolled: ConsumedRecord[] = [];
  const close = async ({ handled, isOutputWhole }: SourceEnd): Promise<void> => {
    const done = new Set(handled);
    const rest = lastPolled.filter((record) => !done.has(record));
    const assigned = new Set(consumer.assignment.map((one) => partitionKey(one.topic, one.partition)));
    const unread = isOutputWhole ? addFirstOffsets(new Map(), rest) : handedOut;
    for (const [key, one] of unread) if (assigned.has(key)) consumer.seek(one.topic, one.partition, one.offset);
    await consumer.close();
  };
  return {
    warnings,
    partitions: [],
    poll: async (timeoutMs) => {
      lastPolled = [];
      lastPolled = await consumer.poll(timeoutMs);
      addFirstOffsets(handedOut, lastPolled);
      return lastPolled;
    },
    position: () => undefined,
    interrupt: () => consumer.interrupt(),
    close,
  };
}

interface FirstOffset extends TopicPartition {
  readonly offset: number;
}

/** Records the first offset of each partition that is not in the map yet. */
function addFirstOffsets(first: Map<string, FirstOffset>, records: readonly ConsumedRecord[]): Map<string, FirstOffset> {
  for (const { topic, partition, offset } of records) {
    const key = partitionKey(topic, partition);
    if (!first.has(key)) first.set(key, { topic, partition, offset });
  }
  return first;
}
