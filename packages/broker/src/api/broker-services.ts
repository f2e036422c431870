/**
 * What handlers see of a broker: its parts, each behind its own type. Assembled in broker.ts.
 */
import type { Clock, EventLoop, NodeId, Timers } from '@jackdaw/base';
import type { LogManager } from '@jackdaw/log';
import type { MetadataImage } from '@jackdaw/metadata';
import type { Codecs } from '@jackdaw/protocol';
import type { BrokerConfig } from '../config/broker-config.ts';
import type { ResponseMemory } from '../net/response-memory.ts';
import type { FetchSessions } from '../fetch/fetch-sessions.ts';
import type { ReadAhead } from '../fetch/read-ahead.ts';
import type { GroupService } from '../groups/group-service.ts';
import type { BrokerLifecycle } from '../quorum/broker-lifecycle.ts';
import type { ControllerClient } from '../quorum/controller-client.ts';
import type { QuorumDriver } from '../quorum/quorum-driver.ts';
import type { RegistryService } from '../registry/registry-service.ts';
import type { DirectoryMoves } from '../replica/directory-moves.ts';
import type { MirrorService } from '../mirror/mirror-service.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';
import type { TopicConfigs } from '../replica/topic-configs.ts';
import type { ScheduleService } from '../schedule/schedule-service.ts';
import type { ShareService } from '../share/share-service.ts';
import type { ProducerIds } from './producer-ids.ts';
import type { RecentlyFencedBrokers } from './recently-fenced-brokers.ts';
import type { ProduceQueues } from './produce-work.ts';
import type { RequestAdmission } from './request-admission.ts';
import type { StateBudget } from '../coordinators/state-budget.ts';
import type { TopicCreation } from './topic-creation.ts';
import type { AccessControl } from '../security/access-control.ts';
import type { ClientBudgets } from '../security/client-budgets.ts';
import type { TokenSecrets } from '../security/token-secrets.ts';
import type { Loggers } from '../logging/loggers.ts';
import type { TrafficCounters } from '../replica/traffic-counters.ts';
import type { PeerClient } from '../peers/peer-client.ts';
import type { FirstBatches } from '../transactions/first-batches.ts';
import type { ShareStateClient } from '../share-state/share-state-client.ts';
import type { ShareStateService } from '../share-state/share-state-service.ts';
import type { TransactionService } from '../transactions/transaction-service.ts';
import type { ConfiguredUsers } from '../security/configured-users.ts';
import type { CredentialStore } from '../security/credentials.ts';
import type { TlsIdentity } from '../security/tls-identity.ts';

export interface HeldMoves {
  /** What this broker gives to replicas that are being moved; null while producers notice nothing. */
  readonly bytesPerSecond: number | null;
  /** Of the moves that the balancer may begin, those that it does; null while the controller is elsewhere. */
  readonly share: number | null;
}

export interface BrokerServices extends EventLoop {
  readonly nodeId: NodeId;
  /** Of this process, as it registers. */
  readonly incarnationId: string;
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The newest committed image; read it again after every await. */
  readonly image: () => MetadataImage;
  /** Resolves when the image shows what the controller has answered with. */
  readonly whenApplied: (index: number) => Promise<void>;
  /** The active controller's id, −1 when none is known. */
  readonly controllerId: () => NodeId;
  readonly clusterId: () => string;
  readonly controller: ControllerClient;
  readonly quorum: QuorumDriver;
  /** What the controller in this process has decided on, committed or not; null while it is not active. To be looked at. */
  readonly decidedImage: () => MetadataImage | null;
  /** How far moves are held back for the sake of producers. */
  readonly heldMoves: () => HeldMoves;
  readonly lifecycle: BrokerLifecycle;
  readonly logManager: LogManager;
  readonly replicas: ReplicaManager;
  readonly directoryMoves: DirectoryMoves;
  readonly topicConfigs: TopicConfigs;
  readonly groups: GroupService;
  readonly transactions: TransactionService;
  /** Records that members of share groups get one by one. */
  readonly shares: ShareService;
  /** How far share groups are, as far as this broker keeps it; the client finds the rest. */
  readonly shareStates: ShareStateService;
  readonly shareStateClient: ShareStateClient;
  /** What brokers ask each other. */
  readonly peers: PeerClient;
  /** Topics that are copied from other clusters. */
  readonly mirrors: MirrorService;
  /** Records that wait until they are due. */
  readonly schedules: ScheduleService;
  readonly firstBatches: FirstBatches;
  readonly registry: RegistryService;
  readonly fetchSessions: FetchSessions;
  readonly responseMemory: ResponseMemory;
  readonly admission: RequestAdmission;
  readonly produceQueues: ProduceQueues;
  readonly stateBudget: StateBudget;
  readonly readAhead: ReadAhead;
  readonly recentlyFenced: RecentlyFencedBrokers;
  readonly producerIds: ProducerIds;
  readonly topicCreation: TopicCreation;
  readonly codecs: Codecs;
  readonly traffic: TrafficCounters;
  /** Users of the metadata and their tokens, as SCRAM asks for them. */
  readonly credentials: CredentialStore;
  /** Those that the configuration names. */
  readonly configuredUsers: ConfiguredUsers;
  /** Who may do what. */
  readonly access: AccessControl;
  /** What clients have used up of their quotas. */
  readonly budgets: ClientBudgets;
  readonly tokens: TokenSecrets;
  /** The certificates that a listener shows now; null without TLS. */
  readonly identityOf: (listener: string) => TlsIdentity | null;
  /** The broker's log by parts, whose levels kafka-configs can change. */
  readonly loggers: Loggers;
}
