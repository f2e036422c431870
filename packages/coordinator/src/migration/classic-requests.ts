/**
 * Handles SyncGroup, Heartbeat and LeaveGroup from classic members of a consumer group.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { coordinatorErrorOf } from '../append-error.ts';
import { assignmentBytes, consumerProtocolType } from '../consumer-protocol.ts';
import { removeMembers } from '../consumer/fence.ts';
import type { ConsumerGroup, ConsumerMember } from '../consumer/group.ts';
import { isClassic } from '../consumer/member.ts';
import { startRebalanceTimeout } from '../modern/rebalance-timeout.ts';
import type { HeartbeatRequest, LeaveGroupMember, LeaveGroupResponse, SyncGroupRequest, SyncGroupResponse } from '../messages.ts';
import { haveTopicsChanged, isAssignmentDue } from '../modern/epochs.ts';
import { restartSession } from '../modern/sessions.ts';
import { leaveGroupError, leaveGroupMember, syncGroupError } from '../responses.ts';
import type { Reply } from '../shard-api.ts';
import type { ShardState } from '../shard-state.ts';
import { versionOf } from './downgrade.ts';
import { byTopicName } from './topic-names.ts';

type MemberRequest = Pick<HeartbeatRequest, 'memberId' | 'groupInstanceId' | 'generationId'>;

/** Returns the member that sent the request, or an error code. */
function memberOf(group: ConsumerGroup, { memberId, groupInstanceId, generationId }: MemberRequest): ConsumerMember | ErrorCode {
  if (groupInstanceId !== null) {
    const holder = group.staticMember(groupInstanceId);
    if (holder === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (holder.memberId !== memberId) return ErrorCode.FENCED_INSTANCE_ID;
  }
  const member = group.members.get(memberId);
  if (member === undefined || !isClassic(member)) return ErrorCode.UNKNOWN_MEMBER_ID;
  return member.progress.memberEpoch === generationId ? member : ErrorCode.ILLEGAL_GENERATION;
}

export function syncConsumerGroup(
  state: ShardState,
  group: ConsumerGroup,
  { request, reply }: { readonly request: SyncGroupRequest; readonly reply: Reply<SyncGroupResponse> },
): void {
  const member = memberOf(group, request);
  const error = typeof member === 'number' ? member : syncError(group, member, request);
  if (typeof member === 'number' || error !== ErrorCode.NONE) {
    if (typeof member !== 'number' && error === ErrorCode.REBALANCE_IN_PROGRESS) expectToJoin(state, group, member);
    reply(syncGroupError(error));
    return;
  }
  member.rebalanceDeadline?.cancel();
  restartSession(state, group, member);
  const partitions = new Map(Array.from(member.progress.assigned, ([topicId, ofTopic]) => [topicId, new Set(ofTopic.keys())]));
  const version = versionOf(member.profile.classic?.protocols[0]?.metadata);
  const assignment = assignmentBytes(version, byTopicName(state.topics, partitions));
  const { protocolType, protocolName } = request;
  const response = { ...syncGroupError(ErrorCode.NONE), protocolType, protocolName, assignment };
  // Never return an assignment before it is committed.
  if (group.pendingChanges.length === 0) reply(response);
  else {
    state.appends.afterPending((appendError) => {
      reply(appendError === ErrorCode.NONE ? response : syncGroupError(coordinatorErrorOf(appendError)));
    });
  }
}

function syncError(group: ConsumerGroup, { profile, progress }: ConsumerMember, request: SyncGroupRequest): ErrorCode {
  const { protocolType, protocolName } = request;
  if (protocolType !== null && protocolType !== consumerProtocolType) return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  if (protocolName !== null && protocolName !== profile.classic?.protocols[0]?.name) return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  // A member that is behind the target epoch must rejoin. The exception is a member with partitions to revoke: it needs this
  // assignment to learn which ones, and rejoins after revoking them.
  const isBehind = group.targetEpoch > progress.memberEpoch && progress.state !== 'unrevoked';
  return isBehind ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
}

/** Handles a classic heartbeat and returns the response's error code. */
export function heartbeatToConsumerGroup(state: ShardState, group: ConsumerGroup, request: HeartbeatRequest): ErrorCode {
  const member = memberOf(group, request);
  if (typeof member === 'number') return member;
  restartSession(state, group, member);
  if (!hasReasonToJoin(state, group, member)) return ErrorCode.NONE;
  expectToJoin(state, group, member);
  return ErrorCode.REBALANCE_IN_PROGRESS;
}

function hasReasonToJoin(state: ShardState, group: ConsumerGroup, { memberId, progress, target }: ConsumerMember): boolean {
  if (progress.memberEpoch < group.targetEpoch || progress.state === 'unrevoked') return true;
  // Make the member rejoin, because its JoinGroup triggers the new assignment. The group may have no member of the new protocol
  // whose heartbeat would do so.
  if (isAssignmentDue(state, group) || haveTopicsChanged(state, group)) return true;
  if (progress.state !== 'unreleased') return false;
  for (const [topicId, partitions] of target) {
    for (const partition of partitions) {
      const owner = group.extension.ownership.ownerOf(topicId, partition);
      if (owner !== null && owner !== memberId) return false;
    }
  }
  return true;
}

/** Starts the rebalance timeout the first time that the member is notified that it must rejoin. */
function expectToJoin(state: ShardState, group: ConsumerGroup, member: ConsumerMember): void {
  if (member.rebalanceDeadline?.isArmed() !== true) startRebalanceTimeout(state, group, member);
}

interface Leaving {
  readonly members: readonly LeaveGroupMember[];
  readonly reply: Reply<LeaveGroupResponse>;
}

/** Handles LeaveGroup, which may name members of either protocol. */
export function leaveConsumerGroup(state: ShardState, group: ConsumerGroup, { members, reply }: Leaving): void {
  const leaving = new Set<ConsumerMember>();
  const responses = members.map((each) => {
    const member = leavingMember(group, each);
    if (typeof member === 'number') return leaveGroupMember(each, member);
    leaving.add(member);
    return leaveGroupMember(each, ErrorCode.NONE);
  });
  if (leaving.size === 0) {
    reply({ ...leaveGroupError(ErrorCode.NONE), members: responses });
    return;
  }
  removeMembers(state, group, {
    members: [...leaving],
    onDone: (error) =>
      reply(error === ErrorCode.NONE ? { ...leaveGroupError(error), members: responses } : leaveGroupError(error)),
  });
}

/** Finds the member to remove. An administrator may identify a static member by instance id alone. */
function leavingMember(group: ConsumerGroup, { memberId, groupInstanceId }: LeaveGroupMember): ConsumerMember | ErrorCode {
  if (groupInstanceId === null) return group.members.get(memberId) ?? ErrorCode.UNKNOWN_MEMBER_ID;
  const holder = group.staticMember(groupInstanceId);
  if (holder === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
  return memberId === '' || memberId === holder.memberId ? holder : ErrorCode.FENCED_INSTANCE_ID;
}
