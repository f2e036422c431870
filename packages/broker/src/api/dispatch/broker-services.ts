/**
 * The broker's components, as request handlers see them. They are assembled in node/parts.ts.
 */
import type { Clock, EventLoop, Limits, NodeId, Timers } from '@jackdaw/base';
import type { NodeReport } from '@jackdaw/client';
import type { Fs, LogManager } from '@jackdaw/log';
import type { MetadataImage } from '@jackdaw/metadata';
import type { Codecs } from '@jackdaw/protocol';
import type { DiskProbe } from '../../runtime/platform/disk-probe.ts';
import type { LoopLoad } from '../../runtime/platform/loop-watch.ts';
import type { Appender } from '../../core/append/appender.ts';
import type { BackupService } from '../../features/backup/backup-service.ts';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { DedupService } from '../../features/dedup/dedup-service.ts';
import type { BrokerFeature } from '../../features/host/broker-feature.ts';
import type { TopicRestrictions } from '../../features/host/feature-host.ts';
import type { PatternScheduler } from '../../runtime/time/pattern-scheduler.ts';
import type { DiskReads } from '../../core/fetch/disk-reads.ts';
import type { ResponseMemory } from '../../core/net/response-memory.ts';
import type { FetchSessions } from '../../core/fetch/fetch-sessions.ts';
import type { TimestampSearches } from '../../core/fetch/timestamp-searches.ts';
import type { ReadAhead } from '../../core/replica/read-ahead.ts';
import type { GroupService } from '../../core/groups/group-service.ts';
import type { BrokerLifecycle } from '../../core/quorum/broker-lifecycle.ts';
import type { ControllerClient } from '../../core/quorum/controller-client.ts';
import type { MetadataCursor } from '../../core/quorum/metadata-state.ts';
import type { QuorumDriver } from '../../core/quorum/quorum-driver.ts';
import type { RegistryService } from '../../features/registry/registry-service.ts';
import type { DirectoryMoves } from '../../core/replica/directory-moves.ts';
import type { LagService } from '../../features/lag/lag-service.ts';
import type { MirrorService } from '../../features/mirror/mirror-service.ts';
import type { ReplicaManager } from '../../core/replica/replica-manager.ts';
import type { TopicConfigs } from '../../core/replica/topic-configs.ts';
import type { ScheduleService } from '../../features/schedule/schedule-service.ts';
import type { ShareService } from '../../features/share/share-service.ts';
import type { UnfinishedJobs } from '../../features/share/unfinished-jobs.ts';
import type { TelemetryService } from '../../features/telemetry/telemetry-service.ts';
import type { UsageService } from '../../features/usage/usage-service.ts';
import type { ProducerIds } from '../shared/producer-ids.ts';
import type { LeadershipCheck } from '../../core/replica/leadership-check.ts';
import type { LostPeers } from '../../core/peers/lost-peers.ts';
import type { ClientWorkarounds } from '../../core/workarounds/client-workarounds.ts';
import type { RequestAdmission } from './request-admission.ts';
import type { TopicCreation } from '../shared/topic-creation.ts';
import type { AccessControl } from '../../core/security/access-control.ts';
import type { ClientQuotaManager } from '../../core/security/client-quotas.ts';
import type { TokenSecrets } from '../../core/security/token-secrets.ts';
import type { Loggers } from '../../runtime/logging/loggers.ts';
import type { TrafficCounters } from '../../core/replica/traffic-counters.ts';
import type { PeerClient } from '../../core/peers/peer-client.ts';
import type { ShareStateClient } from '../../core/share-state/share-state-client.ts';
import type { ShareStateService } from '../../core/share-state/share-state-service.ts';
import type { ProducerAdmission } from '../../core/transactions/producer-admission.ts';
import type { TransactionService } from '../../core/transactions/transaction-service.ts';
import type { ConfiguredUsers } from '../../core/security/configured-users.ts';
import type { CredentialStore } from '../../core/security/credentials.ts';
import type { TlsIdentity } from '../../core/security/tls-identity.ts';
import type { AuditTrail } from '../../core/security/audit-trail.ts';
import type { AuditService } from '../../features/audit/audit-service.ts';

export interface ReassignmentThrottle {
  /** The rate that this broker allows for reassignment traffic. Null while producers are unaffected and no throttle applies. */
  readonly bytesPerSecond: number | null;
  /** The fraction of its allowed reassignments that the balancer starts. Null if the active controller is on another node. */
  readonly share: number | null;
}

export interface HealthReporter {
  /** Names only the topics that `mayName` accepts, and the groups that `mayNameGroup` accepts. */
  report(mayName: (topic: string) => boolean, mayNameGroup: (group: string) => boolean): NodeReport;
  checkAddresses(): Promise<Pick<NodeReport, 'peers' | 'sharedAddresses'>>;
  findOpenDirectories(): Promise<string[]>;
}

/**
 * The broker's optional features with their specific types, for the handlers of those features' APIs. The rest of the broker uses
 * them only through the `BrokerFeature` interface.
 */
export type BrokerFeatures = {
  /** Writes and protects the audit topic. */
  readonly audit: AuditService;
  /** Delivers records to share group members. */
  readonly shares: ShareService;
  readonly registry: RegistryService;
  /** Mirrors topics from other clusters. */
  readonly mirrors: MirrorService;
  /** Keeps retention from deleting a queue's unfinished jobs. */
  readonly unfinishedJobs: UnfinishedJobs;
  /** Rejects records that repeat an id. */
  readonly dedup: DedupService;
  /** Delivers scheduled records when they are due. */
  readonly schedules: ScheduleService;
  /** Keeps the metrics that clients push. */
  readonly telemetry: TelemetryService;
  /** Records the producers and readers of each topic. */
  readonly usage: UsageService;
  /** Measures the lag of groups, and keeps the history for charts. */
  readonly lag: LagService;
  /** Moves the older records of tiered topics to the object store. */
  readonly tier: BrokerFeature;
  /** Makes restore points in the object store. */
  readonly backup: BackupService;
};

export interface BrokerServices extends EventLoop {
  readonly nodeId: NodeId;
  /** The id with which this process registers with the controller. */
  readonly incarnationId: string;
  readonly config: BrokerConfig;
  readonly limits: Limits;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Returns null in the simulator. */
  readonly loopLoad: () => LoopLoad | null;
  readonly diskProbe: DiskProbe;
  readonly health: HealthReporter;
  /** Returns the latest committed metadata image. Call it again after every await. */
  readonly image: () => MetadataImage;
  readonly metadataCursor: () => MetadataCursor;
  /** Resolves when the metadata image includes the given log index. */
  readonly whenApplied: (index: number) => Promise<void>;
  /** The active controller's id, or −1 if it is unknown. */
  readonly controllerId: () => NodeId;
  readonly clusterId: () => string;
  readonly controller: ControllerClient;
  readonly quorum: QuorumDriver;
  /** The local controller's image, including uncommitted records, for inspection only. Null unless that controller is active. */
  readonly controllerImage: () => MetadataImage | null;
  /** How much reassignments are currently throttled to protect producer latency. */
  readonly reassignmentThrottle: () => ReassignmentThrottle;
  readonly lifecycle: BrokerLifecycle;
  readonly fs: Pick<Fs, 'space'>;
  readonly logManager: LogManager;
  readonly producerAdmission: ProducerAdmission;
  readonly replicas: ReplicaManager;
  readonly directoryMoves: DirectoryMoves;
  readonly topicConfigs: TopicConfigs;
  readonly groups: GroupService;
  readonly transactions: TransactionService;
  readonly appender: Appender;
  readonly features: BrokerFeatures;
  readonly restrictions: TopicRestrictions;
  /** The share coordinator shards on this broker. `shareStateClient` reaches those on any broker. */
  readonly shareStates: ShareStateService;
  readonly shareStateClient: ShareStateClient;
  /** Sends requests to other brokers. */
  readonly peers: PeerClient;
  readonly fetchSessions: FetchSessions;
  readonly responseMemory: ResponseMemory;
  readonly patterns: PatternScheduler;
  readonly admission: RequestAdmission;
  readonly readAhead: ReadAhead;
  readonly diskReads: DiskReads;
  readonly timestampSearches: TimestampSearches;
  readonly workarounds: ClientWorkarounds;
  readonly lostPeers: LostPeers;
  readonly leadership: LeadershipCheck;
  readonly producerIds: ProducerIds;
  readonly topicCreation: TopicCreation;
  readonly codecs: Codecs;
  readonly traffic: TrafficCounters;
  /** SCRAM credentials for the users and delegation tokens in the metadata. */
  readonly credentials: CredentialStore;
  /** The users defined in the broker's static configuration. */
  readonly configuredUsers: ConfiguredUsers;
  readonly access: AccessControl;
  readonly audit: AuditTrail;
  /** Tracks clients' quota usage. */
  readonly quotas: ClientQuotaManager;
  readonly tokens: TokenSecrets;
  /** Returns a listener's current certificates, or null if it does not use TLS. */
  readonly identityOf: (listener: string) => TlsIdentity | null;
  /** The per-component loggers, whose levels can be changed with kafka-configs. */
  readonly loggers: Loggers;
}
