/**
 * Rules for building the reassignment planner's layout from broker and partition state.
 *
 * The active controller applies them to its image and the CLI to the brokers' responses, so both produce the same plan.
 */

import { auditTopic, defaultDeadLetterTopic, fullReplicationFactor, schemasTopic } from '@jackdaw/protocol';
import type { NumberKey } from '../config/broker-keys.ts';
import type { NodeId } from '@jackdaw/base';
import type { balanceModes } from '../config/broker-keys-balance.ts';
import type { ConfigView } from '../config/config-view.ts';
import type { TopicImage } from '../image-parts.ts';
import type { PartitionRegistration } from '../partition-registration.ts';
import { noLeader } from '../records.ts';
import { allCoordinatorTopics } from '../coordinator-topics.ts';
import type { BrokerBalanceRole, LayoutPartition } from './layout.ts';

/** The balancing goals set by operators or by the controller. */
export interface BalanceGoals {
  readonly mode: keyof typeof balanceModes;
  /** Brokers that should receive their fair share of replicas and leaders. */
  readonly fill: ReadonlySet<NodeId>;
  /** Brokers whose replicas should all be moved away. */
  readonly drain: ReadonlySet<NodeId>;
}

/** Maps each internal topic to its replication factor config. These topics may be created before all brokers have joined. */
export const replicaFactorKeys: ReadonlyMap<string, NumberKey> = new Map<string, NumberKey>([
  ...allCoordinatorTopics.map(({ name, settings }) => [name, settings.replicationFactor] as const),
  [auditTopic, 'offsets.topic.replication.factor'],
  [defaultDeadLetterTopic, 'share.coordinator.state.topic.replication.factor'],
]);

/** Returns the replication factor up to which a topic grows with the cluster, or 0 if it keeps its factor. */
export function grownReplicationFactor(
  topic: Pick<TopicImage, 'name' | 'growsWithCluster'>,
  view: Pick<ConfigView, 'number'>,
): number {
  const key = replicaFactorKeys.get(topic.name);
  if (key !== undefined) return view.number(key);
  return topic.growsWithCluster ? fullReplicationFactor : 0;
}

/**
 * Returns the number of replicas that the planner should bring a topic up to. `_schemas` grows only while brokers are being
 * filled, because earlier releases left it small, and an upgrade must not move data.
 */
export function targetReplicaCountOf(topicName: string, grownFactor: number, goals: BalanceGoals): number {
  if (!repairsAutomatically(goals)) return 0;
  return topicName === schemasTopic && goals.fill.size > 0 ? fullReplicationFactor : grownFactor;
}

/** Classifies a broker for the planner. `isOpen` means that it is live and has a log directory that accepts new replicas. */
export function brokerBalanceRole(
  id: NodeId,
  { isOpen }: { readonly isOpen: boolean },
  { fill, drain }: BalanceGoals,
): BrokerBalanceRole {
  if (drain.has(id)) return 'leaving';
  if (!isOpen) return 'closed';
  return fill.has(id) ? 'filling' : 'open';
}

/** Whether the balancer automatically replaces replicas that are missing or were on unregistered brokers. */
export function repairsAutomatically({ mode, fill }: BalanceGoals): boolean {
  return mode !== 'off' || fill.size > 0;
}

export function layoutPartition(
  {
    replicas: all,
    removingReplicas,
    addingReplicas,
    isr,
    leader,
  }: Pick<PartitionRegistration, 'replicas' | 'removingReplicas' | 'addingReplicas' | 'isr' | 'leader'>,
  { partitionId, targetReplicaCount, sizeBytes }: { partitionId: number; targetReplicaCount: number; sizeBytes: number },
): LayoutPartition {
  const isMoving = removingReplicas.length > 0 || addingReplicas.length > 0;
  const replicas = isMoving ? all.filter((id) => !removingReplicas.includes(id)) : all;
  const isWhole = !isMoving && isr.length === all.length;
  const freedom = leader === noLeader ? 'fixed' : isWhole ? 'free' : 'repair';
  return { partitionId, replicas, targetReplicaCount: Math.max(replicas.length, targetReplicaCount), sizeBytes, freedom };
}
