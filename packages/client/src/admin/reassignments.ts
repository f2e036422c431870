/**
 * Admin functions to start, cancel and list partition reassignments (KIP-455).
 */
import { ErrorCode } from '@jackdaw/protocol';
import { apis } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess } from '../errors.ts';
import { partitionKey, type TopicPartition } from '../records.ts';
import { expectNoRetriable, outcomeOf, type Outcome } from './outcome.ts';

export interface Reassignment extends TopicPartition {
  /** The target replicas, preferred leader first. Null cancels an ongoing reassignment. */
  readonly replicas: readonly number[] | null;
}

export interface ReassignmentOptions {
  /** If false, a reassignment that would change the replication factor is rejected (KIP-860). */
  readonly allowsOtherFactor?: boolean;
}

export interface PartitionOutcome extends Outcome, TopicPartition {}

/** Starts or cancels reassignments and returns one outcome each, in order. Use `listReassignments` to see when they complete. */
export async function alterReassignments(
  cluster: Cluster,
  reassignments: readonly Reassignment[],
  options: ReassignmentOptions = {},
): Promise<PartitionOutcome[]> {
  if (reassignments.length === 0) return [];
  const topics = new Map<string, { partitionIndex: number; replicas: number[] | null }[]>();
  for (const { topic, partition, replicas } of reassignments) {
    const target = { partitionIndex: partition, replicas: replicas === null ? null : [...replicas] };
    topics.set(topic, [...(topics.get(topic) ?? []), target]);
  }
  const draft = {
    timeoutMs: cluster.options.requestTimeoutMs,
    allowReplicationFactorChange: options.allowsOtherFactor ?? true,
    topics: [...topics].map(([name, partitions]) => ({ name, partitions })),
  };
  const body = await cluster.retrying(
    async () => {
      const response = await cluster.callController(apis.alterPartitionReassignments, draft);
      expectNoRetriable([response]);
      expectSuccess(response.errorCode, response.errorMessage);
      return response;
    },
    { what: 'reassign partitions' },
  );
  const responses = new Map(
    body.responses.flatMap(({ name, partitions }) => partitions.map((one) => [partitionKey(name, one.partitionIndex), one])),
  );
  return reassignments.map(({ topic, partition }) => {
    const response = responses.get(partitionKey(topic, partition));
    const errorCode = response?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
    return { topic, partition, ...outcomeOf(`${topic}-${partition}`, errorCode, response?.errorMessage) };
  });
}

export interface OngoingReassignment extends TopicPartition {
  /** All current replicas, including those being added and removed. */
  readonly replicas: readonly number[];
  readonly adding: readonly number[];
  readonly removing: readonly number[];
}

/** Lists the ongoing reassignments, sorted by topic and partition. */
export async function listReassignments(cluster: Cluster): Promise<OngoingReassignment[]> {
  const body = await cluster.retrying(
    async () => {
      const response = await cluster.callController(apis.listPartitionReassignments, { topics: null });
      expectSuccess(response.errorCode, response.errorMessage);
      return response;
    },
    { what: 'list reassignments' },
  );
  const ongoing = body.topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partitionIndex: partition, replicas, addingReplicas: adding, removingReplicas: removing }) => {
      return { topic, partition, replicas, adding, removing };
    }),
  );
  return ongoing.sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
}

/**
 * Returns the fraction of its maximum concurrent reassignments that the balancer currently allows, to protect producer latency.
 * Null if the controller does not report it.
 */
export async function readBalancePace(cluster: Cluster): Promise<number | null> {
  const draft = { topics: [], wantsBalancePace: true };
  const { balancePace } = await cluster.retrying(() => cluster.callController(apis.listPartitionReassignments, draft), {
    what: 'get the reassignment rate',
  });
  return balancePace < 0 ? null : balancePace;
}
