/**
 * The functions through which the metrics read the broker at each scrape. Components keep plain numbers and know nothing about
 * Prometheus. Counters never decrease while the broker runs.
 */

import type { FeatureMetrics } from '../../runtime/metrics/family.ts';
import type { CertificateStats } from '../../core/security/broker-security.ts';
import type { LoginCounts } from '../../core/security/listener-guard.ts';

export interface TrafficCounts {
  readonly messagesIn: number;
  readonly bytesIn: number;
  /** Bytes sent to consumers. Bytes sent to followers are in `replicationBytesOut`. */
  readonly bytesOut: number;
  readonly bytesRejected: number;
  readonly produceRequests: number;
  readonly fetchRequests: number;
  readonly failedProduceRequests: number;
  readonly failedFetchRequests: number;
}

export interface TopicCounters extends TrafficCounts {
  readonly topic: string;
}

export interface ReplicaStats {
  /** The partitions that this broker leads. `partitionCount` counts all of its replicas. */
  readonly leaderCount: number;
  readonly partitionCount: number;
  readonly offlineReplicaCount: number;
  /** This count and the next two cover only the partitions that this broker leads. */
  readonly underReplicatedCount: number;
  readonly underMinIsrCount: number;
  readonly atMinIsrCount: number;
  readonly isrShrinks: number;
  readonly isrExpands: number;
  readonly failedIsrUpdates: number;
  readonly replicationBytesIn: number;
  readonly replicationBytesOut: number;
  /** The part of the replication traffic that is for replicas being added by a reassignment. */
  readonly reassignmentBytesIn: number;
  readonly reassignmentBytesOut: number;
  /** The partitions led by this broker that are being reassigned. */
  readonly reassigningCount: number;
  /** The byte rate of the replicas that are subject to the replication throttle. */
  readonly leaderThrottledBytesPerSecond: number;
  readonly followerThrottledBytesPerSecond: number;
  /** The largest lag of any follower replica on this broker. */
  readonly maxLagRecords: number;
  readonly offlineLogDirCount: number;
  /** The number of times that log corruption was found, by a read or during recovery. */
  readonly corruptBatches: number;
  readonly damagedFiles: number;
}

export interface PartitionStats {
  readonly topic: string;
  readonly partition: number;
  readonly isLeader: boolean;
  readonly sizeBytes: number;
  /** −1 if it is unknown, as on the followers of a tiered partition. */
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly segmentCount: number;
  /** A follower's lag behind its leader, or −1 on the leader. */
  readonly lagRecords: number;
  /** This field and the following ones are used only on the leader. The count excludes replicas that a reassignment is adding. */
  readonly replicaCount: number;
  readonly inSyncCount: number;
  readonly minInsyncReplicas: number;
  readonly leaderId: number;
  readonly isPreferredLeader: boolean;
  /** The number of partitions in the topic. */
  readonly topicPartitionCount: number;
  /** The log end offset minus the last stable offset. */
  readonly lastStableLagRecords: number;
}

/** Controller statistics. Brokers other than the active controller derive them from their metadata image. */
export interface ControllerStats {
  readonly isActive: boolean;
  readonly activeBrokerCount: number;
  readonly fencedBrokerCount: number;
  readonly topicCount: number;
  readonly partitionCount: number;
  readonly offlinePartitionCount: number;
  readonly preferredReplicaImbalanceCount: number;
  readonly newActiveControllers: number;
  readonly timedOutHeartbeats: number;
  readonly metadataErrors: number;
  readonly uncleanLeaderElections: number;
  readonly lastAppliedOffset: number;
}

export interface LogDirectoryStats {
  /** Absolute path. */
  readonly path: string;
  /** True if the directory's disk has failed. */
  readonly isOffline: boolean;
}

export type RaftState = 'leader' | 'candidate' | 'prospective' | 'follower' | 'observer' | 'unattached';

export interface RaftStats {
  readonly state: RaftState;
  /** −1 if no leader is known. */
  readonly leaderId: number;
  readonly term: number;
  /** −1 if this node has not voted in this term. */
  readonly votedFor: number;
  readonly highWatermark: number;
  readonly logEndOffset: number;
  /** Metadata records per second over the last minute: appended as the leader, and fetched from the leader. */
  readonly appendedPerSecond: number;
  readonly fetchedPerSecond: number;
  /** The number of Raft messages sent and received. */
  readonly messagesOut: number;
  readonly messagesIn: number;
}

export interface GroupStats {
  /** The number of groups that this broker coordinates, by state ("Stable", "PreparingRebalance", …). */
  readonly byState: ReadonlyMap<string, number>;
  /** The number of KIP-848 groups by state. They are also included in `byState`. */
  readonly consumerByState: ReadonlyMap<string, number>;
  /** The number of streams groups by state. They are also included in `byState`. */
  readonly streamsByState: ReadonlyMap<string, number>;
  /** The rebalances of KIP-848 groups. */
  readonly rebalances: { readonly count: number; readonly perSecond: number };
  readonly streamsRebalances: GroupStats['rebalances'];
  readonly loading: LoadStats | null;
}

export interface GroupOffsetStats {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  /** Null if the group consumes the topic but has no committed offset for this partition. */
  readonly committedOffset: number | null;
  /** Null if this broker does not know the partition's end offset. Without a committed offset, all records count as lag. */
  readonly lagRecords: number | null;
}

export interface ListenerStats {
  readonly listener: string;
  readonly connectionCount: number;
  readonly connectionsCreated: number;
  readonly bytes: { readonly incoming: number; readonly outgoing: number };
  /** Authentication counts, or null on a listener without authentication. */
  readonly logins: LoginCounts | null;
}

/** Kafka's `BrokerState` numbers. */
export const brokerStates = {
  notRunning: 0,
  starting: 1,
  recovery: 2,
  running: 3,
  pendingControlledShutdown: 6,
  shuttingDown: 7,
} as const;

export interface LoadStats {
  /** The longest load time in the last minute. */
  readonly longestMs: number;
  readonly meanMs: number;
}

/** Statistics for the transactional ids that this broker coordinates. */
export interface TransactionStats {
  readonly idsByState: ReadonlyMap<string, number>;
  readonly markersWithoutLeader: number;
  readonly appendRetries: number;
  readonly committed: number;
  readonly aborted: number;
  /** Transactions that the coordinator aborted after their timeout. They are included in `aborted`. */
  readonly timedOut: number;
  readonly loading: LoadStats | null;
}

/** The number of completed requests on the API port, for one application and status. */
export interface HttpRequestStats {
  /** A fixed name, never client-supplied text. */
  readonly application: string;
  readonly status: number;
  readonly count: number;
}

export interface WebStats {
  readonly requests: readonly HttpRequestStats[];
  readonly eventStreams: number;
  readonly consumers: number;
}

/** One API's requests that are waiting for replicas, records, a group or the controller. */
export interface WaitingRequestStats {
  /** The API's name, never client-supplied text. */
  readonly request: string;
  readonly count: number;
  /** The age of the oldest request. */
  readonly ageMs: number;
}

/** A computation over all partitions that can be suspended at each `yield`. */
export type Counting<Stats> = Generator<void, Stats>;

export interface MetricSources {
  /** One of `brokerStates`. */
  brokerState(): number;
  topics(): Iterable<TopicCounters>;
  /** Totals for all topics since startup, including deleted ones. */
  traffic(): TrafficCounts;
  replicas(): Counting<ReplicaStats>;
  partitions(): Iterable<PartitionStats>;
  logDirectories(): Iterable<LogDirectoryStats>;
  controller(): Counting<ControllerStats>;
  /** Null before the quorum has started. */
  raft(): RaftStats | null;
  groups(): GroupStats;
  transactions(): TransactionStats;
  features(): readonly FeatureMetrics[];
  /** Null if the API port is disabled. */
  web(): WebStats | null;
  /** Committed offsets of groups that this broker coordinates; may be empty. At `pause`, other work may run. */
  groupOffsets(): Iterable<GroupOffsetStats | 'pause'>;
  listeners(): Iterable<ListenerStats>;
  certificates(): Iterable<CertificateStats>;
  /** The number of authorization denials, or null without an authorizer. */
  denials(): number | null;
  /** The number of requests that have been decoded and have no response yet. */
  requestQueueSize(): number;
  waitingRequests(): readonly WaitingRequestStats[];
}

/** The metric sources with their per-partition counts already computed, as used to render one page. */
export interface CountedSources extends Omit<MetricSources, 'replicas' | 'controller'> {
  replicas(): ReplicaStats;
  controller(): ControllerStats;
}
