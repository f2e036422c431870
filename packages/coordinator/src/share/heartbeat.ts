/**
 * ShareGroupHeartbeat: a member joins, renews its session and receives its assignment.
 *
 * As in a KIP-848 consumer group, each heartbeat advances the group by one step, written as one batch, and the response waits
 * for it to commit. Partitions with no share state are then initialized, and are assigned in a later heartbeat.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { GroupChange, submitChange } from '../consumer/change.ts';
import { joinEpoch, leaveEpoch, type GroupError, groupError } from '../consumer/heartbeat-request.ts';
import { checkPendingAppends } from '../consumer/heartbeat.ts';
import { isSamePartitions } from '../consumer/member.ts';
import { maxMembersPerGroup } from '../limits.ts';
import type { ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse } from '../messages.ts';
import { listOfPartitions } from '../partition-lists.ts';
import { type Call, hasRoomForGroup, type ShardState } from '../shard-state.ts';
import type { NewSharePartition } from '../types.ts';
import { ShareGroup } from './group.ts';
import { applyNewPartitions, endInitialization, initializePartitions } from './state-partitions.ts';
import { newShareProgress } from './member.ts';
import { removeShareMember, restartShareSession } from './sessions.ts';
import { type ShareChange, applyShareStep } from './step.ts';

export type ShareHeartbeatCall = Call<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>;

/** The length of a UUID string. Kafka's clients generate no longer member ids. */
const maxShareMemberIdLength = 36;
/** The heartbeat interval for a member that is waiting for an assignment. */
const waitingHeartbeatMs = 1_000;

export function shareGroupHeartbeat(state: ShardState, call: ShareHeartbeatCall): void {
  const { request, reply } = call;
  const requestError = validateRequest(request) ?? checkPendingAppends(state, request);
  const group = requestError ?? openGroup(state, request);
  const error = group instanceof ShareGroup ? validateMember(state, group, request) : group;
  if (error !== null || !(group instanceof ShareGroup))
    reply(shareHeartbeatError(error ?? groupError(ErrorCode.INVALID_REQUEST, '')));
  else if (request.memberEpoch === leaveEpoch) leave(state, group, call);
  else handleActiveMember(state, group, call);
}

export function shareHeartbeatError({ errorCode, errorMessage }: GroupError): ShareGroupHeartbeatResponse {
  return {
    throttleTimeMs: 0,
    errorCode,
    errorMessage: errorMessage === '' ? null : errorMessage,
    memberId: null,
    memberEpoch: 0,
    heartbeatIntervalMs: 0,
    assignment: null,
  };
}

/** Returns the request's validation error, or null. Does not check any group state. */
function validateRequest(request: ShareGroupHeartbeatRequest): GroupError | null {
  const message = validateFields(request);
  return message === null ? null : groupError(ErrorCode.INVALID_REQUEST, message);
}

function validateFields({ groupId, memberId, memberEpoch, rackId, ...rest }: ShareGroupHeartbeatRequest): string | null {
  if (memberId === '') return 'The member id is empty.';
  if (memberId.length > maxShareMemberIdLength) return `The member id has more than ${maxShareMemberIdLength} characters.`;
  if (groupId === '') return 'The group id is empty.';
  if (rackId === '') return 'The rack id must not be empty. A member without a rack must send null.';
  if (memberEpoch < leaveEpoch) return `Invalid member epoch ${memberEpoch}; the minimum is ${leaveEpoch}.`;
  if (memberEpoch !== joinEpoch || (rest.subscribedTopicNames ?? []).length > 0) return null;
  return 'A joining member must provide its subscribed topics.';
}

/** Returns the share group, creating it for a joining member. A group of another type is never replaced. */
function openGroup(state: ShardState, { groupId, memberEpoch }: ShareGroupHeartbeatRequest): ShareGroup | GroupError {
  const group = state.groups.get(groupId);
  if (group === undefined) {
    if (memberEpoch !== joinEpoch) return groupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`);
    if (hasRoomForGroup(state, groupId)) return new ShareGroup(groupId);
    return groupError(ErrorCode.POLICY_VIOLATION, 'This coordinator has reached its limit on the number of groups.');
  }
  if (!(group instanceof ShareGroup)) return groupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a share group.`);
  return group.isDead ? groupError(ErrorCode.COORDINATOR_NOT_AVAILABLE, '') : group;
}

function validateMember(
  state: ShardState,
  group: ShareGroup,
  { memberId, memberEpoch }: ShareGroupHeartbeatRequest,
): GroupError | null {
  const member = group.members.get(memberId);
  const limit = Math.min(state.shareConfigOf(group.groupId).maxSize, maxMembersPerGroup);
  if (memberEpoch !== leaveEpoch && member === undefined && group.members.size >= limit) {
    return groupError(ErrorCode.GROUP_MAX_SIZE_REACHED, `The group has ${group.members.size} members; the limit is ${limit}.`);
  }
  if (memberEpoch === joinEpoch) return null;
  if (member === undefined)
    return groupError(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${group.groupId}.`);
  const { memberEpoch: known, previousMemberEpoch } = member.progress;
  const isBehind = memberEpoch < known && memberEpoch === previousMemberEpoch;
  if (memberEpoch === leaveEpoch || memberEpoch === known || isBehind) return null;
  return groupError(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `Expected member epoch ${known}, but got ${memberEpoch}. The member must rejoin.`,
  );
}

function handleActiveMember(state: ShardState, group: ShareGroup, { request, context, reply }: ShareHeartbeatCall): void {
  const { memberId } = request;
  const { assigned: before } = group.members.get(memberId)?.progress ?? newShareProgress;
  const change: ShareChange = new GroupChange(group);
  let created: readonly NewSharePartition[];
  try {
    applyShareStep(state, change, { request, context });
    created = applyNewPartitions(state, change);
  } catch (error) {
    change.rollBack();
    throw error;
  }
  const { memberEpoch, assigned } = group.members.get(memberId)?.progress ?? newShareProgress;
  const { heartbeatIntervalMs } = state.shareConfigOf(group.groupId);
  const isWaiting = group.epoch > group.targetEpoch || created.length > 0 || group.initializingTopicIds.size > 0;
  const isFullRequest = request.memberEpoch === joinEpoch || request.subscribedTopicNames !== null;
  const response: ShareGroupHeartbeatResponse = {
    ...shareHeartbeatError(groupError(ErrorCode.NONE, '')),
    memberId,
    memberEpoch,
    heartbeatIntervalMs: isWaiting ? Math.min(heartbeatIntervalMs, waitingHeartbeatMs) : heartbeatIntervalMs,
    assignment: isFullRequest || !isSamePartitions(before, assigned) ? { topicPartitions: listOfPartitions(assigned) } : null,
  };
  submitChange(state, change, {
    onAccepted: () => {
      restartShareSession(state, group, memberId);
      for (const { topicId } of created) group.initializingTopicIds.add(topicId);
    },
    onDone: (errorCode) => {
      if (errorCode === ErrorCode.NONE) initializePartitions(state, group, { partitions: created });
      else endInitialization(group, created);
      reply(errorCode === ErrorCode.NONE ? response : shareHeartbeatError(groupError(errorCode, '')));
    },
  });
}

function leave(state: ShardState, group: ShareGroup, { request, reply }: ShareHeartbeatCall): void {
  const { memberId, memberEpoch } = request;
  removeShareMember(state, group, {
    memberId,
    onDone: (errorCode) => {
      if (errorCode === ErrorCode.NONE) state.onEvent({ kind: 'member-left', groupId: group.groupId, memberId, reason: 'left' });
      const response = shareHeartbeatError(groupError(errorCode, ''));
      reply(errorCode === ErrorCode.NONE ? { ...response, memberId, memberEpoch } : response);
    },
  });
}
