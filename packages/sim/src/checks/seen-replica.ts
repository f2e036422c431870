/**
 * A replica's state as the safety checks last saw it.
 */
import type { Partition } from '@jackdaw/broker';
import type { PartitionLog } from '@jackdaw/log';
import type { GhostPartition } from './ghost-partition.ts';
import type { LiveNode } from './watch.ts';

/** A replica's state as of the previous event on its node. */
export interface SeenReplica {
  readonly live: LiveNode;
  readonly ghost: GhostPartition;
  readonly localReplica: Partition;
  log: PartitionLog | null;
  role: Partition['role'];
  highWatermark: number;
  logEnd: number;
  durable: number;
  logStart: number;
  truncations: number;
  maximalIsr: ReadonlySet<number> | null;
  partitionEpoch: number;
  /** The offset up to which the log has been compared with the committed records. */
  checkedUpTo: number;
}
