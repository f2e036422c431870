/**
 * Looks up a leader partition and validates the leader epoch that the client sent.
 *
 * Like Kafka, it compares epochs before it checks leadership. A client that is ahead of this broker, or behind the cluster,
 * gets the epoch error first (KIP-320), so that it refreshes its metadata for the right reason.
 */
import type { TopicImage } from '@jackdaw/metadata';
import { ErrorCode, isError } from '@jackdaw/protocol';
import type { ReplicaManager } from './replica-manager.ts';
import { findLeaderPartition, type LeaderPartition } from './topic-lookup.ts';

export interface EpochPartition {
  readonly partition: number;
  /** −1 if the client sent no epoch. */
  readonly currentLeaderEpoch: number;
}

/** Returns the partition if this broker leads it in the client's leader epoch, and otherwise an error code. */
export function findLeaderPartitionInEpoch(
  broker: { readonly replicas: ReplicaManager },
  topic: TopicImage,
  requested: EpochPartition,
): LeaderPartition | ErrorCode {
  const leaderPartition = findLeaderPartition(broker, topic, requested.partition);
  const knownEpoch = broker.replicas.getById(topic.id, requested.partition)?.leaderEpoch;
  if (leaderPartition === ErrorCode.NOT_LEADER_OR_FOLLOWER && knownEpoch !== undefined) {
    const error = epochError(requested.currentLeaderEpoch, knownEpoch);
    return error === ErrorCode.NONE ? leaderPartition : error;
  }
  if (isError(leaderPartition)) return leaderPartition;
  const error = leaderPartition.leader.checkEpoch(requested.currentLeaderEpoch);
  return error === ErrorCode.NONE ? leaderPartition : error;
}

function epochError(currentLeaderEpoch: number, knownEpoch: number): ErrorCode {
  if (currentLeaderEpoch < 0 || currentLeaderEpoch === knownEpoch) return ErrorCode.NONE;
  return currentLeaderEpoch < knownEpoch ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.UNKNOWN_LEADER_EPOCH;
}
