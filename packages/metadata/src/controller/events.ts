/**
 * Controller events of interest to operators. The driver logs and counts them once their records are committed.
 */

import type { NodeId } from '@jackdaw/base';
import type { Sideline } from '../image-parts.ts';

export interface PartitionName {
  readonly topicId: string;
  readonly topicName: string;
  readonly partitionId: number;
}

export type ControllerEvent =
  | {
      readonly type: 'broker-registered';
      readonly brokerId: NodeId;
      readonly brokerEpoch: number;
      readonly cleanShutdown: boolean;
    }
  | { readonly type: 'broker-unregistered'; readonly brokerId: NodeId; readonly brokerEpoch: number }
  | { readonly type: 'broker-fenced'; readonly brokerId: NodeId; readonly brokerEpoch: number; readonly reason: FencingReason }
  | { readonly type: 'broker-unfenced'; readonly brokerId: NodeId; readonly brokerEpoch: number }
  | ({ readonly type: 'broker-sidelined'; readonly brokerId: NodeId } & Omit<Sideline, 'sinceMs'>)
  | { readonly type: 'broker-readmitted'; readonly brokerId: NodeId }
  | { readonly type: 'controlled-shutdown'; readonly brokerId: NodeId; readonly brokerEpoch: number }
  | {
      readonly type: 'feature-level-changed';
      readonly feature: string;
      readonly newLevel: number;
      readonly previousLevel: number;
    }
  | { readonly type: 'log-dirs-offline'; readonly brokerId: NodeId; readonly directories: readonly string[] }
  | { readonly type: 'topic-created'; readonly topicId: string; readonly topicName: string; readonly partitionCount: number }
  | {
      readonly type: 'balance-planned';
      readonly partitionCount: number;
      /** The number of replicas to be copied to other brokers. */
      readonly copyCount: number;
      readonly copiedBytes: number;
    }
  /** The listed brokers now have their fair share of replicas and leaders. */
  | { readonly type: 'brokers-filled'; readonly brokerIds: readonly NodeId[] }
  | { readonly type: 'topic-deleted'; readonly topicId: string; readonly topicName: string }
  | (PartitionName & {
      readonly type: 'leader-elected';
      /** The new leader, or −1 if the partition is offline. */
      readonly leader: NodeId;
      readonly previousLeader: NodeId;
      readonly leaderEpoch: number;
      /** Whether committed records may have been lost. Unclean elections are logged and counted separately (A23). */
      readonly unclean: boolean;
      /**
       * Set if an unclean election chose the partition's only replica, and that replica kept its directory. Such an election
       * discards no records.
       */
      readonly onlyReplica?: true;
      /** The candidate that was passed over, because its log is shorter than the new leader's (A30). */
      readonly shorterReplica?: NodeId;
    })
  /** This election, and possibly others, wait without a timeout for the replicas on these brokers, which are down (A30). */
  | (PartitionName & { readonly type: 'election-blocked'; readonly brokerIds: readonly NodeId[] })
  /** These brokers are running, but have not reported their logs within a session timeout. The election keeps waiting (A30). */
  | (PartitionName & { readonly type: 'election-delayed'; readonly brokerIds: readonly NodeId[] })
  | (PartitionName & {
      readonly type: 'isr-shrunk' | 'isr-expanded';
      readonly isr: readonly NodeId[];
      readonly previousIsr: readonly NodeId[];
    });

export type FencingReason =
  | 'session-expired'
  | 'stream-broken'
  | 'silent'
  | 'metadata-stalled'
  | 'asked-to'
  | 'shutdown'
  | 'log-dirs-offline';
