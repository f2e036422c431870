/** The replication factor and `min.insync.replicas` that apply if they are not set. Brokers and clients share these rules. */

/** A topic gets this many replicas by default, or one on each broker if the cluster is smaller. */
export const fullReplicationFactor = 3;

export const minIsrKey = 'min.insync.replicas';

/**
 * DescribeConfigs returns this topic config only if the request names it. It is `true` if the topic's replication factor was left
 * unset, so that the topic gains replicas when the cluster grows.
 */
export const growsWithClusterKey = 'jackdaw.grows.with.cluster';

/** The value of `min.insync.replicas`. If it is `unset`, it depends on each partition's replica count. */
export type MinIsrSetting = number | 'unset';

/**
 * Returns the minimum ISR size of a partition. By default, no record is committed to only one of three replicas, and a partition
 * with two replicas stays writable if it loses one. As in Kafka, a configured value is capped at the replica count.
 */
export function minIsrFor(setting: MinIsrSetting, replicaCount: number): number {
  if (setting === 'unset') return replicaCount >= fullReplicationFactor ? 2 : 1;
  return Math.max(1, Math.min(setting, replicaCount));
}
