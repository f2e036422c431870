/**
 * This broker's share coordinators. Maps each group and topic partition to a partition of `__share_group_state` and to the
 * shard for it. The common coordinator runtime (`coordinators/coordinator-runtime.ts`) does the rest.
 */
import { noOwner, type EventLoop, type Limits } from '@jackdaw/base';
import {
  partitionFor,
  type ShareStateConfig,
  type ShareStateEvent,
  type ShareStateKey,
  shareStateKeyText,
  ShareStateShard,
} from '@jackdaw/coordinator';
import type { Now } from '@jackdaw/coordinator';
import { coordinatorTopics, type MetadataImage, type NumberKey } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';
import type { Coordinator } from '../coordinators/coordinator.ts';
import { CoordinatorRuntime, type AppendRecords, type CoordinatorRuntimeOptions } from '../coordinators/coordinator-runtime.ts';
import type { Partition } from '../replica/partition.ts';

type RuntimeOptions = Omit<CoordinatorRuntimeOptions<ShareStateShard>, 'topicName' | 'createShard'>;

/** Estimated memory of one stored range of records. */
const bytesPerBatch = 64;

export interface ShareStateServiceOptions extends RuntimeOptions {
  readonly limits: Limits;
  readonly config: ShareStateConfig;
  readonly image: () => MetadataImage;
  readonly onEvent: (event: ShareStateEvent, partition: number) => void;
}

export class ShareStateService implements Coordinator {
  readonly #options: ShareStateServiceOptions;
  readonly #runtime: CoordinatorRuntime<ShareStateShard>;
  /** The number of state batches (stored ranges of records) in all shards. */
  #batchCount = 0;

  constructor(options: ShareStateServiceOptions) {
    this.#options = options;
    this.#runtime = new CoordinatorRuntime({
      ...options,
      topicName: coordinatorTopics.share.name,
      createShard: (partition, append) => this.#createShard(partition, append),
    });
  }

  /**
   * Returns the local shard for a key, or an error code if this broker is not its coordinator or the topic does not exist yet.
   */
  shardOf(key: ShareStateKey): ShareStateShard | ErrorCode {
    const topic = this.#options.image().topicByName(coordinatorTopics.share.name);
    if (topic === null) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    return this.#runtime.shardAt(partitionFor(shareStateKeyText(key), topic.partitions.size)) ?? ErrorCode.NOT_COORDINATOR;
  }

  /** Returns the shards that have finished loading. */
  shards(): Iterable<ShareStateShard> {
    return this.#runtime.loadedShards();
  }

  /** Yields the position of every share partition in this broker's shards. */
  *positions(): ReturnType<ShareStateShard['positions']> {
    for (const shard of this.#runtime.loadedShards()) yield* shard.positions();
  }

  /** Yields the share partitions in this broker's shards that have records waiting to be dead-lettered. */
  *pendingDeadLetters(): Generator<ShareStateKey, void> {
    for (const shard of this.#runtime.loadedShards()) yield* shard.pendingDeadLetters();
  }

  get loop(): EventLoop {
    return this.#options;
  }

  now(): Now {
    return this.#runtime.now();
  }

  onRole(replica: Partition): void {
    this.#runtime.onRole(replica);
  }

  onTopicsDeleted(topicIds: ReadonlySet<string>): void {
    for (const shard of this.#runtime.loadedShards()) shard.onTopicsDeleted(topicIds, this.now());
  }

  close(): void {
    this.#runtime.close();
  }

  #createShard(partition: number, append: AppendRecords): ShareStateShard {
    const { config, limits, image, onEvent } = this.#options;
    const ledger = limits.ledgerOf('shareState');
    return new ShareStateShard({
      config,
      append,
      // Count only the coordinator's own batches, not what partition leaders have charged to the pool. Otherwise a full pool
      // would reject the very acknowledgements that free it.
      freeBatches: () => Math.floor(limits.valueOf('shareState') / bytesPerBatch) - this.#batchCount,
      onBatchesChanged: (change) => {
        this.#batchCount += change;
        ledger.add(noOwner, change * bytesPerBatch);
      },
      partitionCountOf: (topicId) => image().topicsById.get(topicId)?.partitions.size ?? 0,
      onEvent: (event) => onEvent(event, partition),
    });
  }
}

/** Reads the share coordinator's settings from the broker config. */
export function shareStateConfigOf(view: { number(name: NumberKey): number }): ShareStateConfig {
  return {
    updatesPerSnapshot: view.number('share.coordinator.snapshot.update.records.per.snapshot'),
    writeTimeoutMs: view.number('share.coordinator.write.timeout.ms'),
  };
}
