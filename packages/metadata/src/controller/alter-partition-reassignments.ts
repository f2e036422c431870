/**
 * AlterPartitionReassignments (45): starts or cancels partition reassignments (KIP-455, KIP-860).
 *
 * One record adds the new replicas alongside the old ones, in the target order. The leader adds them to the ISR as they catch
 * up, and the ISR change that completes the reassignment removes the old replicas (`partition-change.ts`, A24). Rules and error
 * messages match Kafka's `ReplicationControlManager`.
 */

import { sometimes } from '@jackdaw/base';
import {
  fullReplicationFactor,
  type AlterPartitionReassignmentsRequest,
  type AlterPartitionReassignmentsResponseDraft,
} from '@jackdaw/protocol';
import { isAuditTopic } from '../audit-topic.ts';
import type { MetadataImage } from '../image.ts';
import type { TopicImage } from '../image-parts.ts';
import { isReassigning, type PartitionRegistration } from '../partition-registration.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import { Decision } from './decision.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

type Response = AlterPartitionReassignmentsResponseDraft;
type RequestedReplicas = AlterPartitionReassignmentsRequest['topics'][number]['partitions'][number];

const minAuditReplicas = 3;

interface Moved {
  readonly topic: TopicImage;
  readonly partitionId: number;
  readonly before: PartitionRegistration;
}

export function alterPartitionReassignments(
  image: MetadataImage,
  request: AlterPartitionReassignmentsRequest,
  context: ControllerContext,
): OperationResult<Response> {
  const decision = new Decision(image, context);
  const { allowReplicationFactorChange } = request;
  const responses = request.topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map((requested) => {
      const outcome = alterOne(image, decision, { name, requested, allowReplicationFactorChange });
      return { partitionIndex: requested.partitionIndex, ...outcome };
    }),
  }));
  return decision.result({ throttleTimeMs: 0, allowReplicationFactorChange, ...noError, responses });
}

export function failedAlterPartitionReassignments(
  error: ApiError,
  { allowReplicationFactorChange }: AlterPartitionReassignmentsRequest,
): Response {
  return { throttleTimeMs: 0, allowReplicationFactorChange, ...error, responses: [] };
}

function alterOne(
  image: MetadataImage,
  decision: Decision,
  {
    name,
    requested,
    allowReplicationFactorChange,
  }: {
    name: string;
    requested: RequestedReplicas;
    allowReplicationFactorChange: boolean;
  },
): ApiError {
  const { partitionIndex: partitionId, replicas } = requested;
  const topic = image.topicByName(name);
  if (topic === null) return apiError('UNKNOWN_TOPIC_OR_PARTITION', `Unable to find a topic named ${name}.`);
  const before = decision.partition(topic.id, partitionId);
  if (before === null) return apiError('UNKNOWN_TOPIC_OR_PARTITION', `Unable to find partition ${name}:${partitionId}.`);
  const moved = { topic, partitionId, before };
  if (replicas === null) return cancelReassignment(decision, moved);
  const error = checkAssignment(image, replicas) ?? (allowReplicationFactorChange ? null : changedFactor(before, replicas));
  if (error !== null) return error;
  if (isAuditTopic(image, name)) {
    const liveBrokers = [...image.brokers.keys()].filter((id) => image.isActiveBroker(id)).length;
    const minimum = Math.min(minAuditReplicas, liveBrokers, replicasBefore(before).length);
    const message = `The audit topic needs ${minimum} replicas, not ${replicas.length}. To use fewer, stop a broker first.`;
    if (replicas.length < minimum) return apiError('INVALID_REPLICATION_FACTOR', message);
  }
  if (topic.growsWithCluster && choosesFewerReplicas(before, replicas)) stopGrowth(decision, topic.id);
  move(decision, moved, replicas);
  return noError;
}

function choosesFewerReplicas(before: PartitionRegistration, requested: readonly number[]): boolean {
  return requested.length < Math.min(fullReplicationFactor, before.replicas.length - before.removingReplicas.length);
}

/** Keeps the balancer from adding the replicas again that an operator removes. */
function stopGrowth(decision: Decision, topicId: string): void {
  // A request lists a topic's partitions together, so an earlier record for this topic is the latest of its type.
  if (decision.records.findLast((record) => record.type === 'topicGrowth')?.topicId === topicId) return;
  decision.push({ type: 'topicGrowth', topicId, growsWithCluster: false });
}

export function move(decision: Decision, { topic, partitionId, before }: Moved, requested: readonly number[]): void {
  const original = replicasBefore(before);
  // A replica that an earlier reassignment was adding is dropped immediately, unless it has joined the ISR or ELR.
  const isLoss = (id: number): boolean =>
    !before.addingReplicas.includes(id) || before.isr.includes(id) || before.elr.includes(id);
  const removingReplicas = before.replicas.filter((id) => !requested.includes(id) && isLoss(id)).toSorted((a, b) => a - b);
  const addingReplicas = requested.filter((id) => !original.includes(id)).toSorted((a, b) => a - b);
  if (isReassigning(before)) sometimes('controller: a reassignment replaces another');
  if (addingReplicas.length > 0) sometimes('controller: partition begins to move');
  const replicas = [...requested, ...removingReplicas];
  const originalReplicas = isReassigning(before) ? before.originalReplicas : before.replicas;
  decision.changePartition(topic, partitionId, { replicas, removingReplicas, addingReplicas, originalReplicas });
}

/** Cancels a reassignment and restores the original replicas. This is unclean if only new replicas are in sync. */
function cancelReassignment(decision: Decision, { topic, partitionId, before }: Moved): ApiError {
  if (!isReassigning(before)) return apiError('NO_REASSIGNMENT_IN_PROGRESS');
  const replicas = replicasBefore(before);
  const inSync = before.isr.filter((id) => replicas.includes(id));
  const isUnclean = inSync.length === 0 && before.isr.length > 0;
  if (isUnclean && !decision.electionConfig(topic).uncleanElection) {
    const message =
      `Unable to revert partition assignment for ${topic.name}:${partitionId} because it would require an unclean ` +
      'leader election.';
    return apiError('INVALID_REPLICA_ASSIGNMENT', message);
  }
  sometimes('controller: move called off');
  // If no original replica is in sync, any live one is elected uncleanly. If all are down, the partition has no leader.
  decision.changePartition(topic, partitionId, { replicas, isr: inSync, removingReplicas: [], addingReplicas: [] });
  return noError;
}

/**
 * Returns the replicas from before the reassignment. Kafka and release 0.2.0 do not record their order,
 * so they use the reassignment's order, which may change the preferred leader.
 */
function replicasBefore({ replicas, addingReplicas, originalReplicas: known }: PartitionRegistration): readonly number[] {
  return known.length > 0 ? known : replicas.filter((id) => !addingReplicas.includes(id));
}

function checkAssignment(image: MetadataImage, replicas: readonly number[]): ApiError | null {
  const invalid = (what: string): ApiError =>
    apiError('INVALID_REPLICA_ASSIGNMENT', `The manual partition assignment includes ${what}.`);
  if (replicas.length === 0) return invalid('an empty replica list');
  const seen = new Set<number>();
  for (const brokerId of replicas.toSorted((a, b) => a - b)) {
    if (!image.brokers.has(brokerId)) return invalid(`broker ${brokerId}, but no such broker is registered`);
    if (seen.has(brokerId)) return invalid(`the broker ${brokerId} more than once`);
    seen.add(brokerId);
  }
  return null;
}

/** Rejects a change of replication factor (KIP-860). An ongoing reassignment counts with its target replicas. */
function changedFactor(before: PartitionRegistration, requested: readonly number[]): ApiError | null {
  const current = before.replicas.length - before.removingReplicas.length;
  if (requested.length === current) return null;
  return apiError('INVALID_REPLICATION_FACTOR', `The replication factor is changed from ${current} to ${requested.length}`);
}
