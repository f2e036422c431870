/**
 * The client's types for cluster metadata: brokers, topics and partitions.
 */
import type { MetadataResponse } from '@jackdaw/protocol';

export interface BrokerMetadata {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
}

export interface LeaderAndEpoch {
  /** -1 if the partition has no leader. */
  readonly leaderId: number;
  readonly leaderEpoch: number;
}

export interface PartitionMetadata extends LeaderAndEpoch {
  readonly partition: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly offlineReplicas: readonly number[];
  /** The eligible leader replicas (KIP-966), or null if the response does not include them. */
  readonly elr: readonly number[] | null;
  readonly lastKnownElr: readonly number[] | null;
}

export interface TopicMetadata {
  readonly name: string;
  /** Kafka's text form of the id; `zeroUuid` when the broker is too old to have ids. */
  readonly topicId: string;
  readonly isInternal: boolean;
  /** If not 0, the topic could not be described and `partitions` is empty. */
  readonly errorCode: number;
  /** Sorted by partition number. */
  readonly partitions: readonly PartitionMetadata[];
}

export interface ClusterMetadata {
  readonly clusterId: string | null;
  readonly controllerId: number;
  readonly brokers: readonly BrokerMetadata[];
  readonly topics: readonly TopicMetadata[];
}

export function toMetadata(body: MetadataResponse): ClusterMetadata {
  return {
    clusterId: body.clusterId,
    controllerId: body.controllerId,
    brokers: body.brokers.map(({ nodeId, host, port, rack }) => ({ nodeId, host, port, rack })),
    topics: body.topics.map((topic) => ({
      name: topic.name ?? '',
      topicId: topic.topicId,
      isInternal: topic.isInternal,
      errorCode: topic.errorCode,
      partitions: topic.partitions
        .map((partition) => ({
          partition: partition.partitionIndex,
          leaderId: partition.leaderId,
          leaderEpoch: partition.leaderEpoch,
          replicas: partition.replicaNodes,
          isr: partition.isrNodes,
          offlineReplicas: partition.offlineReplicas,
          elr: null,
          lastKnownElr: null,
        }))
        .sort((a, b) => a.partition - b.partition),
    })),
  };
}

/** Finds a partition, in constant time when the list has no gaps. Producers call this for every batch. */
export function findPartition({ partitions }: TopicMetadata, partition: number): PartitionMetadata | undefined {
  const inPlace = partitions[partition];
  return inPlace?.partition === partition ? inPlace : partitions.find((candidate) => candidate.partition === partition);
}

/**
 * Merges new metadata with cached metadata, keeping the higher leader epoch for each partition. A partitioned broker may report
 * stale leaders. Epochs are not compared if the topic was re-created.
 */
export function withNewerLeaders(received: TopicMetadata, known: TopicMetadata | undefined): TopicMetadata {
  if (known === undefined || known.topicId !== received.topicId) return received;
  const byNumber = new Map(known.partitions.map((partition) => [partition.partition, partition]));
  const partitions = received.partitions.map((partition) => {
    const other = byNumber.get(partition.partition);
    return other !== undefined && other.leaderEpoch > partition.leaderEpoch ? other : partition;
  });
  return { ...received, partitions };
}
