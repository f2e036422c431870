/**
 * Tracks replicas that a reassignment is still adding, which are expected to be out of sync.
 *
 * As in `kafka-topics`, they count neither as missing from the ISR nor toward the replication factor.
 */
import { partitionKey, type OngoingReassignment, type PartitionMetadata, type TopicMetadata } from '@jackdaw/client';

/** The ids of the replicas being added to each partition, keyed by `partitionKey`. */
export type AddingReplicas = ReadonlyMap<string, readonly number[]>;

export function addingReplicasOf(ongoing: readonly OngoingReassignment[]): AddingReplicas {
  return new Map(ongoing.map(({ topic, partition, adding }) => [partitionKey(topic, partition), adding]));
}

export function missingReplicas(
  topic: string,
  { partition, replicas, isr }: Pick<PartitionMetadata, 'partition' | 'replicas' | 'isr'>,
  arriving: AddingReplicas,
): number[] {
  const adding = arriving.get(partitionKey(topic, partition)) ?? [];
  return replicas.filter((id) => !isr.includes(id) && !adding.includes(id));
}

/** Returns the replica count of the topic's first partition, excluding replicas that are being added. */
export function replicationFactor({ name, partitions }: TopicMetadata, arriving: AddingReplicas): number {
  const first = partitions[0];
  if (first === undefined) return 0;
  return first.replicas.length - (arriving.get(partitionKey(name, first.partition))?.length ?? 0);
}
