/**
 * Consumer options. The defaults match Kafka's Java consumer.
 */
import type { FetchedBytes, FetchedRecords, RecordPrefilter } from './fetched-batches.ts';
import type { TopicMetadata } from './metadata.ts';
import type { TopicPartition } from './records.ts';

/** Where to start: an offset, either end of the log, or the first record at or after a timestamp (ms since the Unix epoch). */
export type StartPosition = number | 'earliest' | 'latest' | { readonly timestamp: number };

export interface ConsumerOptions {
  readonly isolationLevel?: 'read_uncommitted' | 'read_committed';
  /** The broker waits this long for `minBytes`; default 500 ms. */
  readonly maxWaitMs?: number;
  readonly minBytes?: number;
  /** The maximum size of a fetch response. Default 50 MiB. */
  readonly maxBytes?: number;
  /** The maximum bytes per partition in a fetch response. Default 1 MiB. */
  readonly maxPartitionBytes?: number;
  /**
   * The offset reset policy. By default, a position that is out of range moves to the nearest end of the log, so that no
   * remaining record is skipped, and a group without a committed offset starts at the end.
   */
  readonly autoOffsetReset?: 'earliest' | 'latest' | 'none';
  /** Called when a position is out of range, before `autoOffsetReset` applies. */
  readonly onOffsetOutOfRange?: (partition: TopicPartition, offset: number) => void;
  /** The maximum number of records that one `poll` returns. Default 500. */
  readonly maxPollRecords?: number;
  /**
   * Fetches more of a backlog while `poll` is still returning the previous response, which doubles the memory for responses.
   * Cannot be combined with `decode`. Default false.
   */
  readonly readsAhead?: boolean;
  /**
   * Lets the built-in decoder skip records that the caller would discard. The last record of each batch is always returned, so
   * that a poll still shows that records are arriving.
   */
  readonly prefilter?: RecordPrefilter | undefined;
  /** The consumer's rack or zone. If the brokers allow it, the consumer fetches from a replica in that rack (KIP-392). */
  readonly rack?: string;
  /**
   * A custom decoder for fetched bytes, for callers that cannot block the event loop as the built-in one does. It may stop
   * early; the next fetch starts at the returned `nextOffset`.
   */
  readonly decode?: (fetched: FetchedBytes) => Promise<FetchedRecords>;
}

export interface Assignment extends TopicPartition {
  readonly start: StartPosition;
}

export interface GroupConsumerOptions extends ConsumerOptions {
  readonly groupId: string;
  readonly topics: readonly string[];
  /** Also subscribes to the topics that this function accepts. New topics are found when the metadata expires. */
  readonly includesTopic?: (topic: TopicMetadata) => boolean;
  /** In order of preference; default range, roundrobin. */
  readonly assignors?: readonly ('range' | 'roundrobin')[];
  /** Static membership (KIP-345). */
  readonly groupInstanceId?: string;
  readonly sessionTimeoutMs?: number;
  readonly rebalanceTimeoutMs?: number;
  readonly heartbeatIntervalMs?: number;
  /** Commits the positions every `autoCommitIntervalMs` and on close. Default true. */
  readonly autoCommit?: boolean;
  readonly autoCommitIntervalMs?: number;
  /**
   * Returns a partition's first record that `poll` has returned but the application may not have processed. No commit passes it.
   */
  readonly firstUnprocessedOffset?: (partition: TopicPartition) => number | undefined;
  /** Called after each successful commit with the committed offsets. */
  readonly onCommitted?: (offsets: readonly (TopicPartition & { readonly offset: number })[]) => void;
  /** Called after a rebalance, before the first record of the new assignment. */
  readonly onAssigned?: (partitions: readonly TopicPartition[]) => void;
  /** Called before partitions are revoked. With `autoCommit`, their positions have already been committed. */
  readonly onRevoked?: (partitions: readonly TopicPartition[]) => void;
}

/** `accept`: processed. `release`: redeliver to any member. `reject`: never redeliver. `renew`: extend the acquisition lock. */
export type AcknowledgeType = 'accept' | 'release' | 'reject' | 'renew';

/** The offset reset policy and isolation level of a share group are group configs, such as `share.auto.offset.reset`. */
export interface ShareConsumerOptions {
  readonly groupId: string;
  readonly topics: readonly string[];
  /** The maximum number of records that one `poll` returns. Default 500. */
  readonly maxPollRecords?: number;
  /** `batch_optimized` (the default) may exceed `maxPollRecords` to return whole batches. `record_limit` never does. */
  readonly acquireMode?: 'batch_optimized' | 'record_limit';
  /** How long a broker waits for records before it responds. Default 500 ms. */
  readonly maxWaitMs?: number;
  /** The maximum size of a fetch response. Default 50 MiB. */
  readonly maxBytes?: number;
  readonly rack?: string;
}

/**
 * Returns the options for reading a backlog quickly. A small poll keeps its records in the CPU's cache, but each poll also visits
 * every partition.
 */
export function bulkReadOptions(partitionCount: number): ConsumerOptions {
  return { readsAhead: true, maxPollRecords: Math.max(500, 10 * partitionCount) };
}
