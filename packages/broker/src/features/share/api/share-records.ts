/**
 * DescribeShareRecords v0 and AlterShareRecords v0, which are Jackdaw-specific. They know records only by their offsets, so a
 * client that searches for a job fetches the log itself, under its own ACLs and quotas.
 *
 * Both need READ on the topic, because a handler's error can quote the job's data.
 */
import type { Offset } from '@jackdaw/base';
import { coordinatorTopics } from '@jackdaw/metadata';
import {
  apis,
  authorizationErrorFor,
  ErrorCode,
  isError,
  purgeScopes,
  queueNames,
  redriveLogOf,
  shareRecordActions,
  shareRecordOutcomes,
  shareRecordStates,
  toErrorCode,
} from '@jackdaw/protocol';
import type {
  AlterShareRecordsResponseDraft,
  DescribeShareRecordsRequest,
  DescribeShareRecordsResponseDraft,
  ShareRecordOutcome,
} from '@jackdaw/protocol';
import type { OutcomeRange, RecordStatus } from '@jackdaw/share';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import { defineHandler, type RequestContext } from '../../../api/dispatch/handler.ts';
import { findProtected } from '../../../api/shared/protected-topics.ts';
import { hasShareGroups } from '../../../core/groups/share-groups.ts';
import { findLeaderPartition, type LeaderPartition } from '../../../core/replica/topic-lookup.ts';
import { to } from '../../../core/security/access-guard.ts';
import { isQueueGroup } from '../job-control.ts';
import type { TopicPartitionId } from '../share-partitions.ts';
import { startOffsetOf } from '../start-offset.ts';
import { readGroup, readTopic } from './share-requests.ts';

type Topic = Parameters<typeof findLeaderPartition>[1];
type Described = Pick<DescribeShareRecordsResponseDraft, 'hasState' | 'startOffset' | 'endOffset' | 'ranges'>;
type Status = Omit<RecordStatus, 'memberId' | 'waitsFor'> & { readonly outcome?: ShareRecordOutcome };

interface Result {
  readonly errorCode: ErrorCode;
  readonly errorMessage?: string | null;
}

const maxRangesPerResponse = 2_000;
const success: Result = { errorCode: ErrorCode.NONE };
const noDeliveries = { attempts: 0, dueMs: null, error: null };

export const describeShareRecordsHandler = defineHandler({
  api: apis.describeShareRecords,
  access: ({ allOf, requires, checkedByHandler }) =>
    allOf(
      requires(to('DESCRIBE', 'GROUP'), ({ groupId }) => groupId),
      checkedByHandler(readTopic),
    ),
  cost: { impliedElements: (_broker, { maxRanges }) => Math.min(Math.max(maxRanges, 0), maxRangesPerResponse) },
  handle: async (broker, request, context) => {
    const topic = findReadableTopic(broker, request.topicId, context);
    if ('errorCode' in topic) return describeResponse(topic);
    const { isOrdered } = broker.features.shares.partitions.configOf(request.groupId);
    const response = {
      ...describeResponse(success),
      isOrdered,
      isQueue: isQueueGroup(broker.image(), request.groupId, topic.name),
    };
    if (request.maxRanges <= 0) return response;
    const found = findLeaderPartition(broker, topic, request.partitionIndex);
    const described = isError(found) ? found : await describePartition(broker, found, request, context.connection.owner);
    return isError(described) ? describeResponse({ errorCode: described }) : { ...response, ...described };
  },
  errorResponse: (_request, error) => describeResponse(error),
});

export const alterShareRecordsHandler = defineHandler({
  api: apis.alterShareRecords,
  access: ({ allOf, requires, checkedByHandler }) =>
    allOf(
      requires(readGroup, ({ groupId }) => groupId),
      checkedByHandler(readTopic),
    ),
  handle: async (broker, request, context) => {
    const { groupId, topicId, partitionIndex: partition, firstOffset, lastOffset } = request;
    const topic = findReadableTopic(broker, topicId, context);
    if ('errorCode' in topic) return alterResponse(topic);
    const action = shareRecordActions[request.action];
    if (action === undefined || firstOffset < 0 || lastOffset < firstOffset) {
      const given = `action ${request.action} for offsets ${firstOffset} to ${lastOffset}`;
      const errorMessage = `invalid ${given}: expected 0 (retry) or 1 (remove), and ascending offsets of 0 or more`;
      return alterResponse({ errorCode: ErrorCode.INVALID_REQUEST, errorMessage });
    }
    // Protection guards against a purge. Removing one record does no more than a member's acknowledgement.
    if (action === 'remove' && lastOffset > firstOffset) {
      const topics = isQueueGroup(broker.image(), groupId, topic.name)
        ? topicsToPurge(topic.name, request.purgeScope)
        : [topic.name];
      const [rejection] = (await findProtected(broker, topics, (protection, name) => protection.checkPurge(name))).values();
      if (rejection !== undefined) return alterResponse(rejection);
    }
    if (request.validateOnly) return alterResponse(success);
    const { owner } = context.connection;
    const leader =
      broker.features.shares.partitions.open(groupId, { topicId, partition }, owner) ?? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    const altered = isError(leader) ? leader : await leader.alter(action, firstOffset, lastOffset, owner);
    if (action === 'remove' && !isError(leader) && isQueueGroup(broker.image(), groupId, topic.name)) {
      const ids = broker.features.dedup.leaderTasks.get(leader.leaderPartition.replica);
      if (firstOffset === lastOffset && !isError(altered) && altered.count === 1) await ids?.onJobRemoved(firstOffset);
      // A failed write may have been persisted all the same.
      else if (isError(altered) || altered.count > 0) ids?.reload();
    }
    if (!isError(altered)) return { ...alterResponse(success), count: altered.count };
    // The share coordinator returns INVALID_REQUEST until a member's heartbeat has initialized the partition.
    return alterResponse({ errorCode: altered === ErrorCode.INVALID_REQUEST ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : altered });
  },
  errorResponse: (_request, error) => alterResponse(error),
});

/** A client checks a purge before it changes any topic, so the check covers those whose configs it may not describe. */
function topicsToPurge(queue: string, scope: number): string[] {
  const { topic, scheduleTopic, deadLetterTopic } = queueNames(queue);
  return [
    topic,
    scheduleTopic,
    ...(scope >= purgeScopes.deadLetters ? [deadLetterTopic] : []),
    ...(scope >= purgeScopes.wholeQueue ? [redriveLogOf(deadLetterTopic)] : []),
  ];
}

function findReadableTopic(broker: BrokerServices, topicId: string, { access }: RequestContext): Topic | Result {
  const image = broker.image();
  const topic = image.topicsById.get(topicId);
  if (topic !== undefined && !access.allows(readTopic, topic.name)) return authorizationErrorFor(readTopic.resourceType);
  if (!hasShareGroups(image)) return { errorCode: ErrorCode.UNSUPPORTED_VERSION };
  return topic ?? { errorCode: ErrorCode.UNKNOWN_TOPIC_ID };
}

async function describePartition(
  broker: BrokerServices,
  leaderPartition: LeaderPartition,
  { groupId, topicId, partitionIndex: partition, fromOffset, maxRanges, includesOutcomes }: DescribeShareRecordsRequest,
  owner: string,
): Promise<Described | ErrorCode> {
  const { partitions } = broker.features.shares;
  const { bounds } = leaderPartition.replica;
  const endOffset = bounds.lastStableOffsetFor(false);
  if (endOffset === null || !leaderPartition.leader.isHighWatermarkReady) return ErrorCode.OFFSET_NOT_AVAILABLE;
  const hasState = await hasStoredState(broker, groupId, { topicId, partition });
  if (typeof hasState !== 'boolean') return hasState;
  const describe = (startOffset: Offset, statusesFrom: (offset: Offset) => Iterable<Status>): Described => {
    const firstOffset = Math.max(fromOffset, bounds.logStartOffset);
    const statuses: Status[] = [];
    for (const status of statusesFrom(firstOffset)) {
      if (statuses.length >= Math.min(maxRanges, maxRangesPerResponse)) break;
      statuses.push(status);
    }
    const ranges = statuses.map((status) => toRange(status, firstOffset, endOffset));
    return { hasState, startOffset, endOffset, ranges: ranges.filter((range) => range.firstOffset <= range.lastOffset) };
  };
  if (hasState) {
    const leader = partitions.open(groupId, { topicId, partition }, owner) ?? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    if (isError(leader)) return leader;
    const result = await leader.inspect((state) => {
      const described = describe(state.startOffset, (offset) =>
        includesOutcomes ? withOutcomes(state.statuses.from(offset), state.outcomeReader()) : state.statuses.from(offset),
      );
      // A job that looks waiting to a new leader may be running on a worker that has yet to check in.
      const isUncertain =
        leader.locks.awaitsHolders && described.ranges.some((range) => shareRecordStates[range.state] === 'waiting');
      return { described, isUncertain };
    });
    if (isError(result)) return result;
    return result.isUncertain ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : result.described;
  }
  // Do not load the share partition, because that would store a start offset.
  const { autoOffsetReset } = partitions.configOf(groupId);
  const startOffset = await startOffsetOf(leaderPartition, autoOffsetReset, broker.clock, broker.timestampSearches);
  if (typeof startOffset !== 'number') return startOffset.errorCode;
  return describe(startOffset, function* (firstOffset) {
    if (firstOffset < startOffset) yield { ...noDeliveries, firstOffset, lastOffset: startOffset - 1, state: 'finished' };
    yield { ...noDeliveries, firstOffset: Math.max(firstOffset, startOffset), lastOffset: Infinity, state: 'waiting' };
  });
}

/** Splits the finished ranges by their outcomes. */
function* withOutcomes(statuses: Iterable<Status>, outcomeAt: (offset: Offset) => OutcomeRange): Generator<Status, void> {
  for (const status of statuses) {
    if (status.state !== 'finished') {
      yield status;
      continue;
    }
    for (let firstOffset = status.firstOffset; firstOffset <= status.lastOffset;) {
      const { lastOffset, outcome } = outcomeAt(firstOffset);
      yield { ...status, firstOffset, lastOffset: Math.min(lastOffset, status.lastOffset), outcome };
      firstOffset = lastOffset + 1;
    }
  }
}

async function hasStoredState(broker: BrokerServices, groupId: string, key: TopicPartitionId): Promise<boolean | ErrorCode> {
  if ((broker.features.shares.partitions.get(groupId, key)?.state ?? null) !== null) return true;
  // A request to the share coordinator would create its topic, and wait for it.
  if (broker.image().topicByName(coordinatorTopics.share.name) === null) return false;
  const [summary = ErrorCode.COORDINATOR_NOT_AVAILABLE] = await broker.shareStateClient.summarize(groupId, [key]);
  if (isError(summary)) return summary;
  return summary.errorCode === ErrorCode.NONE ? summary.startOffset >= 0 : toErrorCode(summary.errorCode);
}

/**
 * A blocked record is reported as waiting, because the leader knows the keys only while members fetch. A dying one is reported as
 * running, because it cannot be retried before its dead letter has been written.
 */
function toRange(status: Status, fromOffset: Offset, endOffset: Offset): Required<Described['ranges'][number]> {
  const { state, attempts, dueMs, error, outcome = 'unknown' } = status;
  return {
    firstOffset: Math.max(status.firstOffset, fromOffset),
    lastOffset: Math.min(status.lastOffset, endOffset - 1),
    state: shareRecordStates.indexOf(state === 'blocked' ? 'waiting' : state === 'dying' ? 'running' : state),
    attempts,
    dueMs: state === 'backoff' ? Math.round(dueMs ?? -1) : -1,
    error,
    outcome: shareRecordOutcomes.indexOf(outcome === 'withdrawn' ? 'removed' : outcome),
    isDying: state === 'dying',
  };
}

function describeResponse({ errorCode, errorMessage = null }: Result): DescribeShareRecordsResponseDraft {
  return {
    throttleTimeMs: 0,
    errorCode,
    errorMessage,
    isQueue: false,
    isOrdered: false,
    hasState: false,
    startOffset: -1,
    endOffset: -1,
    ranges: [],
  };
}

function alterResponse({ errorCode, errorMessage = null }: Result): AlterShareRecordsResponseDraft {
  return { throttleTimeMs: 0, errorCode, errorMessage, count: 0 };
}
