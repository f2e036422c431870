/**
 * What the metrics read from the broker, as functions that are called at each scrape. The broker's parts keep plain
 * numbers and implement these; none of them knows Prometheus. Counters only grow while the broker runs.
 */

import type { RegistryStats } from '@jackdaw/registry';
import type { CertificateStats } from '../security/broker-security.ts';
import type { LoginCounts } from '../security/listener-guard.ts';

export interface TrafficCounts {
  readonly messagesIn: number;
  readonly bytesIn: number;
  /** To consumers; bytes to followers are `replicationBytesOut`. */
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
  /** Partitions that this broker leads, and partitions that it holds at all. */
  readonly leaderCount: number;
  readonly partitionCount: number;
  readonly offlineReplicaCount: number;
  /** Of the partitions that this broker leads. */
  readonly underReplicatedCount: number;
  readonly underMinIsrCount: number;
  readonly atMinIsrCount: number;
  readonly isrShrinks: number;
  readonly isrExpands: number;
  readonly failedIsrUpdates: number;
  readonly replicationBytesIn: number;
  readonly replicationBytesOut: number;
  /** Of these, what went to or came for replicas that a move brings. */
  readonly reassignmentBytesIn: number;
  readonly reassignmentBytesOut: number;
  /** Led partitions that are on their way to other brokers. */
  readonly reassigningCount: number;
  /** Bytes a second of the replicas for which a limit may be set. */
  readonly leaderThrottledBytesPerSecond: number;
  readonly followerThrottledBytesPerSecond: number;
  /** Records by which this broker's furthest follower partition is behind its leader. */
  readonly maxLagRecords: number;
  readonly offlineLogDirCount: number;
  /** Places where a log was found damaged, by a read or when it was opened. */
  readonly corruptBatches: number;
  readonly damagedFiles: number;
}

export interface PartitionStats {
  readonly topic: string;
  readonly partition: number;
  readonly isLeader: boolean;
  readonly sizeBytes: number;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly segmentCount: number;
  /** −1 on a follower. */
  readonly lagRecords: number;
  /** The following are the leader's knowledge; on a follower they are not read. */
  /** Without those that a move brings. */
  readonly replicaCount: number;
  readonly inSyncCount: number;
  readonly minInsyncReplicas: number;
  readonly leaderId: number;
  readonly isPreferredLeader: boolean;
  /** Of the whole topic. */
  readonly topicPartitionCount: number;
  /** Log end offset less last stable offset. */
  readonly lastStableLagRecords: number;
}

/** The controller's numbers; on a broker that is not the active controller, what its image knows. */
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
  /** Its disk has failed. */
  readonly isOffline: boolean;
}

export type RaftState = 'leader' | 'candidate' | 'prospective' | 'follower' | 'observer' | 'unattached';

export interface RaftStats {
  readonly state: RaftState;
  /** −1 is none. */
  readonly leaderId: number;
  readonly term: number;
  /** −1 is none. */
  readonly votedFor: number;
  readonly highWatermark: number;
  readonly logEndOffset: number;
  /** Records a second over the last minute: as the leader, and from it. */
  readonly appendedPerSecond: number;
  readonly fetchedPerSecond: number;
  /** Messages to and from other nodes of the quorum. */
  readonly messagesOut: number;
  readonly messagesIn: number;
}

export interface GroupStats {
  /** Groups whose coordinator this broker is, by state ("Stable", "PreparingRebalance", …). */
  readonly byState: ReadonlyMap<string, number>;
  /** Of them, groups of KIP-848. */
  readonly consumerByState: ReadonlyMap<string, number>;
  /** Of these. */
  readonly rebalances: { readonly count: number; readonly perSecond: number };
  readonly loading: LoadStats | null;
}

export interface GroupOffsetStats {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  /** Null: the group reads the topic and has committed nothing for this partition. */
  readonly committedOffset: number | null;
  /** Null when the partition's end is not known here. Without a commit: all its records. */
  readonly lagRecords: number | null;
}

export interface ListenerStats {
  readonly listener: string;
  readonly connectionCount: number;
  readonly connectionsCreated: number;
  readonly bytes: { readonly incoming: number; readonly outgoing: number };
  /** Null on a listener that everybody may use. */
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
  /** Over the last minute. */
  readonly longestMs: number;
  readonly meanMs: number;
}

/** Of the transactional ids that this broker coordinates. */
export interface TransactionStats {
  readonly idsByState: ReadonlyMap<string, number>;
  readonly markersWithoutLeader: number;
  readonly appendRetries: number;
  readonly committed: number;
  readonly aborted: number;
  /** Of `aborted`: by the coordinator, because they were open for too long. */
  readonly timedOut: number;
  readonly loading: LoadStats | null;
}

/** A partition that this broker leads, as a share group reads it. */
export interface SharePartitionStats {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly inFlightRecords: number;
  readonly inFlightRanges: number;
  readonly timedOutRecords: number;
  readonly deadLetters: { readonly written: number; readonly waiting: number };
}

export interface ShareStats {
  readonly sessionCount: number;
  readonly sessionPartitionCount: number;
  readonly sessionEvictions: number;
  /** By type, as on the wire. */
  readonly acknowledgedRecords: readonly number[];
  readonly partitions: readonly SharePartitionStats[];
}

/** What this broker copies for a mirror. */
export interface MirrorStats {
  readonly mirror: string;
  /** Since the broker has started. */
  readonly copiedBytes: number;
  readonly topics: readonly {
    readonly topic: string;
    /** Null until the source has said where its logs end. */
    readonly lagRecords: number | null;
    readonly stoppedPartitions: number;
  }[];
}

/** Records that wait in a partition until they are due. */
export interface SchedulePartitionStats {
  readonly topic: string;
  readonly partition: number;
  readonly waitingRecords: number;
  readonly lateMs: number;
}

/** Requests to the API port that have ended. */
export interface HttpRequestStats {
  /** Never a client's text. */
  readonly application: string;
  readonly status: number;
  readonly count: number;
}

export interface WebStats {
  readonly requests: readonly HttpRequestStats[];
  readonly eventStreams: number;
  readonly consumers: number;
}

/** Requests to one API that wait for replicas, records, a group or the controller. */
export interface WaitingRequestStats {
  /** The API's name, never a client's text. */
  readonly request: string;
  readonly count: number;
  /** Since the first of them came. */
  readonly ageMs: number;
}

/** A count over all partitions, which may pause wherever it yields. */
export type Counting<Stats> = Generator<void, Stats>;

export interface MetricSources {
  /** One of `brokerStates`. */
  brokerState(): number;
  topics(): Iterable<TopicCounters>;
  /** Of all topics since the start, those that are gone included. */
  traffic(): TrafficCounts;
  replicas(): Counting<ReplicaStats>;
  partitions(): Iterable<PartitionStats>;
  logDirectories(): Iterable<LogDirectoryStats>;
  controller(): Counting<ControllerStats>;
  /** null before the quorum has started. */
  raft(): RaftStats | null;
  groups(): GroupStats;
  transactions(): TransactionStats;
  shares(): ShareStats;
  mirrors(): readonly MirrorStats[];
  schedules(): readonly SchedulePartitionStats[];
  /** Null without an API port. */
  web(): WebStats | null;
  /** Null until this broker has read the schemas. */
  registry(): RegistryStats | null;
  /** Committed offsets of groups that this broker coordinates; may be empty. */
  groupOffsets(): Iterable<GroupOffsetStats>;
  listeners(): Iterable<ListenerStats>;
  certificates(): Iterable<CertificateStats>;
  /** What clients have asked for and may not have; null without access control. */
  denials(): number | null;
  /** Requests that are decoded and not yet answered. */
  requestQueueSize(): number;
  waitingRequests(): readonly WaitingRequestStats[];
}

/** The same once everything is counted, as the families of one page read it. */
export interface CountedSources extends Omit<MetricSources, 'replicas' | 'controller'> {
  replicas(): ReplicaStats;
  controller(): ControllerStats;
}
