/**
 * This broker's group coordinator. It maps each group to a `__consumer_offsets` partition and its shard. The shared coordinator
 * runtime (`coordinators/coordinator-runtime.ts`) does the rest.
 */
import { buggify, type Limits, type Randomness } from '@jackdaw/base';
import {
  defaultGroupConfig,
  GroupShard,
  OffsetJumps,
  partitionFor,
  StandaloneConsumers,
  type GroupConfig,
  type GroupEvent,
} from '@jackdaw/coordinator';
import type {
  AddedPartitionsMode,
  ConsumerGroupConfig,
  DeletedTopic,
  EndOfTransaction,
  GroupGrowth,
  Now,
  ShareGroupConfig,
  StateMemory,
  StreamsGroupConfig,
} from '@jackdaw/coordinator';
import type { ConfigView, MetadataDelta, MetadataImage } from '@jackdaw/metadata';
import { consumerGroupMetadataKey, ErrorCode, streamsGroupMetadataKey } from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import type { Coordinator } from '../coordinators/coordinator.ts';
import { CoordinatorRuntime, type AppendRecords, type CoordinatorRuntimeOptions } from '../coordinators/coordinator-runtime.ts';
import { LargeListings } from '../coordinators/large-listings.ts';
import type { Partition, ProducerState } from '../replica/partition.ts';
import { GroupTopics } from './group-topics.ts';
import { RebalanceCount } from './rebalance-count.ts';
import { type ShareStateKeeper, shareStatePort } from './share-groups.ts';

export const offsetsTopic = '__consumer_offsets';

type RuntimeOptions = Omit<CoordinatorRuntimeOptions<GroupShard>, 'topicName' | 'createShard'>;

export interface GroupServiceOptions extends RuntimeOptions {
  readonly random: Randomness;
  readonly config: GroupConfig;
  readonly addedPartitions?: () => AddedPartitionsMode;
  /** If omitted, the default limits apply. */
  readonly limits?: Limits;
  /** If omitted, memory is not limited. */
  readonly memory?: StateMemory;
  /** Returns the current settings of a KIP-848 group. */
  readonly consumerConfigOf: (groupId: string) => ConsumerGroupConfig;
  readonly shareConfigOf: (groupId: string) => ShareGroupConfig;
  readonly streamsConfigOf: (groupId: string) => StreamsGroupConfig;
  readonly shareStates: ShareStateKeeper;
  readonly image: () => MetadataImage;
  readonly onEvent: (event: GroupEvent, partition: number) => void;
}

export class GroupService implements Coordinator {
  readonly #options: GroupServiceOptions;
  readonly #runtime: CoordinatorRuntime<GroupShard>;
  readonly #topics: GroupTopics;
  readonly #standaloneConsumers = new StandaloneConsumers();
  readonly jumps = new OffsetJumps();
  readonly listings = new LargeListings();
  readonly rebalances = new RebalanceCount(consumerGroupMetadataKey.key);
  readonly streamsRebalances = new RebalanceCount(streamsGroupMetadataKey.key);

  constructor(options: GroupServiceOptions) {
    this.#options = options;
    this.#topics = new GroupTopics(options.image, options.clock);
    this.#runtime = new CoordinatorRuntime({
      ...options,
      topicName: offsetsTopic,
      createShard: (partition, append) => this.#createShard(partition, append),
    });
  }

  /** Returns the group's local shard, or an error code if the group has another coordinator or none yet. */
  shardOf(groupId: string): GroupShard | ErrorCode {
    const partition = this.partitionOf(groupId);
    if (partition === null) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    if (buggify('broker: group coordinator pretends to be loading')) return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    return this.#runtime.shardAt(partition) ?? ErrorCode.NOT_COORDINATOR;
  }

  /** The partition of `__consumer_offsets` that a group belongs to; null while the topic does not exist. */
  partitionOf(groupId: string): number | null {
    const topic = this.#options.image().topicByName(offsetsTopic);
    return topic === null ? null : partitionFor(groupId, topic.partitions.size);
  }

  /** Whether this broker serves the groups of a `__consumer_offsets` partition. */
  isLoaded(partition: number): boolean {
    return this.#runtime.isLoaded(partition);
  }

  loadedShardAt(partition: number): GroupShard | undefined {
    return this.isLoaded(partition) ? this.#runtime.shardAt(partition) : undefined;
  }

  /** Returns the producer state of the group's partition, or null unless this broker leads it. */
  producersOf(groupId: string): ProducerState | null {
    const partition = this.partitionOf(groupId);
    return partition === null ? null : this.#runtime.producersAt(partition);
  }

  /** Writes a transaction marker to a `__consumer_offsets` partition. Resolves to a partition-level error code. */
  endTransaction(partition: number, end: EndOfTransaction): Promise<ErrorCode> {
    const shard = this.#runtime.shardAt(partition);
    // This error makes the marker sender look up the leader again.
    if (shard?.isActive !== true) return Promise.resolve(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    return new Promise((resolve) => {
      shard.endTransaction(end, this.now(), (error) => {
        resolve(error === ErrorCode.NOT_COORDINATOR ? ErrorCode.NOT_LEADER_OR_FOLLOWER : error);
      });
    });
  }

  /** Returns a lookup of the group's offsets, which yields undefined if the group is coordinated elsewhere. */
  committedOffsetOf(groupId: string): (topic: string, partition: number) => number | null | undefined {
    const shard = this.#runtime.shardAt(this.partitionOf(groupId) ?? -1);
    return (topic, partition) => shard?.committedOffsetOf(groupId, topic, partition);
  }

  /** Estimated bytes that a request would add; 0 if its group is coordinated elsewhere. */
  growthOf(growth: GroupGrowth): number {
    return this.#runtime.shardAt(this.partitionOf(growth.request.groupId) ?? -1)?.growthOf(growth) ?? 0;
  }

  /** Charges the user for a group's growth and returns null, or returns why the request is rejected. */
  tryGrow(groupId: string, user: string, bytes: number): string | null {
    return bytes <= 0 ? null : (this.#runtime.shardAt(this.partitionOf(groupId) ?? -1)?.tryGrow(groupId, user, bytes) ?? null);
  }

  /** Returns how many bytes of outdated offsets should be evicted. */
  takeMemoryShortage(): number {
    return this.#options.memory?.takeShortage() ?? 0;
  }

  shards(): Iterable<GroupShard> {
    return this.#runtime.shards();
  }

  /** Returns the leader state of the shard's partition, or null if the shard has resigned. */
  leaderOf(shard: GroupShard): PartitionLeader | null {
    return this.#runtime.leaderOf(shard);
  }

  now(): Now {
    return this.#runtime.now();
  }

  onRole(replica: Partition): void {
    this.#runtime.onRole(replica);
  }

  onMetadata(delta: MetadataDelta): void {
    this.#topics.onMetadata(delta);
  }

  onTopicsDeleted(topics: readonly DeletedTopic[]): void {
    for (const shard of this.#runtime.loadedShards()) shard.onTopicsDeleted(topics, this.now());
  }

  close(): void {
    this.#runtime.close();
  }

  #createShard(partition: number, append: AppendRecords): GroupShard {
    const { config, consumerConfigOf, shareConfigOf, streamsConfigOf, shareStates, random, onEvent, onFailure } = this.#options;
    const shard: GroupShard = new GroupShard({
      append: (records, ...rest) => {
        const nowMs = this.#options.clock.monotonicMs();
        this.rebalances.onAppend(records, nowMs);
        this.streamsRebalances.onAppend(records, nowMs);
        append(records, ...rest);
      },
      config,
      addedPartitions: this.#options.addedPartitions,
      limits: this.#options.limits,
      memory: this.#options.memory,
      jumps: this.jumps,
      standaloneConsumers: this.#standaloneConsumers,
      consumerConfigOf,
      shareConfigOf,
      streamsConfigOf,
      newUuid: () => memberUuid(random),
      topics: this.#topics,
      shareStates: shareStatePort(shareStates, {
        passTime: () => shard.passTime(this.now()),
        onFailure: (error) => onFailure(partition, error),
      }),
      onEvent: (event) => onEvent(event, partition),
    });
    return shard;
  }
}

/** Returns a random version 4 UUID (RFC 9562), formatted as in the member ids of Kafka's classic groups. */
function memberUuid(random: Randomness): string {
  const bytes = random.bytes(16);
  bytes[6] = ((bytes[6] ?? 0) & 0x0f) | 0x40;
  bytes[8] = ((bytes[8] ?? 0) & 0x3f) | 0x80;
  return Buffer.from(bytes)
    .toString('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

export function addedPartitionsModeOf(view: ConfigView): AddedPartitionsMode {
  return view.boolean('jackdaw.group.added.partitions.from.start') ? 'from-start' : 'from-reset';
}

/** The coordinator's settings from the broker's configuration. */
export function groupConfigOf(view: ConfigView): GroupConfig {
  return {
    ...defaultGroupConfig,
    minSessionTimeoutMs: view.number('group.min.session.timeout.ms'),
    maxSessionTimeoutMs: view.number('group.max.session.timeout.ms'),
    initialRebalanceDelayMs: view.number('group.initial.rebalance.delay.ms'),
    maxSize: view.number('group.max.size'),
    offsetMetadataMaxBytes: view.number('offset.metadata.max.bytes'),
    // The cluster's retention replaces that of the config file, and can change while the broker runs.
    get offsetsRetentionMs() {
      return view.number('offsets.retention.minutes') * 60_000;
    },
    get keepsOffsets() {
      return !view.isSet('offsets.retention.minutes');
    },
    offsetsRetentionCheckIntervalMs: view.number('offsets.retention.check.interval.ms'),
    commitTimeoutMs: view.number('offsets.commit.timeout.ms'),
  };
}
