/**
 * OffsetCommit: stores a group's offsets.
 *
 * As in Kafka's KafkaApis, each partition is validated first. The member and generation are checked next, and any error applies
 * to all remaining partitions (D1). Offsets become visible, and the response is sent, once the records are committed (D2).
 */
import { limitTable, sometimes } from '@jackdaw/base';
import { ErrorCode, zeroUuid } from '@jackdaw/protocol';
import { coordinatorErrorOf } from '../append-error.ts';
import type { CommittedPartition } from '../group.ts';
import { maxPendingAppends } from '../limits.ts';
import type { OffsetCommitRequest, OffsetCommitRequestTopic, OffsetCommitResponse } from '../messages.ts';
import type { Call, ShardState } from '../shard-state.ts';
import type { CommitEffect } from '../types.ts';
import { initialPartitionCounts } from './added-partitions.ts';
import { isAdminTool } from './admin-tools.ts';
import type { OffsetKey } from './offset-store.ts';
import { fenceAfterCommit, staleCommitTest } from './reset-fence.ts';
import { submitOffsets, type NewOffset } from './submit-offsets.ts';

export type CommitCall = Call<OffsetCommitRequest, OffsetCommitResponse>;

const topicIdVersion = 10;
/** The first version that returns GROUP_ID_NOT_FOUND, instead of ILLEGAL_GENERATION, for an unknown group. */
const groupIdNotFoundVersion = 9;

type RequestPartition = OffsetCommitRequestTopic['partitions'][number];
type ResponsePartition = OffsetCommitResponse['topics'][number]['partitions'][number] & CommitEffect;

/** A partition that has passed validation so far, with its entry in the response. */
interface Accepted {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: RequestPartition;
  readonly result: ResponsePartition;
}

export function offsetCommit(state: ShardState, call: CommitCall, shardError: ErrorCode): void {
  const { request, reply } = call;
  const response: OffsetCommitResponse = { throttleTimeMs: 0, topics: [] };
  const accepted = request.topics.flatMap((topic) => acceptTopic(state, topic, call, response));
  if (accepted.length === 0) {
    reply(response);
    return;
  }
  const error = shardError === ErrorCode.NONE ? validateCommit(state, call, accepted) : shardError;
  if (error !== ErrorCode.NONE) {
    for (const { result } of accepted) result.errorCode = error;
    reply(response);
    return;
  }
  const unfenced = withoutFenced(state, call, accepted);
  const writes = writesOf(state, unfenced, call);
  const onDone = (appendError: ErrorCode): void => {
    for (const { result } of accepted) if (result.errorCode === ErrorCode.NONE) result.errorCode = appendError;
    reply(response);
  };
  if (writes.length > 0) submitOffsets(state, request.groupId, { writes, onDone });
  else if (unfenced.length === accepted.length) reply(response);
  else state.appends.afterPending((appendError) => onDone(coordinatorErrorOf(appendError)));
}

/**
 * Leaves out the commits that a live reset's fence stops. A member's commit succeeds, as if the reset had come just after it. A
 * commit without a member may come from an evicted consumer, and gets the error that it would get in a non-empty group.
 */
function withoutFenced(state: ShardState, { request, context }: CommitCall, accepted: readonly Accepted[]): readonly Accepted[] {
  const { groupId, memberId } = request;
  if (memberId === '' && isAdminTool(context.clientId)) return accepted;
  const reasonOf = staleCommitTest(state, { groupId, memberId, isTransactional: false }, context);
  return accepted.filter(({ topic, topicId, partition: { partitionIndex: partition, committedOffset }, result }) => {
    if (reasonOf({ topic, topicId, partition }, committedOffset) === null) return true;
    if (memberId === '') result.errorCode = ErrorCode.UNKNOWN_MEMBER_ID;
    else result.isIgnored = true;
    return false;
  });
}

/** Returns a topic's existing partitions, and sets errors in the response for the others. */
function acceptTopic(
  state: ShardState,
  topic: OffsetCommitRequestTopic,
  call: CommitCall,
  response: OffsetCommitResponse,
): Accepted[] {
  const byId = call.context.apiVersion >= topicIdVersion;
  const name = byId ? state.topics.topicNameOf(topic.topicId) : topic.name;
  const topicId = byId ? topic.topicId : state.topics.topicIdOf(topic.name);
  const results: ResponsePartition[] = [];
  response.topics.push({ name: name ?? '', topicId: topicId ?? zeroUuid, partitions: results });
  const topicError =
    name === null ? ErrorCode.UNKNOWN_TOPIC_ID : topicId === null ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.NONE;
  const accepted: Accepted[] = [];
  for (const partition of topic.partitions) {
    const result: ResponsePartition = { partitionIndex: partition.partitionIndex, errorCode: topicError };
    results.push(result);
    if (name === null || topicId === null) continue;
    if (state.topics.hasPartition(name, partition.partitionIndex)) accepted.push({ topic: name, topicId, partition, result });
    else result.errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  }
  return accepted;
}

/** Returns 0, or an error that applies to the whole commit. */
function validateCommit(state: ShardState, { request, context }: CommitCall, accepted: readonly Accepted[]): ErrorCode {
  const { apiVersion } = context;
  const group = state.groups.get(request.groupId);
  const generationId = request.generationIdOrMemberEpoch;
  if (state.appends.size >= maxPendingAppends) {
    state.onEvent({ kind: 'limit-reached', limit: 'maxPendingAppends', groupId: request.groupId });
    return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  }
  if (group === undefined) {
    // A commit from a manually assigned consumer or an admin client creates a simple group.
    if (generationId < 0) sometimes('groups: commit without a group');
    else sometimes('groups: commit for a group that is not there');
    if (generationId < 0) return ErrorCode.NONE;
    return apiVersion >= groupIdNotFoundVersion ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.ILLEGAL_GENERATION;
  }
  return group.acceptCommit({ apiVersion, isTransactional: false, partitions: () => partitionsOf(accepted), ...request });
}

function partitionsOf(accepted: readonly Accepted[]): CommittedPartition[] {
  return accepted.map(({ topic, topicId, partition }) => ({ topic, topicId, partition: partition.partitionIndex }));
}

/**
 * Returns one write per partition. If the request repeats a partition, its last valid offset applies.
 *
 * A commit that was still queued when its client disconnected counts as made at that time. It does not replace an offset that has
 * been committed since, for example on the client's new connection.
 */
function writesOf(state: ShardState, accepted: readonly Accepted[], { request, context }: CommitCall): NewOffset[] {
  const { groupId, memberId } = request;
  const { abandonedAtMs, connectedAtMs = -1 } = context;
  const committer = { groupId, memberId, isTransactional: false, connectedAtMs };
  const writes = new Map<string, NewOffset & { readonly result: ResponsePartition }>();
  const expireTimestampMs = request.retentionTimeMs === -1 ? -1 : state.wallMs + request.retentionTimeMs;
  const initialCountOf = initialPartitionCounts(state);
  let room = state.offsets.roomOf(groupId, state.limits);
  for (const { topic, topicId, partition, result } of accepted) {
    const metadata = partition.committedMetadata ?? '';
    const key: OffsetKey = { groupId, topic, partition: partition.partitionIndex };
    const name = `${topic}-${key.partition}`;
    const entry = state.offsets.entry(key);
    if (abandonedAtMs !== undefined && (entry?.latest?.commitTimestampMs ?? 0) > abandonedAtMs) {
      result.isIgnored = true;
    } else if (metadata.length > state.config.offsetMetadataMaxBytes) {
      result.errorCode = ErrorCode.OFFSET_METADATA_TOO_LARGE;
    } else if (!writes.has(name) && entry === null && room-- <= 0) {
      state.onEvent({ kind: 'limit-reached', limit: limitTable.groupOffsets.key, groupId });
      result.errorCode = ErrorCode.INVALID_COMMIT_OFFSET_SIZE;
    } else {
      const { committedOffset: offset, committedLeaderEpoch: leaderEpoch, commitTimestamp } = partition;
      // Only version 1 can carry a commit timestamp.
      const commitTimestampMs = commitTimestamp === -1 ? (abandonedAtMs ?? state.wallMs) : commitTimestamp;
      const initialPartitionCount = initialCountOf(key, topicId);
      const value = { offset, leaderEpoch, metadata, commitTimestampMs, expireTimestampMs, topicId, initialPartitionCount };
      const fence = fenceAfterCommit(state, entry?.latest, committer, offset);
      const skippedBelow = state.jumps.skippedBelowAfter(entry?.latest, { key, topicId, offset, memberId }, context);
      if (memberId === '') state.standaloneConsumers.onCommit(key, offset, context);
      const repeated = writes.get(name);
      if (repeated !== undefined) repeated.result.isIgnored = true;
      result.replacedOffset = entry?.latest?.offset ?? null;
      const fenced = fence === undefined ? value : { ...value, fence };
      writes.set(name, { key, value: skippedBelow === 0 ? fenced : { ...fenced, skippedBelow }, result });
    }
  }
  return [...writes.values()];
}
