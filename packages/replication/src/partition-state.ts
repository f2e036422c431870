/**
 * The committed partition metadata that a replica acts on.
 */
import type { LeaderEpoch, NodeId } from '@jackdaw/base';
import type { MinIsrSetting } from '@jackdaw/protocol';

export interface PartitionState {
  /** −1 when the partition has no leader. */
  readonly leader: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  /** Increases with every change to the partition's metadata. AlterPartition uses it for compare-and-set (A15). */
  readonly partitionEpoch: number;
  readonly replicas: readonly NodeId[];
  /** The replicas that a reassignment is adding, if any. */
  readonly adding?: readonly NodeId[];
  readonly isr: readonly NodeId[];
}

/** The state of another broker, which determines whether its replica may join the ISR (A14). */
export interface BrokerState {
  readonly brokerEpoch: number;
  readonly isFenced: boolean;
  readonly isShuttingDown: boolean;
  /** True if the broker's replica of this partition is in a failed or lost log directory. */
  readonly isOffline?: boolean;
  /** True if the broker is sidelined, and this partition's ISR can spare it (A31). */
  readonly isSpared?: boolean;
  /** The log directory of the broker's replica. */
  readonly directoryId?: string | null;
}

export interface ReplicationConfig {
  /** Returns the topic's current `min.insync.replicas`. */
  minInsyncReplicas(): MinIsrSetting;
  /** Returns the current `replica.lag.time.max.ms`. */
  replicaLagTimeMaxMs(): number;
  /** Returns a broker's state from the latest metadata image, or undefined if it is not registered. */
  broker(id: NodeId): BrokerState | undefined;
  /** Returns false while this broker must assume that it has been replaced as the leader, although no metadata says so yet. */
  mayAppend?(): boolean;
}
