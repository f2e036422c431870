/**
 * Builders for responses with default values in every field, so that handlers set only what differs.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { emptyBytes } from './classic/member.ts';
import type {
  JoinGroupResponse,
  LeaveGroupMember,
  LeaveGroupMemberResponse,
  LeaveGroupResponse,
  OffsetFetchRequestGroup,
  OffsetFetchResponseGroup,
  OffsetFetchResponsePartition,
  SyncGroupResponse,
} from './messages.ts';

export function joinGroupError(errorCode: ErrorCode, memberId = ''): JoinGroupResponse {
  return {
    throttleTimeMs: 0,
    errorCode,
    generationId: -1,
    protocolType: null,
    protocolName: null,
    leader: '',
    skipAssignment: false,
    memberId,
    members: [],
  };
}

export function syncGroupError(errorCode: ErrorCode): SyncGroupResponse {
  return { throttleTimeMs: 0, errorCode, protocolType: null, protocolName: null, assignment: emptyBytes };
}

export function leaveGroupError(errorCode: ErrorCode): LeaveGroupResponse {
  return { throttleTimeMs: 0, errorCode, members: [] };
}

export function leaveGroupMember(member: LeaveGroupMember, errorCode: ErrorCode): LeaveGroupMemberResponse {
  return { memberId: member.memberId, groupInstanceId: member.groupInstanceId, errorCode };
}

/** Builds the result for a partition that has no committed offset or has an error. */
export function noOffset(partitionIndex: number, errorCode: ErrorCode = ErrorCode.NONE): OffsetFetchResponsePartition {
  return { partitionIndex, committedOffset: -1, committedLeaderEpoch: -1, metadata: '', errorCode };
}

/** Builds an OffsetFetch error. It is reported per group from version 2, and per partition before that. */
export function offsetFetchError(
  group: OffsetFetchRequestGroup,
  errorCode: ErrorCode,
  apiVersion: number,
): OffsetFetchResponseGroup {
  if (apiVersion >= 2) return { groupId: group.groupId, topics: [], errorCode };
  const topics = (group.topics ?? []).map(({ name, topicId, partitionIndexes }) => ({
    name,
    topicId,
    partitions: partitionIndexes.map((index) => noOffset(index, errorCode)),
  }));
  return { groupId: group.groupId, topics, errorCode: ErrorCode.NONE };
}
