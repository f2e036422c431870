/**
 * Looks up a leader partition and validates the leader epoch that the client sent.
 *
 * Like Kafka, it compares epochs before it checks leadership. A client that is ahead of this broker, or behind the cluster,
 * gets the epoch error first (KIP-320), so that it refreshes its metadata for the right reason.
 */
import type { TopicImage } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';
import type { ReplicaManager } from './replica-manager.ts';
import { findLedPartition, type LedPartition } from './topic-lookup.ts';

export interface EpochPartition {
  readonly partition: number;
  /** −1 if the client sent no epoch. */
  readonly currentLeaderEpoch: number;
}

/** Returns the partition if this broker leads it in the client's leader epoch, and otherwise an error code. */
export function findLedPartitionInEpoch(
  broker: { readonly replicas: ReplicaManager },
  topic: TopicImage,
  wanted: EpochPartition,
): LedPartition | number {
  const led = findLedPartition(broker, topic, wanted.partition);
  const knownEpoch = broker.replicas.getById(topic.id, wanted.partition)?.leaderEpoch;
  if (led === ErrorCode.NOT_LEADER_OR_FOLLOWER && knownEpoch !== undefined) {
    const error = epochError(wanted.currentLeaderEpoch, knownEpoch);
    return error === ErrorCode.NONE ? led : error;
  }
  if (typeof led === 'number') return led;
  const error = led.leader.checkEpoch(wanted.currentLeaderEpoch);
  return error === ErrorCode.NONE ? led : error;
}

function epochError(currentLeaderEpoch: number, knownEpoch: number): number {
  if (currentLeaderEpoch < 0 || currentLeaderEpoch === knownEpoch) return ErrorCode.NONE;
  return currentLeaderEpoch < knownEpoch ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.UNKNOWN_LEADER_EPOCH;
}
