/**
 * This broker's transaction coordinator. It maps each transactional id to a `__transaction_state` partition and its shard. The
 * shared coordinator runtime (`coordinators/coordinator-runtime.ts`) loads and writes the state, and `MarkerSender` sends the
 * markers.
 */
import { buggify } from '@jackdaw/base';
import { partitionFor, TransactionShard, type MarkerRequest, type NewProducerId, type Now } from '@jackdaw/coordinator';
import type { OpenPartitions, StateMemory, TransactionConfig, TransactionEvent } from '@jackdaw/coordinator';
import { internalTopics, transactionVersionFeature, type MetadataImage, type NumberKey } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';
import type { Coordinator } from '../coordinators/coordinator.ts';
import { CoordinatorRuntime, type AppendRecords, type CoordinatorRuntimeOptions } from '../coordinators/coordinator-runtime.ts';
import { LargeListings } from '../coordinators/large-listings.ts';
import type { Partition } from '../replica/partition.ts';

export const transactionsTopic = internalTopics.transactionState;

type RuntimeOptions = Omit<CoordinatorRuntimeOptions<TransactionShard>, 'topicName' | 'createShard'>;

export interface TransactionServiceOptions extends RuntimeOptions {
  readonly config: TransactionConfig;
  readonly memory: StateMemory;
  readonly image: () => MetadataImage;
  /** Allocates a producer id. Rejects with an error whose `errorCode` is a Kafka error code. */
  readonly nextProducerId: () => Promise<number>;
  readonly sendMarkers: (order: MarkerRequest) => void;
  readonly findOpenPartitions: () => OpenPartitions;
  readonly onEvent: (event: TransactionEvent, partition: number) => void;
}

export class TransactionService implements Coordinator {
  readonly listings = new LargeListings();
  readonly #options: TransactionServiceOptions;
  readonly #runtime: CoordinatorRuntime<TransactionShard>;

  constructor(options: TransactionServiceOptions) {
    this.#options = options;
    this.#runtime = new CoordinatorRuntime({
      ...options,
      topicName: transactionsTopic,
      createShard: (partition, append, leaderEpoch) => this.#createShard(partition, append, leaderEpoch),
    });
  }

  /** Returns the id's local shard, or an error code if the id has another coordinator or none yet. */
  shardOf(transactionalId: string): TransactionShard | ErrorCode {
    const partition = this.partitionOf(transactionalId);
    if (partition === null) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    if (buggify('broker: transaction coordinator pretends to be loading')) return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    return this.#runtime.shardAt(partition) ?? ErrorCode.NOT_COORDINATOR;
  }

  /** The partition of `__transaction_state` that an id belongs to; null while the topic does not exist. */
  partitionOf(transactionalId: string): number | null {
    const topic = this.#options.image().topicByName(transactionsTopic);
    return topic === null ? null : partitionFor(transactionalId, topic.partitions.size);
  }

  /** Whether this broker has loaded the partition, and has therefore resumed all of its decided transactions. */
  isLoaded(partition: number): boolean {
    return this.#runtime.shardAt(partition)?.isActive === true;
  }

  shards(): Iterable<TransactionShard> {
    return this.#runtime.shards();
  }

  now(): Now {
    return this.#runtime.now();
  }

  onRole(replica: Partition): void {
    this.#runtime.onRole(replica);
  }

  close(): void {
    this.#runtime.close();
  }

  #createShard(partition: number, append: AppendRecords, coordinatorEpoch: number): TransactionShard {
    const { config, memory, image, onEvent, sendMarkers, findOpenPartitions } = this.#options;
    const shard: TransactionShard = new TransactionShard({
      config,
      memory,
      coordinatorEpoch,
      append,
      transactionVersion: () => image().features.get(transactionVersionFeature) ?? 0,
      newProducerId: (use) => this.#newProducerId(shard, use),
      sendMarkers: (order) => {
        const onWritten = (): void => {
          shard.passTime(this.now());
          order.onWritten();
        };
        sendMarkers({ ...order, onWritten });
      },
      hasPartition: (topic, index) => image().topicByName(topic)?.partitions.has(index) === true,
      findOpenPartitions,
      onEvent: (event) => onEvent(event, partition),
    });
    return shard;
  }

  #newProducerId(shard: TransactionShard, use: Parameters<NewProducerId>[0]): void {
    const settle = (result: Parameters<typeof use>[0]): void => {
      shard.passTime(this.now());
      use(result);
    };
    this.#options.nextProducerId().then(
      (producerId) => settle({ producerId }),
      // If no producer id can be allocated, return an error that every client retries.
      () => settle({ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS }),
    );
  }
}

/** The coordinator's settings from the broker's configuration. */
export function transactionConfigOf(view: { number(name: NumberKey): number }): TransactionConfig {
  return {
    maxTimeoutMs: view.number('transaction.max.timeout.ms'),
    idExpirationMs: view.number('transactional.id.expiration.ms'),
    idExpirationCheckIntervalMs: view.number('transaction.remove.expired.transaction.cleanup.interval.ms'),
    commitTimeoutMs: view.number('request.timeout.ms'),
  };
}
