/**
 * Reads the broker's statistics at each metrics scrape. Nothing here runs on the request path.
 */
import { transactionStatuses } from '@jackdaw/coordinator';
import { isReassigning, type MetadataImage } from '@jackdaw/metadata';
import type { RaftRole } from '@jackdaw/raft';
import type { BrokerServices } from '../api/dispatch/broker-services.ts';
import type { Dispatcher } from '../api/dispatch/dispatcher.ts';
import { limitFamilies } from '../web/observability/limit-families.ts';
import type { FeatureHost } from '../features/host/feature-host.ts';
import { groupPositions } from '../core/groups/group-positions.ts';
import type { Listener } from '../core/net/listener.ts';
import type { CertificateStats } from '../core/security/broker-security.ts';
import type { NodeCore } from './node-core.ts';
import {
  brokerStates,
  type ControllerStats,
  type Counting,
  type GroupOffsetStats,
  type MetricSources,
  type PartitionStats,
  type RaftState,
  type ReplicaStats,
  type GroupStats,
  type TransactionStats,
} from '../web/observability/metric-sources.ts';
import type { ReplicaCore } from './replica-core.ts';
import type { Partition } from '../core/replica/partition.ts';
import type { Health } from '../web/observability/health.ts';

export interface MetricParts {
  readonly services: BrokerServices;
  readonly features: FeatureHost;
  readonly core: NodeCore;
  readonly replica: ReplicaCore;
  readonly health: Health;
  readonly dispatcher: () => Pick<Dispatcher, 'openRequests' | 'waitingRequests'>;
  readonly listeners: () => readonly { readonly name: string; readonly listener: Listener }[];
  readonly certificates: () => readonly CertificateStats[];
  readonly web: MetricSources['web'];
}

export function metricSources(parts: MetricParts): MetricSources {
  const { services, core } = parts;
  return {
    brokerState: () => brokerState(parts),
    topics: () => services.traffic.topics(),
    traffic: () => services.traffic.total(),
    replicas: () => replicaStats(parts),
    partitions: () => allPartitionStats(services),
    logDirectories: () => {
      const failed = new Set(services.logManager.failed.map(({ path }) => path));
      return services.config.logDirs.map((path) => ({ path, isOffline: failed.has(path) }));
    },
    controller: () => controllerStats(core),
    raft: () => {
      const status = core.quorum.status;
      return {
        state: raftStates[status.role],
        leaderId: status.leaderId ?? -1,
        term: status.term,
        votedFor: status.vote ?? -1,
        highWatermark: status.commitIndex,
        logEndOffset: status.lastIndex + 1,
        ...core.quorum.recordRates,
        messagesOut: core.transport.messagesOut,
        messagesIn: core.transport.messagesIn,
      };
    },
    groups: () => ({
      ...groupStates(services),
      streamsRebalances: services.groups.streamsRebalances.stats(services.clock.monotonicMs()),
      rebalances: services.groups.rebalances.stats(services.clock.monotonicMs()),
      loading: parts.replica.coordinators.loadTimes.groups.stats(services.clock.monotonicMs()),
    }),
    transactions: () => transactionStats(parts),
    features: () => [...parts.features.metrics(), { bounded: limitFamilies(services.limits) }],
    web: parts.web,
    groupOffsets: () => groupOffsets(services),
    listeners: () =>
      parts.listeners().map(({ name, listener }) => ({
        listener: name,
        connectionCount: listener.connectionCount,
        connectionsCreated: listener.connectionsCreated,
        bytes: listener.bytes,
        logins: listener.guard?.counts ?? null,
      })),
    certificates: parts.certificates,
    denials: () => (services.access.isEnabled ? services.access.denials : null),
    requestQueueSize: () => parts.dispatcher().openRequests,
    waitingRequests: () => parts.dispatcher().waitingRequests,
  };
}

/** The number of partitions to process between opportunities to yield. */
const partitionsInStep = 500;

const raftStates: Readonly<Record<RaftRole, RaftState>> = {
  follower: 'follower',
  preCandidate: 'prospective',
  candidate: 'candidate',
  leader: 'leader',
  observer: 'observer',
};

function brokerState({ services, health }: MetricParts): number {
  if (services.lifecycle.phase === 'shuttingDown') return brokerStates.pendingControlledShutdown;
  if (services.lifecycle.phase === 'stopped') return brokerStates.shuttingDown;
  return health.started().isOk ? brokerStates.running : brokerStates.starting;
}

function* replicaStats({ services, replica }: MetricParts): Counting<ReplicaStats> {
  const counts = { leaderCount: 0, partitionCount: 0, offlineReplicaCount: 0, underReplicatedCount: 0, underMinIsrCount: 0 };
  let reassigningCount = 0;
  let atMinIsrCount = 0;
  let maxLagRecords = 0;
  for (const localReplica of services.replicas.partitions()) {
    if (++counts.partitionCount % partitionsInStep === 0) yield;
    if (localReplica.storageFailure !== null) counts.offlineReplicaCount++;
    maxLagRecords = Math.max(maxLagRecords, lagOf(localReplica));
    const leader = localReplica.leader;
    if (leader === null) continue;
    counts.leaderCount++;
    const registration = services.image().partition(localReplica.topicId, localReplica.partition);
    if (registration !== null && isReassigning(registration)) reassigningCount++;
    const inSync = leader.committedIsr.size;
    if (inSync < leader.settledReplicas) counts.underReplicatedCount++;
    if (inSync < leader.effectiveMinIsr) counts.underMinIsrCount++;
    if (inSync === leader.effectiveMinIsr) atMinIsrCount++;
  }
  const { replicationBytesIn, replicationBytesOut, reassignmentBytesIn, reassignmentBytesOut } = services.traffic.total();
  const { isrShrinks, isrExpands, failedIsrUpdates } = replica;
  return {
    ...counts,
    atMinIsrCount,
    isrShrinks,
    isrExpands,
    failedIsrUpdates,
    replicationBytesIn,
    replicationBytesOut,
    reassignmentBytesIn,
    reassignmentBytesOut,
    reassigningCount,
    leaderThrottledBytesPerSecond: replica.throttles.leader.byteRate,
    followerThrottledBytesPerSecond: replica.throttles.follower.byteRate,
    maxLagRecords,
    damagedFiles: services.logManager.damagedFiles,
    corruptBatches: services.replicas.corruptBatches + services.logManager.damagedLogs,
    offlineLogDirCount: services.logManager.failed.length,
  };
}

/** Returns a follower's lag: the committed records that it does not have yet. */
function lagOf(localReplica: Partition): number {
  if (localReplica.role.kind !== 'follower') return 0;
  return Math.max(0, localReplica.leaderEndOffset - localReplica.bounds.logEndOffset);
}

/** Yields the statistics lazily, so that the reader can yield to the event loop in between. */
function* allPartitionStats(services: BrokerServices): Generator<PartitionStats> {
  for (const localReplica of services.replicas.partitions()) {
    const stats = partitionStats(services, localReplica);
    if (stats !== null) yield stats;
  }
}

function partitionStats(services: BrokerServices, localReplica: Partition): PartitionStats | null {
  const { size, bounds, leader } = localReplica;
  if (size === null) return null;
  const registration = services.image().partition(localReplica.topicId, localReplica.partition);
  return {
    topic: localReplica.topicName,
    partition: localReplica.partition,
    isLeader: leader !== null,
    sizeBytes: size.sizeBytes,
    logStartOffset: bounds.reportedLogStartOffset,
    logEndOffset: bounds.logEndOffset,
    segmentCount: size.segmentCount,
    lagRecords: leader === null ? lagOf(localReplica) : -1,
    replicaCount: localReplica.desired.state.replicas.length - (localReplica.desired.state.adding?.length ?? 0),
    inSyncCount: leader?.committedIsr.size ?? localReplica.desired.state.isr.length,
    minInsyncReplicas: services.topicConfigs.of(localReplica.topicName).minInsyncReplicas,
    leaderId: localReplica.leaderId,
    topicPartitionCount: services.image().topicsById.get(localReplica.topicId)?.partitions.size ?? 0,
    isPreferredLeader: registration !== null && registration.leader === registration.replicas[0],
    lastStableLagRecords: Math.max(0, bounds.logEndOffset - bounds.firstUnstableOffset),
  };
}

function* controllerStats(core: NodeCore): Counting<ControllerStats> {
  const { image } = core.metadata;
  const brokers = [...image.brokers.values()];
  const partitions = yield* partitionCounts(image);
  return {
    isActive: core.controllerDriver.isActive,
    activeBrokerCount: brokers.filter(({ fenced }) => !fenced).length,
    fencedBrokerCount: brokers.filter(({ fenced }) => fenced).length,
    topicCount: image.topicsById.size,
    ...partitions,
    newActiveControllers: core.counts.newActiveControllers,
    timedOutHeartbeats: core.counts.timedOutHeartbeats,
    metadataErrors: core.counts.metadataErrors,
    uncleanLeaderElections: core.counts.uncleanLeaderElections,
    lastAppliedOffset: image.appliedIndex,
  };
}

function* partitionCounts(
  image: MetadataImage,
): Counting<Pick<ControllerStats, 'partitionCount' | 'offlinePartitionCount' | 'preferredReplicaImbalanceCount'>> {
  const counts = { partitionCount: 0, offlinePartitionCount: 0, preferredReplicaImbalanceCount: 0 };
  for (const topic of image.topicsById.values()) {
    for (const { leader, replicas } of topic.partitions.values()) {
      if (++counts.partitionCount % partitionsInStep === 0) yield;
      if (leader < 0) counts.offlinePartitionCount++;
      else if (leader !== replicas[0]) counts.preferredReplicaImbalanceCount++;
    }
  }
  return counts;
}

/** The most partitions that one page examines for consumer lag. Groups times subscribed partitions can be far more. */
const maxExaminedPartitions = 1_000_000;

/**
 * Yields committed offsets, with the lag if this broker has a replica. A follower's high watermark may slightly trail the
 * leader's.
 */
function* groupOffsets({ groups, replicas, image }: BrokerServices): Generator<GroupOffsetStats | 'pause'> {
  let examined = 0;
  for (const positions of groupPositions(groups.shards(), image())) {
    const { id: group } = positions;
    yield 'pause';
    for (const { topic, offsets, isWhole } of positions.topics()) {
      for (const [partition, { committed }] of offsets) {
        if (committed === null) continue;
        const end = replicas.get(topic, partition)?.bounds.visibleEndOffset ?? undefined;
        const lagRecords = end === undefined ? null : Math.max(0, end - committed.offset);
        yield { group, topic, partition, committedOffset: committed.offset, lagRecords };
      }
      for (const partition of isWhole ? (image().topicByName(topic)?.partitions.keys() ?? []) : []) {
        if (++examined > maxExaminedPartitions) break;
        if (examined % partitionsInStep === 0) yield 'pause';
        const isCommitted = (offsets.get(partition)?.committed ?? null) !== null;
        const unread = isCommitted ? 0 : recordCountOf(replicas.get(topic, partition));
        if (unread > 0) yield { group, topic, partition, committedOffset: null, lagRecords: unread };
      }
    }
  }
}

function recordCountOf(replica: Partition | undefined): number {
  return replica === undefined || replica.bounds.reportedLogStartOffset < 0
    ? 0
    : (replica.bounds.visibleEndOffset ?? 0) - replica.bounds.logStartOffset;
}

function transactionStats({ services, replica }: MetricParts): TransactionStats {
  const idsByState = new Map<string, number>(transactionStatuses.map((state) => [state, 0]));
  let appendRetries = 0;
  for (const shard of services.transactions.shards()) {
    const counts = shard.counts();
    appendRetries += counts.appendRetries;
    for (const [state, count] of counts.idsByStatus) idsByState.set(state, (idsByState.get(state) ?? 0) + count);
  }
  return {
    idsByState,
    markersWithoutLeader: replica.coordinators.markers.withoutLeader,
    appendRetries,
    ...replica.coordinators.endedTransactions,
    loading: replica.coordinators.loadTimes.transactions.stats(services.clock.monotonicMs()),
  };
}

function groupStates({ groups }: BrokerServices): Pick<GroupStats, 'byState' | 'consumerByState' | 'streamsByState'> {
  const byState = new Map<string, number>();
  const consumerByState = new Map<string, number>();
  const streamsByState = new Map<string, number>();
  const add = (to: Map<string, number>, state: string, count: number): void => void to.set(state, (to.get(state) ?? 0) + count);
  for (const shard of groups.shards()) {
    const counts = shard.counts();
    for (const [state, count] of counts.groupsByState) add(byState, state, count);
    for (const [state, count] of counts.consumerGroupsByState) add(consumerByState, state, count);
    for (const [state, count] of counts.streamsGroupsByState) add(streamsByState, state, count);
  }
  return { byState, consumerByState, streamsByState };
}
