/**
 * Applies committed metadata changes to this broker: replica roles, configs, deletions and broker liveness.
 *
 * It is called after each applied entry, in log order, and once at startup with the whole image. It is synchronous, so every
 * open partition has its new role when it returns, unless its leadership is being handed over. Changes that affect all partitions
 * are applied slightly later, in time slices.
 */
import { join } from 'node:path';
import { sometimes, type NodeId } from '@jackdaw/base';
import { StorageError } from '@jackdaw/log';
import {
  configResourceTypes,
  directoryIds,
  directoryOf,
  jackdawVersionFeature,
  leaderRecovering,
  unconfiguredPathOf,
  type MetadataDelta,
  type MetadataImage,
  type PartitionChange,
  type PartitionRegistration,
} from '@jackdaw/metadata';
import type { BrokerServices } from '../api/dispatch/broker-services.ts';
import { unusedListenerKeys } from '../runtime/config/unused-listener-keys.ts';
import { memoryWarningsOf } from '../runtime/platform/broker-limits.ts';
import type { DesiredPartition } from '../core/replica/partition.ts';
import { PartitionSweep } from '../core/replica/partition-sweep.ts';
import type { Handovers } from '../core/replica/handovers.ts';
import type { IsrUpdater } from '../core/replica/isr-updater.ts';

export interface PublisherOptions {
  readonly broker: BrokerServices;
  /** The id with which this process registers with the controller. */
  readonly incarnationId: string;
  readonly isrUpdater: IsrUpdater;
  readonly handovers: Handovers;
  readonly onConfigWarning: (warning: string) => void;
}

export class MetadataPublisher {
  readonly #options: PublisherOptions;
  /** Whether the metadata has reached this incarnation's registration. */
  #isRegistered = false;
  /** Rechecks the ISRs after a broker was fenced, was unfenced or began to shut down. */
  readonly #brokersChanged: PartitionSweep;
  readonly #defaultsChanged: PartitionSweep;
  /** The warnings about the current dynamic configs, which are not repeated when another config changes. */
  #configWarnings = new Set<string>();

  constructor(options: PublisherOptions) {
    this.#options = options;
    const { broker, isrUpdater } = options;
    const { replicas, clock } = broker;
    const common = { loop: broker, partitions: () => replicas.partitions() };
    this.#brokersChanged = new PartitionSweep({
      // This sweep is urgent, because producers may be waiting for a replica on a broker that is gone.
      ...common,
      work: 'change of a broker',
      isUrgent: true,
      visit: (replica) => {
        if (replica.leader === null) return;
        replica.leader.onLocalProgress(clock.monotonicMs());
        isrUpdater.check(replica);
      },
    });
    this.#defaultsChanged = new PartitionSweep({
      ...common,
      work: 'change of defaults',
      visit: (replica) => replicas.updateConfig(replica),
    });
  }

  publish(delta: MetadataDelta, image: MetadataImage): void {
    if (delta.clusterIdChanged) this.#expectOwnCluster(image.clusterId);
    this.#options.broker.groups.onMetadata(delta);
    this.#publishConfigs(delta, image);
    this.#publishDeletions(delta);
    if (this.#isRegistered) this.#options.broker.workarounds.onMetadata(delta);
    this.#options.broker.peers.onMetadata(delta);
    this.#checkRegistration(image);
    for (const change of delta.partitions()) this.#publishPartition(change, image);
    if (delta.changedBrokers.size > 0) this.#brokersChanged.begin();
  }

  /**
   * Fails fast if the cluster id on disk differs from the metadata's. Otherwise every peer would reject this node without
   * explanation.
   */
  #expectOwnCluster(ofMetadata: string | null): void {
    const { clusterId, config } = this.#options.broker;
    const ofDirectory = clusterId();
    if (ofMetadata === null || ofMetadata === '' || ofMetadata === ofDirectory) return;
    const path = join(config.logDirs[0] ?? config.metadataLogDir, 'meta.properties');
    const message = `${path} has cluster id ${ofDirectory}, but this node's metadata belongs to cluster ${ofMetadata}`;
    throw new StorageError('corrupt', path, message);
  }

  #publishConfigs(delta: MetadataDelta, image: MetadataImage): void {
    const { broker } = this.#options;
    for (const { resourceType } of delta.changedConfigs.values()) {
      if (resourceType === configResourceTypes.broker) this.#replaceBrokerConfig(image);
    }
    // The level decides whether the logs record arrival times.
    if (delta.changedFeatures.has(jackdawVersionFeature)) this.#defaultsChanged.begin();
    for (const topicName of delta.reconfiguredTopics()) {
      broker.topicConfigs.forget(topicName);
      // Skip a deleted topic. Its configs are gone, so its replicas would get the default retention before they are removed.
      if (image.topicByName(topicName) === null) continue;
      for (const replica of broker.replicas.ofTopic(topicName)) broker.replicas.updateConfig(replica);
    }
  }

  #replaceBrokerConfig(image: MetadataImage): void {
    const { broker, onConfigWarning } = this.#options;
    // The broker has logged these at startup, or after an earlier change.
    const memoryWarnings = memoryWarningsOf(broker.limits, broker.config.view);
    const warnings = broker.config.view.replaceDynamic({
      dynamicBroker: image.overridesOf(configResourceTypes.broker, String(broker.nodeId)),
      dynamicDefault: image.overridesOf(configResourceTypes.broker, ''),
    });
    broker.limits.refresh();
    const unused = unusedListenerKeys(broker.config.view.layers.dynamicBroker.keys(), broker.config);
    const logged = new Set([...this.#configWarnings, ...memoryWarnings]);
    this.#configWarnings = new Set([...warnings, ...unused, ...memoryWarningsOf(broker.limits, broker.config.view)]);
    for (const warning of this.#configWarnings) if (!logged.has(warning)) onConfigWarning(warning);
    // The set of cordoned log directories may have changed.
    broker.lifecycle.onDirectoriesChanged();
    broker.topicConfigs.forgetAll();
    this.#defaultsChanged.begin();
  }

  #publishDeletions(delta: MetadataDelta): void {
    const { replicas, groups, shareStates, traffic, topicConfigs } = this.#options.broker;
    for (const topic of delta.deletedTopics.values()) {
      for (const partition of topic.partitions.keys()) replicas.remove(topic.id, partition, 'deleted');
      traffic.forget(topic.name);
      // Forget the configs here, because the delta does not list a deleted topic's configs as changed.
      topicConfigs.forget(topic.name);
    }
    if (delta.deletedTopics.size === 0) return;
    groups.onTopicsDeleted([...delta.deletedTopics.values()].map(({ id, name }) => ({ topicId: id, name })));
    shareStates.onTopicsDeleted(new Set([...delta.deletedTopics.values()].map(({ id }) => id)));
  }

  #publishPartition({ topicId, topicName, partitionId, before, after }: PartitionChange, image: MetadataImage): void {
    const { broker, handovers } = this.#options;
    if (!after.replicas.includes(broker.nodeId) && before?.replicas.includes(broker.nodeId) !== true) return;
    handovers.update({ topicName, topicId, partition: partitionId }, this.#desired(after, image));
  }

  /**
   * Activates the replicas' roles once the metadata contains this process's registration, much as a Kafka broker first catches
   * up.
   *
   * Earlier metadata was addressed to a previous incarnation, which may have seen more metadata and had more records than this
   * disk holds. Resuming its leaderships could make two logs diverge within one epoch (A9). Following its leaders is unsafe
   * too: such a leader may have been replaced, even by this broker, and must not count this broker's acknowledgements toward a
   * commit (A2, A8).
   */
  #checkRegistration(image: MetadataImage): void {
    const { broker, incarnationId, handovers } = this.#options;
    const isRegistered = image.brokers.get(broker.nodeId)?.incarnationId === incarnationId;
    if (isRegistered === this.#isRegistered) return;
    this.#isRegistered = isRegistered;
    if (!isRegistered) return;
    for (const replica of broker.replicas.partitions()) {
      const registration = image.partition(replica.topicId, replica.partition);
      if (registration !== null) handovers.update(replica, this.#desired(registration, image));
    }
  }

  #desired(registration: PartitionRegistration, image: MetadataImage): DesiredPartition {
    const { nodeId } = this.#options.broker;
    const desired = desiredOf(registration, nodeId);
    if (this.#isRegistered) {
      const unconfiguredPath = unconfiguredPathOf(image, registration, nodeId);
      return unconfiguredPath === null ? desired : { ...desired, unconfiguredPath };
    }
    if (desired.state.leader === nodeId) sometimes('broker: leadership of a former process not taken up');
    else if (desired.state.leader !== -1) sometimes('broker: leader of old metadata not followed');
    return { ...desired, state: { ...desired.state, leader: -1 }, isBeforeRegistration: true };
  }
}

/** Returns the state that a registration prescribes for the replica on `nodeId`. */
export function desiredOf(registration: PartitionRegistration, nodeId: NodeId): DesiredPartition {
  const { leader, leaderEpoch, partitionEpoch, replicas, addingReplicas: adding, isr, elr } = registration;
  const directoryId = directoryOf(registration, nodeId);
  return {
    state: { leader, leaderEpoch, partitionEpoch, replicas, adding, isr },
    isRecovering: registration.leaderRecoveryState === leaderRecovering,
    isLost: directoryId === directoryIds.lost,
    isOnlyCandidate: isr.length === 1 && isr[0] === nodeId && elr.length === 0,
    isInElr: elr.includes(nodeId),
    elr,
    directoryId,
  };
}
