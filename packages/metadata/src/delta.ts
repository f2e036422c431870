/**
 * The changes made by a sequence of replayed records. Publishers use them to open and close partitions, change leadership,
 * reload configs and reconnect to brokers (flow "Metadata").
 *
 * Each object appears once, with its state before the first change and after the last. A topic that is created and deleted
 * within the same delta does not appear.
 */

import type { NodeId } from '@jackdaw/base';
import { AccessDelta } from './access/access-image.ts';
import type { BrokerRegistration, ConfigResource, TopicImage } from './image-parts.ts';
import { MirrorDelta } from './mirrors/mirror-image.ts';
import type { PartitionRegistration } from './partition-registration.ts';
import { configResourceTypes } from './records.ts';

export interface PartitionChange {
  readonly topicId: string;
  readonly topicName: string;
  readonly partitionId: number;
  /** Null when the partition is new. */
  readonly before: PartitionRegistration | null;
  readonly after: PartitionRegistration;
}

export interface BrokerChange {
  readonly brokerId: NodeId;
  readonly before: BrokerRegistration | null;
  /** Null when the broker was unregistered. */
  readonly after: BrokerRegistration | null;
}

/** A deleted topic, with the partitions that must be closed. */
export interface DeletedTopic {
  readonly id: string;
  readonly name: string;
  readonly partitions: ReadonlyMap<number, PartitionRegistration>;
}

export interface ConfigChange extends ConfigResource {
  /** Names whose override was set or removed. */
  readonly names: Set<string>;
}

export class MetadataDelta {
  /** The created topics, as a map from id to name. */
  readonly createdTopics = new Map<string, string>();
  /** Keyed by topic id. */
  readonly deletedTopics = new Map<string, DeletedTopic>();
  /** Keyed by topic id, then by partition. */
  readonly changedPartitions = new Map<string, Map<number, PartitionChange>>();
  readonly changedBrokers = new Map<NodeId, BrokerChange>();
  /** Keyed by `configKey(resource)`. */
  readonly changedConfigs = new Map<string, ConfigChange>();
  readonly changedFeatures = new Set<string>();
  readonly access = new AccessDelta();
  readonly mirrors = new MirrorDelta();
  clusterIdChanged = false;
  producerIdsChanged = false;
  tiersChanged = false;

  isEmpty(): boolean {
    return (
      this.createdTopics.size === 0 &&
      this.deletedTopics.size === 0 &&
      this.changedPartitions.size === 0 &&
      this.changedBrokers.size === 0 &&
      this.changedConfigs.size === 0 &&
      this.changedFeatures.size === 0 &&
      this.access.isEmpty() &&
      this.mirrors.isEmpty() &&
      !this.clusterIdChanged &&
      !this.producerIdsChanged &&
      !this.tiersChanged
    );
  }

  /** Every changed partition, in the order in which topics and partitions first changed. */
  *partitions(): Generator<PartitionChange> {
    for (const byPartition of this.changedPartitions.values()) yield* byPartition.values();
  }

  /** The names of the topics whose overrides or mirror state changed. */
  reconfiguredTopics(): Set<string> {
    const names = new Set(this.mirrors.topics);
    for (const { resourceType, resourceName } of this.changedConfigs.values()) {
      if (resourceType === configResourceTypes.topic) names.add(resourceName);
    }
    return names;
  }

  recordTopicCreated(id: string, name: string): void {
    this.createdTopics.set(id, name);
  }

  recordTopicDeleted(topic: TopicImage): void {
    const changes = this.changedPartitions.get(topic.id);
    this.changedPartitions.delete(topic.id);
    if (this.createdTopics.delete(topic.id)) return;
    // Report partitions as they were before this delta. The publisher never opened those created within it.
    const partitions = new Map<number, PartitionRegistration>();
    for (const [partitionId, registration] of topic.partitions) {
      const change = changes?.get(partitionId);
      if (change === undefined) partitions.set(partitionId, registration);
      else if (change.before !== null) partitions.set(partitionId, change.before);
    }
    this.deletedTopics.set(topic.id, { id: topic.id, name: topic.name, partitions });
  }

  recordPartitionChange(change: PartitionChange): void {
    let byPartition = this.changedPartitions.get(change.topicId);
    if (byPartition === undefined) {
      byPartition = new Map();
      this.changedPartitions.set(change.topicId, byPartition);
    }
    const earlier = byPartition.get(change.partitionId);
    byPartition.set(change.partitionId, earlier === undefined ? change : { ...change, before: earlier.before });
  }

  recordBrokerChange(change: BrokerChange): void {
    const earlier = this.changedBrokers.get(change.brokerId);
    this.changedBrokers.set(change.brokerId, earlier === undefined ? change : { ...change, before: earlier.before });
  }

  recordConfigChange(key: string, resource: ConfigResource, name: string): void {
    const earlier = this.changedConfigs.get(key);
    if (earlier === undefined) this.changedConfigs.set(key, { ...resource, names: new Set([name]) });
    else earlier.names.add(name);
  }
}
