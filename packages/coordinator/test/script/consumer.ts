/**
 * A well-behaved KIP-848 consumer, shared by the scripts and the model test. It revokes unassigned partitions and confirms this
 * in its next heartbeat.
 */
import { ErrorCode } from '@jackdaw/protocol';
import type { ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse } from '../../src/messages.ts';

export type Owned = ReadonlyMap<string, ReadonlySet<number>>;

export interface Consumer {
  memberId: string;
  readonly instanceId: string | null;
  epoch: number;
  topicNames: readonly string[];
  topicPattern: string | null;
  assignor: string | null;
  rebalanceTimeoutMs: number;
  owned: Owned;
  /** The last assignment received, or null if it has been applied. */
  wanted: Owned | null;
  /** Whether the next heartbeat must carry all fields, because the client is joining or a request failed. */
  tellsAll: boolean;
  /** Whether the owned partitions have changed since they were last reported. */
  tellsOwned: boolean;
}

export function newConsumer(memberId: string, instanceId: string | null = null): Consumer {
  return {
    memberId,
    instanceId,
    epoch: 0,
    topicNames: ['orders'],
    topicPattern: null,
    assignor: null,
    rebalanceTimeoutMs: 30_000,
    owned: new Map(),
    wanted: null,
    tellsAll: true,
    tellsOwned: true,
  };
}

/** Builds the next heartbeat. If it gets no response, the following one must carry all fields. */
export function heartbeatOf(consumer: Consumer, groupId: string): ConsumerGroupHeartbeatRequest {
  const { memberId, instanceId, epoch, tellsAll, tellsOwned } = consumer;
  const owned = Array.from(consumer.owned, ([topicId, partitions]) => ({ topicId, partitions: [...partitions] }));
  const isWhole = tellsAll || epoch === 0 || (tellsOwned && consumer.wanted !== null);
  // After reporting its owned partitions, the client must not adopt an older assignment, because the coordinator may give those
  // partitions to others. The response carries the full assignment again.
  if (isWhole) consumer.wanted = null;
  // Later changes go into the next heartbeat.
  consumer.tellsAll = false;
  consumer.tellsOwned = false;
  return {
    groupId,
    memberId,
    memberEpoch: epoch,
    instanceId,
    rackId: null,
    rebalanceTimeoutMs: isWhole ? consumer.rebalanceTimeoutMs : -1,
    subscribedTopicNames: isWhole ? [...consumer.topicNames] : null,
    subscribedTopicRegex: isWhole ? consumer.topicPattern : null,
    serverAssignor: isWhole ? consumer.assignor : null,
    topicPartitions: isWhole || tellsOwned ? owned : null,
  };
}

/** Applies a heartbeat response. */
export function onHeartbeat(consumer: Consumer, response: ConsumerGroupHeartbeatResponse): void {
  const { errorCode, memberEpoch, assignment } = response;
  switch (errorCode) {
    case ErrorCode.NONE:
      consumer.epoch = memberEpoch;
      if (assignment === null) return;
      consumer.wanted = new Map(assignment.topicPartitions.map(({ topicId, partitions }) => [topicId, new Set(partitions)]));
      return;
    case ErrorCode.FENCED_MEMBER_EPOCH:
    case ErrorCode.UNKNOWN_MEMBER_ID:
      consumer.epoch = 0;
      consumer.owned = new Map();
      consumer.wanted = null;
      consumer.tellsAll = true;
      return;
    default:
      consumer.tellsAll = true;
  }
}

/** Applies the pending assignment. */
export function reconcile(consumer: Consumer): void {
  if (consumer.wanted === null) return;
  consumer.owned = consumer.wanted;
  consumer.wanted = null;
  consumer.tellsOwned = true;
}
