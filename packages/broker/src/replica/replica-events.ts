/** The events that the replica manager reports for the broker's log and metrics. */
import type { Offset } from '@jackdaw/base';
import type { RepairResult } from '@jackdaw/log';
import type { PartitionState, Truncation } from '@jackdaw/replication';
import type { Partition } from './partition.ts';

export type PartitionName = Pick<Partition, 'topicName' | 'partition'>;

export interface ReplicaEvents {
  onBecameLeader(partition: Partition, state: PartitionState): void;
  onBecameFollower(partition: Partition, state: PartitionState): void;
  onTruncated(partition: Partition, plan: Truncation): void;
  onFailure(partition: PartitionName, error: unknown): void;
  /** A batch on disk fails its CRC; told once for each offset below those told before (B3). */
  onCorrupt(partition: Partition, offset: Offset): void;
  /** Recovery cut the log at damage, and the partition has no leader to fetch from yet. */
  onAwaitingElection(partition: Partition): void;
  /** The log is damaged, and no other replica can lead. */
  onLastCopy(partition: Partition): void;
  /** The epochs of batches were damaged, and nobody else can lead: from here on they have the leader's own. */
  onEpochsMended(partition: Partition, offset: Offset): void;
  /** The only copy of a log was damaged, and now consists of its intact batches. */
  onSalvaged(partition: Partition, result: RepairResult): void;
  /** A damaged log was cut and is fetched again from here on. */
  onRefetching(partition: Partition, offset: Offset): void;
  onRemoved(partition: PartitionName): void;
  /** A directory that belongs to no partition of this broker was put aside. */
  onQuarantined(name: string, keptAs: string | null, reason: string): void;
}
