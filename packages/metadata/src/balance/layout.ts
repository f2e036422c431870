/**
 * The reassignment planner's input and output: replica placement, partition sizes and planned moves.
 *
 * These are plain data, so the active controller can build them from its image and the brokers' reports, and the CLI from any
 * broker's responses.
 */

import type { NodeId } from '@jackdaw/base';
import type { BrokerLocation } from '../topology.ts';

/**
 * A broker's role in the plan. `filling`: receives its full share. `open`: accepts replicas from leaving brokers. `closed`:
 * keeps its replicas but gets no new ones, because it is cordoned, fenced or shutting down. `leaving`: gives up all of its
 * replicas.
 */
export type BrokerBalanceRole = 'filling' | 'open' | 'closed' | 'leaving';

export interface LayoutBroker extends BrokerLocation {
  readonly id: NodeId;
  readonly part: BrokerBalanceRole;
  /** Set for a `closed` broker that will accept replicas again when it has restarted. */
  readonly isAway?: boolean;
  /** The totals over all of the broker's disks, or null if unknown. */
  readonly disk: { readonly totalBytes: number; readonly freeBytes: number } | null;
}

export interface LayoutPartition {
  readonly partitionId: number;
  /** The replicas in preference order. During a reassignment, the target replicas. */
  readonly replicas: readonly NodeId[];
  /** The desired replication factor. It exceeds the actual one if the topic was created with too few brokers. */
  readonly targetReplicaCount: number;
  readonly sizeBytes: number;
  /**
   * Which moves are allowed. `fixed`: none, because there is no leader to copy from. `repair`: only replicas on leaving brokers
   * are replaced, because the partition is being reassigned or is under-replicated. `free`: it may also be moved for balance.
   */
  readonly freedom: 'fixed' | 'repair' | 'free';
}

export interface LayoutTopic {
  readonly id: string;
  readonly name: string;
  readonly partitions: readonly LayoutPartition[];
}

export interface Layout {
  /** A replica on a broker that is not listed here is considered lost and is replaced. */
  readonly brokers: readonly LayoutBroker[];
  readonly topics: Iterable<LayoutTopic>;
}

export interface PlannedMove {
  readonly topicId: string;
  readonly topicName: string;
  readonly partitionId: number;
  /** The current replicas, or the target of the reassignment in progress. */
  readonly before: readonly NodeId[];
  /** The target replicas, with the preferred leader first. */
  readonly replicas: readonly NodeId[];
  /** The brokers that receive a new replica. Empty if only the order changes. */
  readonly targets: readonly NodeId[];
  /** The size of one replica. */
  readonly sizeBytes: number;
}
