/** The events that the replica manager reports for the broker's log and metrics. */
import type { NodeId, Offset } from '@jackdaw/base';
import type { LogExtent, RepairResult } from '@jackdaw/log';
import type { PartitionState, Truncation } from '@jackdaw/replication';
import type { Partition } from './partition.ts';

export type PartitionName = Pick<Partition, 'topicName' | 'partition'>;

export interface ReplicaEvents {
  onBecameLeader(partition: Partition, state: PartitionState): void;
  onBecameFollower(partition: Partition, state: PartitionState): void;
  onTruncated(partition: Partition, plan: Truncation, formerEndOffset: Offset): void;
  onFailure(partition: PartitionName, error: unknown): void;
  /** A batch on disk failed its CRC check. Reported only if its offset is lower than any reported before (B3). */
  onCorrupt(partition: Partition, offset: Offset): void;
  /** A follower's log start offset from its checkpoint is above the leader's, so it hides records that were never deleted. */
  onWrongStart(partition: Partition, leaderStartOffset: Offset): void;
  /** The followers have deleted the records from `formerStartOffset` to the new log start offset, and the leader now has too. */
  onStartAdopted(partition: Partition, formerStartOffset: Offset): void;
  /** From `offset` on, the log has leader epochs up to `logEpoch` that the metadata has not assigned. */
  onEpochAhead(partition: Partition, offset: Offset, logEpoch: number): void;
  /** The replica is in the ELR, but its log was missing at startup. */
  onLogMissing(partition: Partition): void;
  /** Recovery truncated the log at corruption, and the partition has no leader to fetch from yet. */
  onAwaitingElection(partition: Partition): void;
  /** The log is corrupt, and no other replica can lead. */
  onLastCopy(partition: Partition): void;
  /**
   * The batches from `offset` on had corrupt leader epochs and no other replica could lead, so they were given the current
   * epoch.
   */
  onEpochsRepaired(partition: Partition, offset: Offset): void;
  /** A corrupt segment is about to be replaced by its intact batches. */
  onRepairing(partition: Partition, planned: RepairResult): void;
  /** The only copy of a log was corrupt, and now consists of its intact batches. */
  onSalvaged(partition: Partition, result: RepairResult): void;
  /** A salvaged leader holds back a follower, because brokers that are down may have the records in its gap. */
  onGapBlocked(partition: Partition, brokerIds: readonly NodeId[]): void;
  /** A corrupt log was truncated, and is being refetched from `offset`. */
  onRefetching(partition: Partition, offset: Offset): void;
  /** The records from before the replica began to copy its log afresh cannot be kept until it has finished. */
  onFormerLogLost(partition: Partition, cause: Error): void;
  /** The replica was elected before it had copied its log afresh, and has taken back its former records, up to `endOffset`. */
  onFormerLogRestored(partition: Partition, endOffset: Offset): void;
  onRemoved(partition: PartitionName): void;
  /** A stray partition directory was moved aside. */
  onQuarantined(name: string, keptAs: string | null, reason: string): void;
  /** The partition's only replica had no log, and has taken back the stray directory at `path`. */
  onStrayRestored(partition: Partition, path: string, log: LogExtent): void;
  /** A replica whose log was missing at startup has been elected, so no replica has the partition's former records. */
  onStartedEmpty(partition: Partition): void;
  /** A new leader's log was empty, and now starts at the end of the partition's tiered records. */
  onContinuedAfterTier(partition: Partition, offset: Offset): void;
  /** Stray directories hold records of this partition, but the replica uses another log. */
  onStraysUnused(partition: Partition, paths: readonly string[], log: LogExtent): void;
}
