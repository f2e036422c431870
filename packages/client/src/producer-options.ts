/**
 * Producer options. The defaults match Kafka's Java producer, except for `lingerMs`.
 */
import type { PartitionerName } from './key-partitioners.ts';

export type CompressionName = 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd';

export interface ProducerOptions {
  /** -1 waits for all in-sync replicas (the default), 1 for the leader, and 0 for no acknowledgement. */
  readonly acks?: -1 | 0 | 1;
  /** Prevents duplicates and reordering with sequence numbers. Requires acks -1, and is the default in that case. */
  readonly idempotent?: boolean;
  /** How long a batch waits for more records. The default, 0, sends it at the end of the current event-loop turn. */
  readonly lingerMs?: number;
  /** A batch is closed at this many bytes of records, before compression; default 16 KiB. */
  readonly batchSizeBytes?: number;
  /** Chooses the batch size by topic instead. Records without a key still move to another partition after `batchSizeBytes`. */
  readonly batchSizeBytesOf?: (topic: string) => number;
  /** The maximum size of a request. Default 1 MiB. */
  readonly maxRequestSizeBytes?: number;
  /** A larger record is rejected. Defaults to `maxRequestSizeBytes`, above which a record gets a request of its own. */
  readonly maxRecordSizeBytes?: number;
  /** Requests in flight to one broker; default 5. */
  readonly maxInFlight?: number;
  readonly compression?: CompressionName;
  /** The client whose hash of the key chooses the partition. Default `java`. */
  readonly partitioner?: PartitionerName;
  /** Sends each record to the next partition whatever its key, like Kafka's `RoundRobinPartitioner`. Default false. */
  readonly roundRobin?: boolean;
  /** A record fails when it is not acknowledged within this time; default 120 s. */
  readonly deliveryTimeoutMs?: number;
  /** How long the broker may wait for replication. Default 30 s. */
  readonly requestTimeoutMs?: number;
  /** Memory for unacknowledged records. `send` waits when it is full. Default 32 MiB. */
  readonly bufferBytes?: number;
  /** Whether to let the broker create a missing topic. Default true. */
  readonly autoCreateTopics?: boolean;
  /**
   * If the broker rejects a batch for some records or for its size, only the records at fault fail, and the others are sent
   * again in order. Requires idempotence. Default false.
   */
  readonly isolatesRejections?: boolean;
  /**
   * Returns the error for records whose topic or partition has been missing from the metadata for a second. By default they wait
   * for it until they time out, as in Kafka's producer.
   */
  readonly onTopicDeleted?: (topic: string) => Error;
}

/** A transactional producer is always idempotent and uses acks=all. */
export interface TransactionalProducerOptions extends Omit<ProducerOptions, 'acks' | 'idempotent' | 'isolatesRejections'> {
  /** A new producer with the same transactional id fences the previous one. */
  readonly transactionalId: string;
  /** The coordinator aborts a transaction that is open for longer; default 60 s. */
  readonly transactionTimeoutMs?: number;
}
