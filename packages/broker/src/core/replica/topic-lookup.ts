/**
 * Resolves a request's topic and partition to the local replica, or to the error that Kafka would return.
 *
 * Old request versions use topic names, and new ones use ids. An unknown id returns UNKNOWN_TOPIC_ID, so that a client cannot
 * mistake a recreated topic for the old one (A25).
 */
import { ErrorCode, zeroUuid } from '@jackdaw/protocol';
import type { NodeId } from '@jackdaw/base';
import { addressOf, type MetadataImage, type TopicImage } from '@jackdaw/metadata';
import type { PartitionLeader } from '@jackdaw/replication';
import type { ReplicaManager } from './replica-manager.ts';
import type { Partition, ProducerState } from './partition.ts';

export interface TopicRef {
  readonly name: string;
  readonly id: string;
}

/** A partition that this broker currently leads. */
export interface LeaderPartition {
  readonly replica: Partition;
  readonly leader: PartitionLeader;
  readonly producers: ProducerState;
}

/** Returns the topic, by id if one is given and otherwise by name, or an error code. */
export function findTopic(image: MetadataImage, ref: TopicRef): TopicImage | ErrorCode {
  if (ref.id !== zeroUuid && ref.id !== '') return image.topicsById.get(ref.id) ?? ErrorCode.UNKNOWN_TOPIC_ID;
  return image.topicByName(ref.name) ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}

/** Returns the topic name to authorize against, or null for an unknown topic id. */
export function topicNameOf(
  { name, topicId }: { readonly name: string; readonly topicId: string },
  broker: { readonly image: () => MetadataImage },
): string | null {
  const hasId = topicId !== zeroUuid && topicId !== '';
  return hasId ? (broker.image().topicsById.get(topicId)?.name ?? null) : name;
}

/** Returns the partition if this broker leads it, and otherwise an error code. */
export function findLeaderPartition(
  broker: { readonly replicas: ReplicaManager },
  topic: TopicImage,
  partition: number,
): LeaderPartition | ErrorCode {
  if (!topic.partitions.has(partition)) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const replica = broker.replicas.getById(topic.id, partition);
  if (replica === undefined) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  if (replica.storageFailure !== null) return ErrorCode.KAFKA_STORAGE_ERROR;
  const { leader, producers } = replica;
  return leader === null || producers === null ? ErrorCode.NOT_LEADER_OR_FOLLOWER : { replica, leader, producers };
}

export interface LeaderHint {
  readonly leaderId: NodeId;
  readonly leaderEpoch: number;
}

/** Returns the current leader, for clients with stale metadata (KIP-951). */
export function leaderHint(image: MetadataImage, topicId: string, partition: number): LeaderHint {
  const registration = image.partition(topicId, partition);
  return { leaderId: registration?.leader ?? -1, leaderEpoch: registration?.leaderEpoch ?? -1 };
}

export interface NodeEndpoint {
  readonly nodeId: NodeId;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
}

/** Returns a broker's endpoint on this listener, or null if it is not registered or has no such listener. */
export function endpointOf(image: MetadataImage, brokerId: NodeId, listenerName: string): NodeEndpoint | null {
  const registration = image.brokers.get(brokerId);
  const address = registration === undefined ? null : addressOf(registration, listenerName);
  return address === null ? null : { nodeId: brokerId, host: address.host, port: address.port, rack: address.rack };
}

export function endpointsOf(image: MetadataImage, brokerIds: Iterable<NodeId>, listenerName: string): NodeEndpoint[] {
  return [...new Set(brokerIds)].flatMap((id) => endpointOf(image, id, listenerName) ?? []);
}
