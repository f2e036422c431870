/**
 * Carries committed metadata changes into this broker: roles, configurations, deletions, and who is alive.
 *
 * Called after each applied entry, in the order of the quorum's log, and once at start with everything. Synchronous:
 * when it returns, every open partition is in its new role. Only what one change means to all partitions comes a little later,
 * in slices.
 */
import { join } from 'node:path';
import { sometimes, type NodeId } from '@jackdaw/base';
import { StorageError } from '@jackdaw/log';
import {
  configResourceTypes,
  directoryIds,
  directoryOf,
  leaderRecovering,
  type MetadataDelta,
  type MetadataImage,
  type PartitionChange,
  type PartitionRegistration,
} from '@jackdaw/metadata';
import type { BrokerServices } from '../api/broker-services.ts';
import type { DesiredPartition } from '../replica/partition.ts';
import { PartitionSweep } from '../replica/partition-sweep.ts';
import type { IsrUpdater } from '../replica/isr-updater.ts';

export interface PublisherOptions {
  readonly broker: BrokerServices;
  /** Of this process, as it registers. */
  readonly incarnationId: string;
  readonly isrUpdater: IsrUpdater;
  readonly onConfigComplaint: (complaint: string) => void;
}

export class MetadataPublisher {
  readonly #options: PublisherOptions;
  /** Whether the metadata has reached this incarnation's registration. */
  #isRegistered = false;
  /** A broker was fenced, came back or is leaving: it may have to be waited for no longer, or may join an ISR again. */
  readonly #brokersChanged: PartitionSweep;
  readonly #defaultsChanged: PartitionSweep;

  constructor(options: PublisherOptions) {
    this.#options = options;
    const { broker, isrUpdater } = options;
    const { replicas, clock } = broker;
    const common = { loop: broker, partitions: () => replicas.partitions() };
    this.#brokersChanged = new PartitionSweep({
      // Producers may wait for one that is gone.
      ...{ ...common, work: 'change of a broker', isUrgent: true },
      visit: (hosted) => {
        if (hosted.leader === null) return;
        hosted.leader.onLocalProgress(clock.monotonicMs());
        isrUpdater.check(hosted);
      },
    });
    this.#defaultsChanged = new PartitionSweep({
      ...{ ...common, work: 'change of defaults' },
      visit: (hosted) => replicas.updateConfig(hosted),
    });
  }

  publish(delta: MetadataDelta, image: MetadataImage): void {
    if (delta.clusterIdChanged) this.#expectOwnCluster(image.clusterId);
    this.#options.broker.groups.onMetadata(delta);
    this.#publishConfigs(delta, image);
    this.#publishDeletions(delta);
    if (this.#isRegistered) this.#options.broker.recentlyFenced.onMetadata(delta);
    this.#noteRegistration(image);
    for (const change of delta.partitions()) this.#publishPartition(change);
    if (delta.changedBrokers.size > 0) this.#brokersChanged.begin();
  }

  /** A cluster.id that is damaged to another one would have every peer refuse this node, for ever and without a word of why. */
  #expectOwnCluster(ofMetadata: string | null): void {
    const { clusterId, config } = this.#options.broker;
    const ofDirectory = clusterId();
    if (ofMetadata === null || ofMetadata === '' || ofMetadata === ofDirectory) return;
    const path = join(config.logDirs[0] ?? config.metadataLogDir, 'meta.properties');
    const message = `${path} says cluster ${ofDirectory}, but the metadata of this node is that of cluster ${ofMetadata}`;
    throw new StorageError('corrupt', path, message);
  }

  #publishConfigs(delta: MetadataDelta, image: MetadataImage): void {
    const { broker } = this.#options;
    for (const { resourceType, resourceName } of delta.changedConfigs.values()) {
      if (resourceType === configResourceTypes.broker) this.#replaceBrokerConfig(image);
      else if (resourceType === configResourceTypes.topic) {
        broker.topicConfigs.forget(resourceName);
        for (const hosted of broker.replicas.ofTopic(resourceName)) broker.replicas.updateConfig(hosted);
      }
    }
  }

  #replaceBrokerConfig(image: MetadataImage): void {
    const { broker, onConfigComplaint } = this.#options;
    const complaints = broker.config.view.replaceDynamic({
      dynamicBroker: image.overridesOf(configResourceTypes.broker, String(broker.nodeId)),
      dynamicDefault: image.overridesOf(configResourceTypes.broker, ''),
    });
    for (const complaint of complaints) onConfigComplaint(complaint);
    // Other log directories may be cordoned now.
    broker.lifecycle.onDirectoriesChanged();
    broker.topicConfigs.forgetAll();
    this.#defaultsChanged.begin();
  }

  #publishDeletions(delta: MetadataDelta): void {
    const { replicas, groups, shareStates, traffic } = this.#options.broker;
    for (const topic of delta.deletedTopics.values()) {
      for (const partition of topic.partitions.keys()) replicas.remove(topic.id, partition, 'deleted');
      traffic.forget(topic.name);
    }
    if (delta.deletedTopics.size === 0) return;
    groups.onTopicsDeleted([...delta.deletedTopics.values()].map(({ id, name }) => ({ topicId: id, name })));
    shareStates.onTopicsDeleted(new Set([...delta.deletedTopics.values()].map(({ id }) => id)));
  }

  #publishPartition({ topicId, topicName, partitionId, before, after }: PartitionChange): void {
    const { replicas, nodeId } = this.#options.broker;
    if (after.replicas.includes(nodeId)) {
      replicas.update({ topicName, topicId, partition: partitionId }, this.#desired(after));
    } else if (before?.replicas.includes(nodeId) === true) replicas.remove(topicId, partitionId, 'moved');
  }

  /**
   * What the metadata says up to the own registration was said to a former incarnation, which may have heard more than is on
   * this disk, and may have had more in its log. Leaderships of that time are not taken up again, or two logs would differ in one
   * epoch (A9). Nor is anybody followed: the leader may have been replaced, by this very broker, and must not commit by its
   * word (A2, A8). As Kafka's brokers wait until they have caught up with the metadata.
   */
  #noteRegistration(image: MetadataImage): void {
    const { broker, incarnationId } = this.#options;
    const isRegistered = image.brokers.get(broker.nodeId)?.incarnationId === incarnationId;
    if (isRegistered === this.#isRegistered) return;
    this.#isRegistered = isRegistered;
    if (!isRegistered) return;
    for (const hosted of broker.replicas.partitions()) {
      const registration = image.partition(hosted.topicId, hosted.partition);
      if (registration !== null) broker.replicas.update(hosted, this.#desired(registration));
    }
  }

  #desired(registration: PartitionRegistration): DesiredPartition {
    const desired = desiredOf(registration, this.#options.broker.nodeId);
    if (this.#isRegistered || desired.state.leader === -1) return desired;
    if (desired.state.leader === this.#options.broker.nodeId) sometimes('broker: leadership of a former process not taken up');
    else sometimes('broker: leader of old metadata not followed');
    return { ...desired, state: { ...desired.state, leader: -1 } };
  }
}

function desiredOf(registration: PartitionRegistration, nodeId: NodeId): DesiredPartition {
  const { leader, leaderEpoch, partitionEpoch, replicas, addingReplicas: adding, isr, elr } = registration;
  const directoryId = directoryOf(registration, nodeId);
  return {
    state: { leader, leaderEpoch, partitionEpoch, replicas, adding, isr },
    isRecovering: registration.leaderRecoveryState === leaderRecovering,
    isLost: directoryId === directoryIds.lost,
    isOnlyCandidate: isr.length === 1 && isr[0] === nodeId && elr.length === 0,
    directoryId,
  };
}
