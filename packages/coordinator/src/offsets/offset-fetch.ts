/**
 * OffsetFetch: returns a group's committed offsets.
 *
 * With `requireStable`, the response first waits for in-flight commits, and partitions with offsets in an open transaction get
 * a retriable error (KIP-447, C12). An unknown group is not an error; it simply has no offsets.
 */
import { ErrorCode, zeroUuid } from '@jackdaw/protocol';
import { coordinatorErrorOf } from '../append-error.ts';
import type {
  OffsetFetchOfGroup,
  OffsetFetchRequest,
  OffsetFetchRequestGroup,
  OffsetFetchResponse,
  OffsetFetchResponseGroup,
  OffsetFetchResponsePartition,
  OffsetFetchResponseTopic,
} from '../messages.ts';
import { noOffset, offsetFetchError } from '../responses.ts';
import type { Call, ShardState } from '../shard-state.ts';
import {
  impliedOffset,
  impliedOffsetTest,
  isPlaceholder,
  visibleOffsets,
  type VisibleOffset,
  type VisibleOffsets,
} from './added-partitions.ts';
import type { CommittedOffset } from './offset-store.ts';
import { liftFences, withResumeOffsets } from './reset-fence.ts';

export type FetchCall = Call<OffsetFetchOfGroup, OffsetFetchResponseGroup>;

const topicIdVersion = 10;
const manyGroupsVersion = 8;

export function offsetFetch(state: ShardState, call: FetchCall): void {
  const { request, context, reply } = call;
  const { group } = request;
  const error = state.groups.peek(group.groupId)?.fetchError(group.memberId, group.memberEpoch) ?? ErrorCode.NONE;
  if (error !== ErrorCode.NONE) {
    reply(offsetFetchError(group, error, context.apiVersion));
    return;
  }
  const respond = (appendError: ErrorCode): void => {
    if (appendError !== ErrorCode.NONE) return reply(offsetFetchError(group, fetchErrorOf(appendError), context.apiVersion));
    const response = withResumeOffsets(state, committedOffsets(state, group, context.apiVersion), group, context.clientId);
    reply(request.requireStable ? withoutUnstable(state, response) : response);
  };
  liftFences(state, group, context.clientId, (liftError) => {
    if (liftError === ErrorCode.NONE && request.requireStable) state.appends.afterPending(respond);
    else respond(liftError);
  });
}

/**
 * Maps an append error to the error for OffsetFetch. COORDINATOR_NOT_AVAILABLE becomes NOT_COORDINATOR, because consumers before
 * 3.9 treat the former as fatal here, but retry the latter.
 */
function fetchErrorOf(appendError: ErrorCode): ErrorCode {
  const error = coordinatorErrorOf(appendError);
  return error === ErrorCode.COORDINATOR_NOT_AVAILABLE ? ErrorCode.NOT_COORDINATOR : error;
}

function committedOffsets(state: ShardState, group: OffsetFetchRequestGroup, apiVersion: number): OffsetFetchResponseGroup {
  const topics = group.topics === null ? allTopics(state, group.groupId, apiVersion) : someTopics(state, group, apiVersion);
  return { groupId: group.groupId, topics, errorCode: ErrorCode.NONE };
}

/** Replaces offsets that an open transaction may change with UNSTABLE_OFFSET_COMMIT. */
function withoutUnstable(state: ShardState, response: OffsetFetchResponseGroup): OffsetFetchResponseGroup {
  const { transactions } = state;
  if (transactions.size === 0) return response;
  const { groupId } = response;
  const topics = response.topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((result) => {
      const { partitionIndex: partition } = result;
      const isUnstable = transactions.isOpen({ groupId, topic: topic.name, partition });
      return isUnstable ? noOffset(partition, ErrorCode.UNSTABLE_OFFSET_COMMIT) : result;
    }),
  }));
  return { ...response, topics };
}

function allTopics(state: ShardState, groupId: string, apiVersion: number): OffsetFetchResponseTopic[] {
  const topics: OffsetFetchResponseTopic[] = [];
  for (const [name, offsets] of visibleOffsets(state, groupId)) {
    const topicId = apiVersion >= topicIdVersion ? state.topics.topicIdOf(name) : zeroUuid;
    const partitions = committedPartitions(offsets);
    // Skip deleted topics if the response identifies topics by id.
    if (topicId !== null && partitions.length > 0) topics.push({ name, topicId, partitions });
  }
  return topics;
}

function committedPartitions(offsets: VisibleOffsets): OffsetFetchResponsePartition[] {
  const partitions: OffsetFetchResponsePartition[] = [];
  for (const [partition, { committed }] of offsets)
    if (committed !== null) partitions.push(partitionResult(partition, committed));
  return partitions;
}

function someTopics(state: ShardState, group: OffsetFetchRequestGroup, apiVersion: number): OffsetFetchResponseTopic[] {
  const stored = state.offsets.topicsOf(group.groupId);
  const hasImpliedOffset = impliedOffsetTest(state, group.groupId);
  const known: OffsetFetchResponseTopic[] = [];
  const unknown: OffsetFetchResponseTopic[] = [];
  // Version 0 reports a missing offset with this error.
  const missing = apiVersion === 0 ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.NONE;
  for (const { name: givenName, topicId, partitionIndexes } of group.topics ?? []) {
    const name = apiVersion >= topicIdVersion ? state.topics.topicNameOf(topicId) : givenName;
    if (name === null) {
      unknown.push({
        name: '',
        topicId,
        partitions: partitionIndexes.map((index) => noOffset(index, ErrorCode.UNKNOWN_TOPIC_ID)),
      });
      continue;
    }
    const offsets = stored?.get(name);
    const partitions = partitionIndexes.map((index) => {
      const committed = offsets?.get(index)?.committed ?? null;
      if (committed === null && hasImpliedOffset(name, index)) return partitionResult(index, impliedOffset);
      const isPresent = committed !== null && !isPlaceholder(committed) && !isOfAnotherTopic(committed, topicId);
      return isPresent ? partitionResult(index, committed) : noOffset(index, missing);
    });
    known.push({ name, topicId, partitions });
  }
  return [...known, ...unknown];
}

/** Whether a partition got offset 0 because it was added to its topic, and not because the group committed it. */
export function isImpliedOffset(result: OffsetFetchResponsePartition): boolean {
  return 'isImplied' in result;
}

/** Whether the offset belongs to a deleted topic of the same name. */
function isOfAnotherTopic(committed: CommittedOffset, topicId: string): boolean {
  return committed.topicId !== zeroUuid && topicId !== zeroUuid && committed.topicId !== topicId;
}

function partitionResult(partitionIndex: number, committed: VisibleOffset): OffsetFetchResponsePartition {
  const { offset, leaderEpoch, metadata } = committed;
  const result = {
    partitionIndex,
    committedOffset: offset,
    committedLeaderEpoch: leaderEpoch,
    metadata,
    errorCode: ErrorCode.NONE,
  };
  return committed === impliedOffset ? Object.assign(result, { isImplied: true }) : result;
}

/**
 * Normalizes a request of any version to a list of groups, without duplicate groups, topics or partitions. Otherwise, repeating
 * a partition with large metadata could amplify the response a thousandfold.
 */
export function offsetFetchGroupsOf(request: OffsetFetchRequest, apiVersion: number): readonly OffsetFetchRequestGroup[] {
  if (apiVersion >= manyGroupsVersion) return distinctGroups(request.groups);
  const topics = request.topics?.map(({ name, partitionIndexes }) => ({ name, topicId: zeroUuid, partitionIndexes })) ?? null;
  return distinctGroups([{ groupId: request.groupId, memberId: null, memberEpoch: -1, topics }]);
}

type RequestedTopic = NonNullable<OffsetFetchRequestGroup['topics']>[number];

/** Merges duplicate groups. A null topic list, which means all topics, takes precedence. */
function distinctGroups(groups: readonly OffsetFetchRequestGroup[]): OffsetFetchRequestGroup[] {
  const byId = new Map<string, { first: OffsetFetchRequestGroup; topics: RequestedTopic[] | null }>();
  for (const group of groups) {
    const known = byId.get(group.groupId);
    if (known === undefined) byId.set(group.groupId, { first: group, topics: group.topics === null ? null : [...group.topics] });
    else if (group.topics === null) known.topics = null;
    else for (const topic of group.topics) known.topics?.push(topic);
  }
  return Array.from(byId.values(), ({ first, topics }) => ({
    ...first,
    topics: topics === null ? null : distinctTopics(topics),
  }));
}

function distinctTopics(topics: readonly RequestedTopic[]): RequestedTopic[] {
  const byKey = new Map<string, { first: RequestedTopic; partitions: Set<number> }>();
  for (const topic of topics) {
    const key = `${topic.topicId} ${topic.name}`;
    const known = byKey.get(key);
    if (known === undefined) byKey.set(key, { first: topic, partitions: new Set(topic.partitionIndexes) });
    else for (const index of topic.partitionIndexes) known.partitions.add(index);
  }
  return Array.from(byKey.values(), ({ first, partitions }) => ({ ...first, partitionIndexes: [...partitions] }));
}

/** Builds the response for any version from the per-group results, in request order. */
export function offsetFetchResponseOf(groups: readonly OffsetFetchResponseGroup[], apiVersion: number): OffsetFetchResponse {
  if (apiVersion >= manyGroupsVersion)
    return { throttleTimeMs: 0, topics: [], errorCode: ErrorCode.NONE, groups: [...groups], isStable: false };
  const first = groups[0];
  return {
    throttleTimeMs: 0,
    topics: first?.topics ?? [],
    errorCode: first?.errorCode ?? ErrorCode.NONE,
    groups: [],
    isStable: false,
  };
}
