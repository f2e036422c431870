/**
 * ConsumerGroupHeartbeat: a member joins, renews its session, reports the partitions that it owns and receives its assignment.
 *
 * Each heartbeat updates the member's subscription, bumps the group epoch if needed, recomputes the target assignment if the
 * epoch changed, and reconciles the member. The changes are written as one batch, and the response waits for it to commit.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { ClassicGroup } from '../classic/group.ts';
import { maxMembersPerGroup, maxPendingAppends } from '../limits.ts';
import type { ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse } from '../messages.ts';
import { upgrade } from '../migration/upgrade.ts';
import { listOfPartitions, partitionsOfList } from '../partition-lists.ts';
import { ShareGroup } from '../share/group.ts';
import { type Call, hasRoomForGroup, type ShardState } from '../shard-state.ts';
import type { Partitions } from './assignor.ts';
import { GroupChange, submitChange } from './change.ts';
import { removeMembers, cancelTimers } from './fence.ts';
import { ConsumerGroup } from './group.ts';
import {
  heartbeatError,
  joinEpoch,
  leaveEpoch,
  type GroupError,
  groupError,
  validateHeartbeatRequest,
} from './heartbeat-request.ts';
import { maybeReplace, validateMember } from './joining.ts';
import { staticLeaveEpoch, blankProfile, type ConsumerMember, isSameOwned, type MemberProgress } from './member.ts';
import { validatePattern } from './patterns.ts';
import { profileAfter } from './profile.ts';
import { restartSession, startRebalanceTimeout, startMemberTimers } from './sessions.ts';
import { applyStep } from './step.ts';

export type HeartbeatCall = Call<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>;

/** The heartbeat interval for a member that is waiting for released partitions or for the next assignment. */
const waitingHeartbeatMs = 1_000;

export function consumerGroupHeartbeat(state: ShardState, call: HeartbeatCall): void {
  const { request, context, reply } = call;
  const { assignors } = state.consumerConfigOf(request.groupId);
  const requestError =
    validateHeartbeatRequest(request, { apiVersion: context.apiVersion, assignors }) ?? checkPendingAppends(state, request);
  const change = requestError ?? openGroup(state, request);
  if (!(change instanceof GroupChange)) {
    reply(heartbeatError(change));
    return;
  }
  const { group } = change;
  const memberId = request.memberId === '' ? state.newUuid() : request.memberId;
  const known = { ...call, request: { ...request, memberId } };
  const error =
    checkGroupSize(state, group, known.request) ??
    validateMember(group, known.request) ??
    validatePattern(group, request.subscribedTopicRegex);
  if (error !== null) reply(heartbeatError(error));
  else if (request.memberEpoch >= joinEpoch) handleActiveMember(state, change, known);
  else leave(state, group, known);
}

export function checkPendingAppends(state: ShardState, { groupId }: { readonly groupId: string }): GroupError | null {
  if (state.appends.size < maxPendingAppends) return null;
  state.onEvent({ kind: 'limit-reached', limit: 'maxPendingAppends', groupId });
  return groupError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, '');
}

/** Starts a change on the request's group. For a joining member, this may create the group or upgrade a classic one. */
function openGroup(state: ShardState, { groupId, memberEpoch }: ConsumerGroupHeartbeatRequest): GroupChange | GroupError {
  const group = state.groups.get(groupId);
  if (group === undefined) {
    if (memberEpoch !== joinEpoch) return groupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`);
    if (hasRoomForGroup(state, groupId)) return new GroupChange(new ConsumerGroup(groupId));
    return groupError(ErrorCode.POLICY_VIOLATION, 'This coordinator has reached its limit on the number of groups.');
  }
  if (group.state === 'Dead') return groupError(ErrorCode.COORDINATOR_NOT_AVAILABLE, '');
  if (group instanceof ConsumerGroup) return new GroupChange(group);
  if (memberEpoch === joinEpoch && group.isEmpty() && !(group instanceof ShareGroup)) {
    return new GroupChange(new ConsumerGroup(groupId), group);
  }
  if (memberEpoch === joinEpoch && group instanceof ClassicGroup) return upgrade(state, group);
  return groupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a consumer group.`);
}

/** Enforces the group size limit. Existing members, identified by member id or instance id, are always admitted. */
function checkGroupSize(state: ShardState, group: ConsumerGroup, request: ConsumerGroupHeartbeatRequest): GroupError | null {
  const limit = Math.min(state.consumerConfigOf(group.groupId).maxSize, maxMembersPerGroup);
  const { memberId, instanceId } = request;
  if (group.members.size < limit || group.members.has(memberId)) return null;
  if (instanceId !== null && group.staticMember(instanceId) !== undefined) return null;
  return groupError(ErrorCode.GROUP_MAX_SIZE_REACHED, `The group has ${group.members.size} members; the limit is ${limit}.`);
}

function handleActiveMember(state: ShardState, change: GroupChange, call: HeartbeatCall): void {
  const { group } = change;
  const { request, reply } = call;
  const { memberId } = request;
  const replacedMember = request.instanceId === null ? undefined : group.staticMember(request.instanceId);
  let before: MemberProgress;
  try {
    before = applyHeartbeat(state, change, call);
  } catch (error) {
    change.rollBack();
    throw error;
  }
  const member = group.members.get(memberId);
  if (member === undefined) return;
  const response = buildResponse(state, group, { member, before, request });
  submitChange(state, change, {
    onAccepted: () => {
      if (replacedMember !== undefined && replacedMember !== member) cancelTimers(replacedMember);
      if (change.replaced !== null) startMemberTimers(state, group);
      restartSession(state, group, member);
      if (member.progress === before) return;
      if (member.progress.state === 'unrevoked') startRebalanceTimeout(state, group, member);
      else member.rebalanceDeadline?.cancel();
    },
    onDone: (errorCode) => reply(errorCode === ErrorCode.NONE ? response : heartbeatError(groupError(errorCode, ''))),
  });
}

/** Applies the heartbeat to the group. Returns the member's previous assignment state. */
function applyHeartbeat(state: ShardState, change: GroupChange, { request, context }: HeartbeatCall): MemberProgress {
  const { memberId } = request;
  if (request.memberEpoch === joinEpoch) maybeReplace(change, memberId, request.instanceId);
  const profile = profileAfter(change.group.members.get(memberId)?.profile ?? blankProfile, { request, context });
  return applyStep(state, change, { memberId, profile, owned: ownedIn(request), mayRead: context.mayRead });
}

function ownedIn({ topicPartitions }: ConsumerGroupHeartbeatRequest): Partitions | null {
  return topicPartitions && partitionsOfList(topicPartitions);
}

interface ResponseParams {
  readonly member: ConsumerMember;
  readonly before: MemberProgress;
  readonly request: ConsumerGroupHeartbeatRequest;
}

function buildResponse(state: ShardState, group: ConsumerGroup, params: ResponseParams): ConsumerGroupHeartbeatResponse {
  const { member, before, request } = params;
  const { memberEpoch, assigned, state: memberState } = member.progress;
  const { heartbeatIntervalMs } = state.consumerConfigOf(group.groupId);
  const isMatching = group.matchers.size > 0 && [...group.matchers.values()].some(({ isIdle }) => !isIdle);
  const isWaiting = memberState === 'unreleased' || group.epoch > group.targetEpoch || isMatching;
  // A full request gets the full assignment in response.
  const isFullRequest =
    request.memberEpoch === joinEpoch ||
    (request.rebalanceTimeoutMs !== -1 &&
      (request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null) &&
      request.topicPartitions !== null);
  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    memberId: member.memberId,
    memberEpoch,
    heartbeatIntervalMs: isWaiting ? Math.min(heartbeatIntervalMs, waitingHeartbeatMs) : heartbeatIntervalMs,
    assignment: isFullRequest || !isSameOwned(before.assigned, assigned) ? { topicPartitions: listOfPartitions(assigned) } : null,
  };
}

/** Handles a leave. A static member may leave temporarily and keeps its partitions until its session expires. */
function leave(state: ShardState, group: ConsumerGroup, { request, reply }: HeartbeatCall): void {
  const { memberId, memberEpoch } = request;
  const member = group.members.get(memberId) as ConsumerMember;
  const onDone = (errorCode: number): void => {
    const reason = memberEpoch === leaveEpoch ? 'left' : 'left temporarily';
    if (errorCode === ErrorCode.NONE) state.onEvent({ kind: 'member-left', groupId: group.groupId, memberId, reason });
    const response = { ...heartbeatError(groupError(errorCode, '')), memberId, memberEpoch };
    reply(errorCode === ErrorCode.NONE ? response : heartbeatError(groupError(errorCode, '')));
  };
  if (memberEpoch === leaveEpoch) {
    removeMembers(state, group, { members: [member], onDone });
    return;
  }
  const change = new GroupChange(group);
  const { progress } = member;
  // Reset the assignment epochs, so that the returning process can commit from its first epoch.
  const assigned = new Map(
    Array.from(progress.assigned, ([topicId, partitions]) => [topicId, new Map([...partitions.keys()].map((id) => [id, 0]))]),
  );
  change.apply({
    kind: 'progress',
    memberId,
    value: { ...progress, memberEpoch: staticLeaveEpoch, assigned, revoking: new Map() },
  });
  submitChange(state, change, { onAccepted: () => member.rebalanceDeadline?.cancel(), onDone });
}
