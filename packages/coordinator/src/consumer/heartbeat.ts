/**
 * ConsumerGroupHeartbeat: a member joins, renews its session, reports the partitions that it owns and receives its assignment.
 *
 * Each heartbeat updates the member's subscription, bumps the group epoch if needed, recomputes the target assignment if the
 * epoch changed, and reconciles the member. The changes are written as one batch, and the response waits for it to commit.
 */
import { expectDefined } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { ClassicGroup } from '../classic/group.ts';
import { type GroupError, groupError, wrongGroupType } from '../group-error.ts';
import type { ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse } from '../messages.ts';
import { upgrade } from '../migration/upgrade.ts';
import { GroupChange, GroupLimitError, submitChange } from '../modern/change.ts';
import { ModernGroup } from '../modern/group.ts';
import {
  heartbeatError,
  joinEpoch,
  leaveEpoch,
  checkGroupSize,
  checkPendingAppends,
  completeLeave,
  nextHeartbeatMs,
  openNewGroup,
  heartbeatSuccess,
  staticLeaveEpoch,
} from '../modern/heartbeat.ts';
import { maybeReplace } from '../modern/identity.ts';
import { startRebalanceTimeout } from '../modern/rebalance-timeout.ts';
import { restartSession, startMemberTimers } from '../modern/sessions.ts';
import { listOfPartitions, partitionsOfList } from '../partition-lists.ts';
import type { Call, ShardState } from '../shard-state.ts';
import type { Partitions } from './assignors/input.ts';
import { consumerGroupDefinition } from './definition.ts';
import { removeMembers } from './fence.ts';
import { type ConsumerGroup, type ConsumerMember, type ConsumerChange, isConsumerGroup } from './group.ts';
import { validateHeartbeatRequest } from './heartbeat-request.ts';
import { validateMember } from './joining.ts';
import { blankProfile, isSameOwned, type MemberProgress } from './member.ts';
import { validatePattern } from './patterns.ts';
import { profileAfter } from './profile.ts';
import { applyStep } from './step.ts';

export type HeartbeatCall = Call<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>;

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

/** Starts a change on the request's group. For a joining member, this may create the group or upgrade a classic one. */
function openGroup(state: ShardState, request: ConsumerGroupHeartbeatRequest): ConsumerChange | GroupError {
  const { groupId, memberEpoch } = request;
  const group = state.groups.get(groupId);
  if (group === undefined) return openNewGroup(consumerGroupDefinition, request);
  if (group.state === 'Dead') return groupError(ErrorCode.COORDINATOR_NOT_AVAILABLE, '');
  if (isConsumerGroup(group)) return new GroupChange(group);
  if (memberEpoch === joinEpoch && group.isEmpty() && group instanceof ClassicGroup) {
    return new GroupChange(new ModernGroup(groupId, consumerGroupDefinition), group);
  }
  if (memberEpoch === joinEpoch && group instanceof ClassicGroup) return upgrade(state, group);
  return wrongGroupType(groupId, 'consumer');
}

function handleActiveMember(state: ShardState, change: ConsumerChange, call: HeartbeatCall): void {
  const { group } = change;
  const { request, reply } = call;
  const { memberId } = request;
  const before = change.applyWithinLimits(() => applyHeartbeat(state, change, call));
  if (before instanceof GroupLimitError) return reply(heartbeatError(groupError(before.errorCode, before.message)));
  const member = expectDefined(group.members.get(memberId), 'a heartbeat adds its member to the group');
  const response = buildResponse(state, group, { member, before, request });
  submitChange(state, change, {
    onAccepted: () => {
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
function applyHeartbeat(state: ShardState, change: ConsumerChange, { request, context }: HeartbeatCall): MemberProgress {
  const { memberId } = request;
  if (request.memberEpoch === joinEpoch) maybeReplace(change, memberId, request.instanceId);
  const profile = profileAfter(change.group.members.get(memberId)?.profile ?? blankProfile, { request, context });
  const { mayRead, defersMatching = false, tryGrow } = context;
  return applyStep(state, change, { memberId, profile, owned: ownedIn(request), mayRead, defersMatching, tryGrow });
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
  const { matchers } = group.extension;
  const isMatching = matchers.size > 0 && [...matchers.values()].some(({ isIdle }) => !isIdle);
  const isWaiting = memberState === 'unreleased' || isMatching;
  // A member sends all its fields when it joins or after an error. It then gets its assignment even if that has not changed.
  const isFullRequest =
    request.memberEpoch === joinEpoch ||
    (request.rebalanceTimeoutMs !== -1 &&
      (request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null) &&
      request.topicPartitions !== null);
  return {
    ...heartbeatSuccess(member.memberId, memberEpoch),
    heartbeatIntervalMs: nextHeartbeatMs(state, group, { isWaiting }),
    assignment: isFullRequest || !isSameOwned(before.assigned, assigned) ? { topicPartitions: listOfPartitions(assigned) } : null,
  };
}

/** Handles a leave. A static member may leave temporarily and keeps its partitions until its session expires. */
function leave(state: ShardState, group: ConsumerGroup, call: HeartbeatCall): void {
  const { memberId, memberEpoch } = call.request;
  const member = expectDefined(group.members.get(memberId), 'a leaving member has been validated');
  const onDone = (errorCode: ErrorCode): void => completeLeave(state, call, errorCode);
  if (memberEpoch === leaveEpoch) {
    removeMembers(state, group, { members: [member], onDone });
    return;
  }
  const change = new GroupChange(group);
  const { progress } = member;
  // Reset each partition's assignment epoch to 0. The restarted member that takes over this instance id can then commit offsets
  // for the partitions with any member epoch (KIP-1251).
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
