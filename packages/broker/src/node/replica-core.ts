/**
 * The part of a node that hosts partitions: the replica manager, replication streams, ISR updates and the coordinators.
 */
import type { Limits, NodeId } from '@jackdaw/base';
import type { LogManager, PartitionLog } from '@jackdaw/log';
import {
  canSpare,
  directoryOf,
  haveReassignmentsPriority,
  isDirectoryOnline,
  supportsRecopy,
  type MetadataImage,
} from '@jackdaw/metadata';
import type { Codecs } from '@jackdaw/protocol';
import type { BrokerConfig } from '../runtime/config/broker-config.ts';
import { choosesByRack } from '../core/fetch/nearest-replica.ts';
import { rpcAddressOf } from '../core/quorum/rpc-address.ts';
import type { TrafficCounters } from '../core/replica/traffic-counters.ts';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import type { ControllerClient } from '../core/quorum/controller-client.ts';
import { Coordinators } from './coordinators.ts';
import { DirectoryMoves } from '../core/replica/directory-moves.ts';
import { ReplicaDirectories } from '../core/replica/replica-directories.ts';
import { maxPushBytes, maxReadBytes } from '../runtime/config/replication-limits.ts';
import type { Partition } from '../core/replica/partition.ts';
import { Handovers } from '../core/replica/handovers.ts';
import { ShutdownDrain } from '../core/replica/shutdown-drain.ts';
import { UncommittedTails } from '../core/replica/uncommitted-tails.ts';
import { IsrUpdater } from '../core/replica/isr-updater.ts';
import { firstRetryMs } from '../core/replica/leader-link.ts';
import { RecopyCheck } from '../core/replica/recopy-check.ts';
import { ReplicaManager } from '../core/replica/replica-manager.ts';
import { PacedThrottle } from '../core/replica/paced-throttle.ts';
import { ReplicaThrottle } from '../core/replica/replica-throttle.ts';
import { ReplicationService } from '../core/replica/replication-service.ts';
import { TopicConfigs } from '../core/replica/topic-configs.ts';
import type { BrokerState, MeasuredLatency, Truncation } from '@jackdaw/replication';
import type { PeerClient } from '../core/peers/peer-client.ts';
import type { Platform } from '../runtime/platform/platform.ts';
import type { BrokerLog } from '../web/observability/broker-log.ts';

export interface ReplicaCoreOptions {
  /** Called when the replication stream from a leader ends. */
  readonly onLeaderLost: (leaderId: number) => void;
  readonly config: BrokerConfig;
  readonly platform: Platform;
  readonly limits: Limits;
  readonly codecs: Codecs;
  readonly log: BrokerLog;
  readonly logManager: LogManager;
  readonly traffic: TrafficCounters;
  readonly clusterId: string;
  readonly incarnationId: string;
  readonly image: () => MetadataImage;
  readonly controller: ControllerClient;
  readonly brokerEpoch: () => number;
  /** Whether this broker believes that it is still a cluster member, and so may accept writes. */
  readonly mayAppend: () => boolean;
  /** The length of a pause of this process that has just ended, or 0. Followers could not catch up meanwhile. */
  readonly recentPauseMs: () => number;
  readonly onFollowerResponse: () => void;
  /** Called when the next heartbeat has news for the controller. */
  readonly onNews: () => void;
  readonly peers: PeerClient;
  readonly nextProducerId: () => Promise<number>;
  readonly createTopic: (name: string) => Promise<void>;
  /** The recent p99 produce latency, or null with too few samples. Reassignments are throttled to keep it steady. */
  readonly produceP99: () => MeasuredLatency | null;
  /** Called when a partition's role changes or ends. */
  readonly onRole: (partition: Partition) => void;
}

/** How long to wait for the controller's response to an ISR change or a directory assignment before retrying. */
const alterPartitionTimeoutMs = 3_000;

export class ReplicaCore {
  readonly topicConfigs: TopicConfigs;
  readonly replicas: ReplicaManager;
  readonly replication: ReplicationService;
  readonly handovers: Handovers;
  readonly shutdownDrain: ShutdownDrain;
  readonly tails: UncommittedTails;
  readonly isrUpdater: IsrUpdater;
  readonly coordinators: Coordinators;
  readonly directories: ReplicaDirectories;
  readonly directoryMoves: DirectoryMoves;
  /** The replication throttles for bytes sent to, and fetched by, replicas that are catching up. */
  readonly throttles: { readonly leader: ReplicaThrottle; readonly follower: ReplicaThrottle };
  /** The adaptive leader throttle, which slows reassignments when they affect produce latency. */
  readonly pace: PacedThrottle;
  isrShrinks = 0;
  isrExpands = 0;
  failedIsrUpdates = 0;
  readonly #options: ReplicaCoreOptions;

  constructor(options: ReplicaCoreOptions) {
    this.#options = options;
    const { config, image } = options;
    this.topicConfigs = new TopicConfigs({ view: config.view, image, durability: config.durability, limits: options.limits });
    this.throttles = { leader: this.#newThrottle('leader'), follower: this.#newThrottle('follower') };
    this.pace = new PacedThrottle({
      clock: options.platform.clock,
      limit: this.throttles.leader,
      produceP99: () => (haveReassignmentsPriority(config.view) ? null : options.produceP99()),
    });
    this.isrUpdater = this.#newIsrUpdater();
    this.replication = this.#newReplication();
    this.replicas = this.#newReplicaManager();
    this.handovers = this.#newHandovers();
    const { clock, scheduler } = options.platform;
    const { nodeId } = config;
    this.shutdownDrain = new ShutdownDrain({ nodeId, clock, scheduler, image, partitions: () => this.replicas.partitions() });
    this.tails = new UncommittedTails({ nodeId, clock, timers: scheduler, image, onChange: options.onNews });
    this.directories = this.#newReplicaDirectories();
    this.directoryMoves = this.#newDirectoryMoves();
    this.coordinators = new Coordinators(options);
  }

  /** Called by the log flusher when a log's durable offset advances. */
  onDurable(log: PartitionLog): void {
    this.replicas.onDurable(log);
  }

  close(): void {
    this.isrUpdater.close();
    this.handovers.close();
    this.shutdownDrain.close();
    this.tails.close();
    this.directories.close();
    this.directoryMoves.close();
    this.coordinators.close();
    this.replicas.close();
    this.replication.close();
  }

  #newHandovers(): Handovers {
    const { config, platform, image, log } = this.#options;
    return new Handovers({
      nodeId: config.nodeId,
      clock: platform.clock,
      scheduler: platform.scheduler,
      image,
      replicas: this.replicas,
      replication: this.replication,
      plannedLimitMs: () => config.view.number('jackdaw.handover.timeout.ms'),
      onIncomplete: (replica, successorId, offset) => {
        const { topicName, partition, bounds } = replica;
        this.shutdownDrain.onIncompleteHandover(replica, offset);
        log.warnRateLimited(
          { topic: topicName, partition, successorId, offset, logEndOffset: bounds.logEndOffset },
          `broker ${successorId} took over before it had confirmed this leader's last records; those written with acks=0, or ` +
            'with acks=1 under jackdaw.acks1.mode=leader, may be lost',
        );
      },
    });
  }

  #newIsrUpdater(): IsrUpdater {
    const { config, platform, controller, brokerEpoch, log } = this.#options;
    return new IsrUpdater({
      nodeId: config.nodeId,
      clock: platform.clock,
      scheduler: platform.scheduler,
      brokerEpoch,
      alterPartition: (request) => controller.call(controllerApis.alterPartition, request, alterPartitionTimeoutMs),
      onIsrChanged: (partition, before, after) => {
        if (after.length < before.length) this.isrShrinks++;
        else this.isrExpands++;
        log.onIsrChanged(partition, before, after);
      },
      onFailure: (error) => {
        this.failedIsrUpdates++;
        log.warnRateLimited({ err: error }, 'an ISR change request failed, will retry');
      },
    });
  }

  #newThrottle(side: 'leader' | 'follower'): ReplicaThrottle {
    const { config, platform } = this.#options;
    const key = side === 'leader' ? 'leader.replication.throttled.rate' : 'follower.replication.throttled.rate';
    return new ReplicaThrottle({
      clock: platform.clock,
      nodeId: config.nodeId,
      key: `${side}ThrottledReplicas`,
      configOf: (topicName) => this.topicConfigs.of(topicName),
      bytesPerSecond: () => {
        const rate = config.view.value(key);
        return typeof rate === 'number' ? rate : null;
      },
    });
  }

  #newReplication(): ReplicationService {
    const { config, platform, clusterId, brokerEpoch, traffic, log, image } = this.#options;
    return new ReplicationService({
      rpc: platform.rpc,
      scheduler: platform.scheduler,
      nodeId: config.nodeId,
      clusterId: () => clusterId,
      brokerEpoch,
      clock: platform.clock,
      addressOf: (id: NodeId) => rpcAddressOf(image(), id, config.controllerListener.name),
      leader: {
        readBytes: Math.min(maxReadBytes, config.view.number('replica.fetch.max.bytes')),
        pushBytes: Math.min(maxPushBytes, config.view.number('replica.fetch.response.max.bytes')),
        hasFollowerReads: choosesByRack({ config }),
        find: (topicId, partition) => this.replicas.getById(topicId, partition),
        onPosition: (partition) => this.isrUpdater.check(partition),
        onResponse: this.#options.onFollowerResponse,
        onElection: (partition, followerId, election) => this.handovers.onElection(partition, followerId, election),
        onBytesSent: (partition, bytes, to) => {
          const counts = traffic.of(partition.topicName);
          counts.replicationBytesOut += bytes;
          if (partition.desired.state.adding?.includes(to) === true) counts.reassignmentBytesOut += bytes;
        },
        throttle: this.pace,
        recopyCheck: new RecopyCheck({
          monotonicMs: () => platform.clock.monotonicMs(),
          canRecopy: () => this.replicas.canRecopy,
        }),
      },
      follower: {
        pauseAfter: (received) => this.throttles.follower.pauseAfter(received, config.view.number('replica.lag.time.max.ms')),
        maxRetryMs: Math.max(firstRetryMs, config.view.number('replica.fetch.backoff.ms')),
        append: (partition, batches) => {
          this.replicas.appendAsFollower(partition, batches);
          this.tails.onReceived(partition);
          const counts = traffic.of(partition.topicName);
          counts.replicationBytesIn += batches.length;
          if (partition.desired.state.adding?.includes(config.nodeId) === true) counts.reassignmentBytesIn += batches.length;
        },
        onTruncated: (partition, plan, formerEndOffset) => log.onTruncated(partition, plan, formerEndOffset),
        mayTruncate: (partition, plan) => this.#mayTruncate(partition, plan),
        beforeRecopy: (partition) => this.replicas.beforeRecopy(partition),
        onWrongStart: (partition, leaderStartOffset) => this.replicas.onWrongStart(partition, leaderStartOffset),
        onFailure: (partition, error) => log.onFollowFailure(partition, error),
        onStreamEnd: (leaderId, reason) => {
          this.#options.onLeaderLost(leaderId);
          // A failover may follow, and should know of the partitions that have become busy since the last heartbeat.
          if (this.replicas.busy.hasNews) this.#options.onNews();
          log.warnRateLimited({ leaderId, reason }, `replication stream to broker ${leaderId} ended`);
        },
      },
    });
  }

  #newReplicaManager(): ReplicaManager {
    const { config, platform, logManager, log, image } = this.#options;
    return new ReplicaManager({
      nodeId: config.nodeId,
      logManager,
      clock: platform.clock,
      scheduler: platform.scheduler,
      timers: platform.scheduler,
      isMirrored: (topicName) => this.topicConfigs.of(topicName).mirrored !== null,
      deliveryDelayMs: (topicName) => this.topicConfigs.of(topicName).deliveryDelayMs,
      logConfig: (topicName) => this.topicConfigs.logConfigOf(topicName),
      minInsyncReplicas: (topicName) => this.topicConfigs.of(topicName).minInsyncReplicas,
      replicaLagTimeMaxMs: () => config.view.number('replica.lag.time.max.ms') + this.#options.recentPauseMs(),
      haveReassignmentsPriority: () => haveReassignmentsPriority(config.view),
      mayAppend: this.#options.mayAppend,
      canRecopy: () => supportsRecopy(image()),
      tieredEndOffset: ({ topicId, partition }) => {
        // Until this process has registered, the metadata may still be catching up, and have an earlier end.
        const isRegistered = image().brokers.get(config.nodeId)?.incarnationId === this.#options.incarnationId;
        return isRegistered ? (image().tiers.manifestOf(topicId, partition)?.endOffset ?? 0) : 0;
      },
      broker: (id, replica) => replicaBrokerStateOf(image(), id, replica, this.topicConfigs),
      follow: (partition, follower) => this.replication.follow(partition, follower),
      unfollow: (partition) => this.replication.unfollow(partition),
      followerDurable: (partition) => this.replication.onDurable(partition),
      isrMayChange: (partition) => this.isrUpdater.check(partition),
      isrUnsettled: (partition) => this.isrUpdater.watch(partition),
      onRole: (partition) => {
        this.#options.onRole(partition);
        this.coordinators.onRole(partition);
      },
      servedEpoch: ({ topicName, topicId, partition }) => {
        const state = image().topicByName(topicName)?.id === topicId ? image().partition(topicId, partition) : null;
        return state !== null && state.leader >= 0 ? state.leaderEpoch : null;
      },
      directoryMayDiffer: (partition) => this.directories.check(partition),
      events: log,
    });
  }

  #newReplicaDirectories(): ReplicaDirectories {
    const { config, platform, controller, brokerEpoch, log } = this.#options;
    return new ReplicaDirectories({
      clock: platform.clock,
      scheduler: platform.scheduler,
      nodeId: config.nodeId,
      brokerEpoch,
      directoryOf: (partition) => this.directoryMoves.directoryOf(partition)?.directoryId ?? null,
      assign: (request) => controller.call(controllerApis.assignReplicasToDirs, request, alterPartitionTimeoutMs),
      onLastCopy: (partition, isNew) => this.replicas.onLastCopy(partition, isNew),
      onFailure: (error) =>
        log.warnRateLimited({ err: error }, 'failed to report replica directory assignments to the controller, will retry'),
    });
  }

  #newDirectoryMoves(): DirectoryMoves {
    const { config, platform, log, logManager } = this.#options;
    return new DirectoryMoves({
      clock: platform.clock,
      timers: platform.scheduler,
      view: config.view,
      logManager,
      replicaOf: (ofLog) => this.replicas.ofLog(ofLog),
      onMoved: (partition) => this.directories.check(partition),
      onCorrupt: (partition, offset) => this.replicas.onCorrupt(partition, offset),
      events: log,
    });
  }

  /**
   * Allows truncation below the high watermark only where it is expected (A6): after an unclean election, in page-cache mode,
   * where a crash may have lost the records everywhere, or if this replica's own log was found corrupt.
   */
  #mayTruncate(partition: Partition, plan: Truncation): boolean {
    if (!plan.isBelowHighWatermark || partition.desired.isRecovering) return true;
    // A tiered replica with an empty disk has no records to protect.
    if (partition.remote !== null && partition.bounds.localLogStartOffset === partition.bounds.logEndOffset) return true;
    if (this.#options.config.durability === 'page-cache') return true;
    if (partition.wasDamagedAtStartup) return true;
    if (this.topicConfigs.of(partition.topicName).uncleanLeaderElectionEnable) return true;
    this.#options.log.onTruncationRejected(partition, plan);
    return false;
  }
}

/** Returns the broker's state as far as it affects its replica of the partition. */
function replicaBrokerStateOf(
  image: MetadataImage,
  id: NodeId,
  { topicId, topicName, partition }: Partition,
  configs: TopicConfigs,
): BrokerState | undefined {
  const broker = image.brokers.get(id);
  const registration = image.partition(topicId, partition);
  if (broker === undefined) return undefined;
  const directoryId = registration && directoryOf(registration, id);
  return {
    brokerEpoch: broker.brokerEpoch,
    isFenced: broker.fenced,
    isShuttingDown: broker.inControlledShutdown,
    isOffline: registration !== null && !isDirectoryOnline(broker, directoryId),
    isSpared:
      broker.sideline !== null &&
      registration !== null &&
      canSpare(image, registration, id, configs.of(topicName).minInsyncReplicas),
    directoryId,
  };
}
