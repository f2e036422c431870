/**
 * The transaction coordinator's inputs and outputs. There is one `TransactionShard` for each partition of `__transaction_state`
 * that this broker leads.
 */
import type { ErrorCode } from '@jackdaw/protocol';
import type { StateMemory } from '../state-memory.ts';
import type { Append } from '../types.ts';

/** Transaction settings, named after Kafka's configs. Times are in milliseconds. */
export interface TransactionConfig {
  /** `transaction.max.timeout.ms`: the longest timeout that a producer may ask for. */
  readonly maxTimeoutMs: number;
  /** The idle time after which a transactional id is removed (`transactional.id.expiration.ms`). */
  readonly idExpirationMs: number;
  /** `transaction.remove.expired.transaction.cleanup.interval.ms` */
  readonly idExpirationCheckIntervalMs: number;
  /** How long a reply waits for its append to be committed. */
  readonly commitTimeoutMs: number;
}

/** Kafka's defaults. */
export const defaultTransactionConfig: TransactionConfig = {
  maxTimeoutMs: 900_000,
  idExpirationMs: 7 * 24 * 3_600_000,
  idExpirationCheckIntervalMs: 3_600_000,
  commitTimeoutMs: 5_000,
};

/** Kafka's transaction states, except `Dead` and `PrepareEpochFence`, which are never written to the log. */
export type TransactionStatus = 'Empty' | 'Ongoing' | 'PrepareCommit' | 'PrepareAbort' | 'CompleteCommit' | 'CompleteAbort';

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** Partitions by topic. */
export type PartitionSet = ReadonlyMap<string, ReadonlySet<number>>;

/** The partitions in which each producer id has an open transaction. */
export type OpenPartitions = Pick<ReadonlyMap<number, readonly TopicPartition[]>, 'get'>;

export interface ProducerIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** The immutable state of a transactional id. Each transition creates a new value. */
export interface TransactionValue extends ProducerIdentity {
  /** The producer id before the last id change or completed transaction, or −1 if there is none. */
  readonly previousProducerId: number;
  /** The id that replaces an exhausted `producerId` once the markers are written, or −1. */
  readonly nextProducerId: number;
  /**
   * The epoch before the last bump, if the producer that had it may continue with the new epoch. It is −1 if that producer is
   * fenced. As in Kafka, it is not persisted.
   */
  readonly lastProducerEpoch: number;
  readonly timeoutMs: number;
  readonly status: TransactionStatus;
  readonly partitions: PartitionSet;
  /** The transaction's wall-clock start time, or −1 before the first one. */
  readonly startMs: number;
  readonly lastUpdateMs: number;
  /** The protocol version of the last transition: 2 with per-transaction epochs (KIP-890), otherwise 0. */
  readonly clientVersion: number;
}

/** A request to write transaction markers, retried until every partition has one. */
export interface MarkerRequest extends ProducerIdentity {
  readonly transactionalId: string;
  readonly coordinatorEpoch: number;
  readonly isCommit: boolean;
  /** The transaction protocol version, which determines how partitions validate the marker's epoch (KIP-1228). */
  readonly transactionVersion: number;
  readonly partitions: readonly TopicPartition[];
  /** Returns false once the markers are no longer needed, so that retries can stop. */
  readonly shouldRetry: () => boolean;
  /** Called once every partition has its marker or is known not to need one. */
  readonly onWritten: () => void;
}

/** Allocates an unused producer id. Calls back asynchronously, exactly once, with the id or an error code. */
export type NewProducerId = (use: (result: { readonly producerId: number } | { readonly errorCode: ErrorCode }) => void) => void;

export type TransactionEvent =
  | {
      readonly kind: 'producer-initialized';
      readonly transactionalId: string;
      readonly producerId: number;
      readonly producerEpoch: number;
    }
  | {
      readonly kind: 'transaction-ended';
      readonly transactionalId: string;
      readonly isCommit: boolean;
      readonly durationMs: number;
    }
  | {
      readonly kind: 'transaction-timed-out';
      readonly transactionalId: string;
      readonly producerId: number;
      readonly timeoutMs: number;
    }
  | {
      readonly kind: 'producer-fenced';
      readonly transactionalId: string;
      readonly producerId: number;
      readonly producerEpoch: number;
    }
  | { readonly kind: 'producer-id-retired'; readonly transactionalId: string; readonly producerId: number }
  /** The log has lost records, so the producer ids of `staleIds` transactional ids are about to be retired. */
  | { readonly kind: 'transaction-state-lost'; readonly staleIds: number }
  | { readonly kind: 'ids-expired'; readonly count: number }
  | { readonly kind: 'transaction-append-failed'; readonly transactionalId: string; readonly errorCode: ErrorCode }
  | { readonly kind: 'transaction-record-skipped'; readonly recordType: number };

export interface TransactionShardOptions {
  readonly config: TransactionConfig;
  /** The leader epoch of this shard's partition. Markers from an older coordinator are rejected (C5). */
  readonly coordinatorEpoch: number;
  /** Returns the `transaction.version` feature level. */
  readonly transactionVersion: () => number;
  readonly append: Append;
  /** If omitted, there is no limit. */
  readonly memory?: StateMemory | undefined;
  readonly newProducerId: NewProducerId;
  readonly sendMarkers: (order: MarkerRequest) => void;
  readonly hasPartition: (topic: string, partition: number) => boolean;
  /**
   * Asks the data partitions for their open transactions. Called only if the coordinator's log has lost records. The result may
   * be incomplete.
   */
  readonly findOpenPartitions: () => OpenPartitions;
  readonly onEvent: (event: TransactionEvent) => void;
}

/** Counts for gauge metrics. */
export interface TransactionCounts {
  readonly ids: number;
  readonly idsByStatus: ReadonlyMap<TransactionStatus, number>;
  readonly pendingAppends: number;
  /** The number of decided transactions that are waiting to retry a failed append. */
  readonly appendRetries: number;
}
