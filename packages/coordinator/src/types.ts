/**
 * The group coordinator's inputs and outputs: configuration, request context, and its ports to the log, the cluster metadata
 * and metrics.
 *
 * There is one `GroupShard` for each partition of `__consumer_offsets` that this broker leads. It owns no timers, sockets or
 * files: the broker calls it, supplies the time and performs its appends.
 */
import type { Limits } from '@jackdaw/base';
import type { ErrorCode, StreamsGroupTopologyValue } from '@jackdaw/protocol';
import type { StateMemory } from './state-memory.ts';

/** Group settings, named after Kafka's configs. Times are in milliseconds. */
export interface GroupConfig {
  /** `group.min.session.timeout.ms` */
  readonly minSessionTimeoutMs: number;
  /** `group.max.session.timeout.ms` */
  readonly maxSessionTimeoutMs: number;
  /** `group.initial.rebalance.delay.ms` */
  readonly initialRebalanceDelayMs: number;
  /** The maximum number of members per group (`group.max.size`). */
  readonly maxSize: number;
  /** `offset.metadata.max.bytes`: measured in UTF-16 units, as Kafka does. */
  readonly offsetMetadataMaxBytes: number;
  /** `offsets.retention.minutes`, here in milliseconds. */
  readonly offsetsRetentionMs: number;
  /** True unless `offsets.retention.minutes` is set. Offsets then outlive their retention (`offsets/retention.ts`). */
  readonly keepsOffsets: boolean;
  /** `offsets.retention.check.interval.ms` */
  readonly offsetsRetentionCheckIntervalMs: number;
  /** `offsets.commit.timeout.ms`: how long a reply waits for its append to be committed. */
  readonly commitTimeoutMs: number;
}

/** Kafka 4.4's defaults. */
export const defaultGroupConfig: GroupConfig = {
  minSessionTimeoutMs: 6_000,
  maxSessionTimeoutMs: 1_800_000,
  initialRebalanceDelayMs: 3_000,
  maxSize: 0x7fff_ffff,
  offsetMetadataMaxBytes: 4_096,
  offsetsRetentionMs: 7 * 24 * 3_600_000,
  keepsOffsets: false,
  offsetsRetentionCheckIntervalMs: 600_000,
  commitTimeoutMs: 5_000,
};

/** Settings for a KIP-848 group, from the broker's `group.consumer.*` configs or the group's `consumer.*` overrides. */
export interface ConsumerGroupConfig {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  /** The maximum number of members (`group.consumer.max.size`). */
  readonly maxSize: number;
  /** The minimum time between target assignments (KIP-1263). */
  readonly assignmentIntervalMs: number;
  /** The assignors that members may choose. The first is the default. */
  readonly assignors: readonly string[];
  /** How often subscription patterns are rescanned if the topics have not changed. */
  readonly regexRefreshIntervalMs: number;
  /** The directions in which a non-empty group may convert between the classic and consumer protocols. */
  readonly migrationPolicy: 'disabled' | 'upgrade' | 'downgrade' | 'bidirectional';
}

/** Kafka 4.4's defaults. */
export const defaultConsumerGroupConfig: ConsumerGroupConfig = {
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 5_000,
  maxSize: 0x7fff_ffff,
  assignmentIntervalMs: 1_000,
  assignors: ['uniform', 'range'],
  regexRefreshIntervalMs: 600_000,
  migrationPolicy: 'bidirectional',
};

/** Settings for a share group, from the broker's `group.share.*` configs or the group's `share.*` overrides. */
export type ShareGroupConfig = Pick<
  ConsumerGroupConfig,
  'sessionTimeoutMs' | 'heartbeatIntervalMs' | 'assignmentIntervalMs' | 'maxSize'
>;

/** Kafka 4.4's defaults. */
export const defaultShareGroupConfig: ShareGroupConfig = {
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 5_000,
  assignmentIntervalMs: 1_000,
  maxSize: 200,
};

/** Settings for a streams group, from the broker's `group.streams.*` configs or the group's `streams.*` overrides. */
export interface StreamsGroupConfig extends ShareGroupConfig {
  /** How long the first assignment of a previously empty group waits for more members. */
  readonly initialRebalanceDelayMs: number;
  /** The number of standby copies of each stateful task. */
  readonly standbyReplicas: number;
  /** The client tags that every member should have (`rack.aware.assignment.tags`). */
  readonly requiredTags: readonly string[];
}

/** Kafka 4.4's defaults. */
export const defaultStreamsGroupConfig: StreamsGroupConfig = {
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 5_000,
  assignmentIntervalMs: 1_000,
  maxSize: 0x7fff_ffff,
  initialRebalanceDelayMs: 3_000,
  standbyReplicas: 0,
  requiredTags: [],
};

/** Creates a streams group's internal topics with the permissions and quotas of the member that sent the heartbeat. */
export interface InternalTopicCreator {
  /** Returns the topics that the member may not create. */
  readonly findUnauthorized: (names: readonly string[]) => readonly string[];
  /** Calls `onDone` exactly once, with null or with the reason why a topic was not created. */
  readonly create: (
    topics: Readonly<StreamsGroupTopologyValue['subtopologies'][number]['stateChangelogTopics']>,
    onDone: (failure: string | null) => void,
  ) => void;
}

export interface SharePartition {
  readonly topicId: string;
  readonly partition: number;
}

/** A share partition whose state is to be initialized. */
export interface NewSharePartition extends SharePartition {
  /** The group epoch at initialization. Requests with an older state epoch are fenced. */
  readonly stateEpoch: number;
  /** The start offset, or −1 to use the group's reset strategy. */
  readonly startOffset: number;
}

/** A request to the share coordinators. */
export interface ShareStateRequest<Partition extends SharePartition> {
  readonly groupId: string;
  readonly partitions: readonly Partition[];
  /**
   * False once the requesting coordinator has resigned. Retries must then stop, so that they do not follow its successor's
   * requests.
   */
  readonly shouldRetry: () => boolean;
  /** Called asynchronously, exactly once, with an error code for each partition in request order. */
  readonly onDone: (errorCodes: readonly ErrorCode[]) => void;
}

/** The interface to the share coordinators, which may be on other brokers. */
export interface ShareStatePort {
  readonly initialize: (order: ShareStateRequest<NewSharePartition>) => void;
  readonly delete: (order: ShareStateRequest<SharePartition>) => void;
}

/** The clock readings at the time of a call. */
export interface Now {
  /** Monotonic time, for sessions and timeouts (B19). */
  readonly nowMs: number;
  /** Wall-clock time, used only for timestamps in records. */
  readonly wallMs: number;
  /** Wall-clock time that ignores forward jumps, used for offset retention (B19). */
  readonly trustedWallMs: number;
}

/** A request's client, time and API version. */
export interface RequestContext extends Now {
  /** Empty if the client sent no id. */
  readonly clientId: string;
  /** The address in Kafka's format, with a leading slash, such as '/127.0.0.1'. */
  readonly clientHost: string;
  readonly apiVersion: number;
  /** The wall-clock time at which the client disconnected, if that was before the broker started this request. */
  readonly abandonedAtMs?: number | undefined;
  /** For a commit, the wall-clock time at which the client connected. Omitted if the client may reconnect whenever it rejoins. */
  readonly connectedAtMs?: number | undefined;
  /** For a commit, the client's connection. Omitted if a broker commits for itself. */
  readonly connection?: ClientConnection;
  /** Called before a partition owner's commit is ignored as stale. If it returns true, the commit is a seek, and is stored. */
  readonly isSeek?: () => boolean;
  /** Whether the client is authorized to describe a topic. If omitted, all topics are allowed. */
  readonly mayRead?: (topic: string) => boolean;
  /**
   * If true, the shard does not match topics against subscription patterns during the request. The caller does that later, with
   * `GroupShard.continueMatching`.
   */
  readonly defersMatching?: boolean;
  /** Charges the client for state that the group derives from topic metadata. If omitted, there is no limit. */
  readonly tryGrow?: TryGrow;
  /**
   * Called when a stable classic group's leader rejoins with an unchanged subscription. If it returns true, the leader gets the
   * current generation instead of starting a rebalance, and its SyncGroup must then have `mayHaveKeptGeneration`.
   */
  readonly shouldKeepGeneration?: () => boolean;
  /** If true, a stable classic group rebalances when its leader submits an assignment that differs from the current one. */
  readonly mayHaveKeptGeneration?: boolean;
  /** If omitted, a streams group's internal topics are not created. */
  readonly topicCreator?: InternalTopicCreator;
}

export interface ClientConnection {
  readonly isClosed: boolean;
}

/** Reserves memory and returns null, or returns the error message if there is not enough. */
export type TryGrow = (bytes: number) => string | null;

/** A record of `__consumer_offsets` in Kafka's own encoding; a null value is a tombstone. */
export interface CoordinatorRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

/** Identifies the transaction that an append belongs to or ends. */
export interface TransactionPart {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** Set if the append is a transaction marker, in which case it has no records. */
  readonly marker?: EndMarker;
}

export interface EndMarker {
  readonly isCommit: boolean;
  /** The transaction coordinator's epoch. The partition rejects markers from an older one (C5). */
  readonly coordinatorEpoch: number;
  /** The transaction protocol version (KIP-1228). */
  readonly transactionVersion: number;
}

/** A transaction marker for a partition of `__consumer_offsets`. */
export interface EndOfTransaction extends EndMarker {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** The producer of a replayed transactional record. */
export type TransactionOfRecord = Omit<TransactionPart, 'marker'>;

/** Snapshot records that belong to an open transaction. */
export interface OpenRecords {
  readonly transaction: TransactionOfRecord;
  readonly records: readonly CoordinatorRecord[];
}

/** A part of a snapshot. Its records must be appended before the shard is called again. */
export interface SnapshotPart {
  readonly records: readonly CoordinatorRecord[];
  /** These follow `records`, under their producers' ids. */
  readonly open: readonly OpenRecords[];
}

/**
 * Appends the records as one batch and calls `onResult` exactly once, possibly synchronously. The result is 0 once the batch is
 * committed (below the high watermark, durable on min.insync.replicas), or else a Kafka error code.
 *
 * A failure must be definitive: a rejection or loss of leadership, not a timeout. The shard itself times out clients after
 * `commitTimeoutMs`. Results are applied in append order.
 */
export type Append = (
  records: readonly CoordinatorRecord[],
  onResult: (errorCode: ErrorCode) => void,
  transaction?: TransactionPart,
) => void;

/** The coordinator's view of the cluster's topics. */
export interface TopicResolver {
  /** Returns the topic's id, or null if it does not exist. */
  topicIdOf(name: string): string | null;
  /** Returns the topic's name, or null if it does not exist. */
  topicNameOf(topicId: string): string | null;
  hasPartition(name: string, partition: number): boolean;
  /** Returns the topic's partition count, or 0 if it does not exist. */
  partitionCountOf(topicId: string): number;
  /** Returns the known racks of a partition's replicas. */
  racksOf(topicId: string, partition: number): ReadonlySet<string>;
  /** Returns the names of all topics. */
  topicNames(): Iterable<string>;
  /**
   * Returns a wall-clock time before which the topic's committed offsets do not start to age, for example the promotion of a
   * mirrored topic. With `Infinity`, they do not expire.
   */
  retentionStartMs?(name: string): number;
  /** Increases whenever a topic, its partitions or its replicas' racks change. */
  readonly version: number;
}

/**
 * Why a commit counts as an old position after a live reset: no member has fetched the new offset, the member does not own the
 * partition, or the commit is among the offsets that the reset has skipped.
 */
export type StaleCommitReason = 'unread' | 'not-owner' | 'skipped';

export interface StaleCommitEvent {
  readonly kind: 'stale-commit';
  readonly groupId: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly memberId: string;
  readonly clientId: string;
  readonly reason: StaleCommitReason;
  /** An ignored commit is acknowledged, and a rejected one gets an error. */
  readonly outcome: 'ignored' | 'rejected';
  readonly protectedUntilMs: number;
}

/** What the coordinator has done with one partition of a commit. The audit trail reads it, and the client does not get it. */
export interface CommitEffect {
  /** True if the commit succeeds without being stored. */
  isIgnored?: boolean;
  /** The offset that the commit replaces, including pending writes. Null if there was none. */
  replacedOffset?: number | null;
}

/** Events for logs and metrics. */
export type GroupEvent =
  | { readonly kind: 'rebalance-started'; readonly groupId: string; readonly generationId: number; readonly reason: string }
  | { readonly kind: 'generation-formed'; readonly groupId: string; readonly generationId: number; readonly members: number }
  | { readonly kind: 'group-stable'; readonly groupId: string; readonly generationId: number; readonly members: number }
  | { readonly kind: 'group-empty'; readonly groupId: string; readonly generationId: number }
  | { readonly kind: 'group-removed'; readonly groupId: string }
  | { readonly kind: 'member-expired'; readonly groupId: string; readonly memberId: string; readonly reason: string }
  | { readonly kind: 'member-left'; readonly groupId: string; readonly memberId: string; readonly reason: string }
  | { readonly kind: 'member-fenced'; readonly groupId: string; readonly memberId: string; readonly groupInstanceId: string }
  | { readonly kind: 'offsets-committed'; readonly groupId: string; readonly count: number }
  | StaleCommitEvent
  | { readonly kind: 'offsets-expired'; readonly count: number }
  | {
      readonly kind: 'offsets-evicted';
      readonly groupIds: readonly string[];
      readonly count: number;
      readonly mayHaveUnread: boolean;
    }
  | { readonly kind: 'offsets-deleted'; readonly groupId: string; readonly count: number }
  | { readonly kind: 'append-failed'; readonly groupId: string; readonly errorCode: ErrorCode }
  | { readonly kind: 'record-skipped'; readonly recordType: number }
  | { readonly kind: 'clock-stalled'; readonly latenessMs: number }
  | { readonly kind: 'limit-reached'; readonly limit: string; readonly groupId: string };

/**
 * Where a group starts in a partition that was added after its first commit for the topic. With `from-reset`, the consumer's
 * `auto.offset.reset` decides, as in Kafka.
 */
export type AddedPartitionsMode = 'from-start' | 'from-reset';

export interface GroupShardOptions {
  readonly config: GroupConfig;
  /** Returns the current mode. The default is `from-reset`. */
  readonly addedPartitions?: (() => AddedPartitionsMode) | undefined;
  /** Returns a group's current config. If omitted, Kafka's defaults apply. */
  readonly consumerConfigOf?: (groupId: string) => ConsumerGroupConfig;
  readonly shareConfigOf?: (groupId: string) => ShareGroupConfig;
  readonly streamsConfigOf?: (groupId: string) => StreamsGroupConfig;
  /** If omitted, share groups are assigned no partitions. */
  readonly shareStates?: ShareStatePort;
  /** Generates a random UUID string, for use in member ids. */
  readonly newUuid: () => string;
  readonly append: Append;
  /** If omitted, the default limits apply. */
  readonly limits?: Limits | undefined;
  /** If omitted, memory is not limited. */
  readonly memory?: StateMemory | undefined;
  readonly topics: TopicResolver;
  readonly onEvent: (event: GroupEvent) => void;
}

export interface DeletedTopic {
  readonly name: string;
  readonly topicId: string;
}

/** A read-only view of a group. */
export interface GroupView {
  readonly groupId: string;
  /** Empty, PreparingRebalance, CompletingRebalance, NotReady, Assigning, Reconciling, Stable or Dead. */
  readonly state: string;
  readonly generationId: number;
  readonly protocolType: string | null;
  /** The topics that any member subscribes to, or null if unknown. */
  readonly subscribedTopics: ReadonlySet<string> | null;
  /** The subscribed topics just before the group last became empty, or null if unknown. */
  readonly lastSubscribedTopics: ReadonlySet<string> | null;
  readonly members: ReadonlyMap<string, GroupMemberView>;
}

export interface GroupMemberView {
  readonly memberId: string;
  /** Not null for a static member. */
  readonly groupInstanceId: string | null;
  readonly assignment: Uint8Array;
  readonly sessionTimeoutMs: number;
  /** The session's expiry time on the shard's clock, or Infinity if no timeout is running. */
  readonly session: { readonly atMs: number };
  /** True until the member's first generation forms. */
  readonly isNew: boolean;
}

/** One committed offset of one group. */
export interface GroupOffset {
  readonly groupId: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** Counts for gauge metrics. */
export interface GroupCounts {
  readonly groups: number;
  readonly groupsByState: ReadonlyMap<string, number>;
  /** The committed states of the consumer groups and of the streams groups. */
  readonly consumerGroupsByState: ReadonlyMap<string, number>;
  readonly streamsGroupsByState: ReadonlyMap<string, number>;
  readonly members: number;
  readonly offsets: number;
  readonly pendingAppends: number;
}
