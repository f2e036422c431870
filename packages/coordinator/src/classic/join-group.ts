/**
 * JoinGroup: adds a member to a classic group, or to its next generation.
 *
 * Checks run in Kafka's order (GroupMetadataManager.classicGroupJoin). From version 4, a dynamic member first receives its id
 * with MEMBER_ID_REQUIRED (KIP-394), so a retried request does not create a second member (D4). The response is delayed until
 * the generation forms. See `static-member.ts` for static members.
 */
import { limitTable, sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { isConsumerGroup } from '../consumer/group.ts';
import { writeGroup } from '../group-writes.ts';
import type { Group } from '../group.ts';
import { maxMemberIdPrefix, maxPendingAppends, newMemberJoinTimeoutMs } from '../limits.ts';
import type { JoinGroupRequest, JoinGroupResponse } from '../messages.ts';
import { joinConsumerGroup } from '../migration/classic-join.ts';
import { newGroupRecord } from '../records.ts';
import { joinGroupError } from '../responses.ts';
import { createGroup, dropGroup, maxMembersOf, type ShardState } from '../shard-state.ts';
import { ClassicGroup } from './group.ts';
import { currentGeneration, type JoinCall, newMember, reasonOf } from './joining.ts';
import { offersSameProtocols, restartSession } from './member.ts';
import { maybeCompleteJoin, onPendingMemberExpired, rebalanceOrCompleteJoin } from './rebalance.ts';
import { replaceStaticMember } from './static-member.ts';

/** The first version in which a dynamic member must obtain a member id before it joins. */
const memberIdRequiredVersion = 4;
/** The first version with a nullable protocol name. Earlier versions use ''. */
const nullableProtocolVersion = 7;

export function joinGroup(state: ShardState, call: JoinCall): void {
  const { request, context, reply: send } = call;
  const { apiVersion } = context;
  // The group keeps this callback even after the client has gone, so it must not refer to the request or its context.
  const reply = (response: JoinGroupResponse): void => send(forVersion(response, apiVersion));
  const error = validateJoin(state, request);
  if (error !== ErrorCode.NONE) {
    reply(joinGroupError(error, request.memberId));
    return;
  }
  // Version 0 uses the session timeout as the rebalance timeout.
  const rebalanceTimeoutMs = request.rebalanceTimeoutMs < 0 ? request.sessionTimeoutMs : request.rebalanceTimeoutMs;
  joinExistingOrNewGroup(state, { request: { ...request, rebalanceTimeoutMs }, context, reply });
}

function validateJoin(state: ShardState, request: JoinGroupRequest): ErrorCode {
  if (request.groupId === '') return ErrorCode.INVALID_GROUP_ID;
  const { minSessionTimeoutMs, maxSessionTimeoutMs } = state.config;
  if (request.sessionTimeoutMs < minSessionTimeoutMs || request.sessionTimeoutMs > maxSessionTimeoutMs) {
    return ErrorCode.INVALID_SESSION_TIMEOUT;
  }
  if (state.groups.has(request.groupId)) return ErrorCode.NONE;
  if (request.memberId !== '') {
    sometimes('groups: member of a group that is not there');
    return ErrorCode.UNKNOWN_MEMBER_ID;
  }
  // Creating a group requires an append, so make the client retry if too many appends are pending.
  return state.appends.size >= maxPendingAppends ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : ErrorCode.NONE;
}

function joinExistingOrNewGroup(state: ShardState, call: JoinCall): void {
  const existing = state.groups.get(call.request.groupId);
  if (existing !== undefined) {
    joinGroupOfAnyKind(state, existing, call);
    return;
  }
  joinNewGroup(state, null, call);
}

/**
 * Joins an existing group. An empty group of another type is converted, and a non-empty consumer group accepts classic members.
 */
function joinGroupOfAnyKind(state: ShardState, group: Group, call: JoinCall): void {
  const { memberId } = call.request;
  if (group instanceof ClassicGroup) joinThisGroup(state, group, call);
  else if (group.state === 'Dead') call.reply(joinGroupError(ErrorCode.COORDINATOR_NOT_AVAILABLE, memberId));
  else if (group.isEmpty() && memberId !== '') call.reply(joinGroupError(ErrorCode.UNKNOWN_MEMBER_ID, memberId));
  else if (group.isEmpty()) joinNewGroup(state, group, call);
  else if (isConsumerGroup(group)) {
    joinConsumerGroup(state, group, { call, joinClassic: (again) => joinExistingOrNewGroup(state, again) });
  } else call.reply(joinGroupError(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, memberId));
}

function joinNewGroup(state: ShardState, replaced: Group | null, call: JoinCall): void {
  const group = createGroup(state, call.request.groupId);
  joinThisGroup(state, group, call);
  if (group.members.size === 0 && group.pendingMembers.size === 0) {
    dropGroup(state, group, ErrorCode.UNKNOWN_MEMBER_ID);
    if (replaced !== null) state.groups.set(replaced.groupId, replaced);
    return;
  }
  writeGroup(state, {
    group,
    record: newGroupRecord(group),
    replaced,
    onDone: (error) => {
      // If the new group's first record could not be written, drop the group and let the client retry. Without a record, the
      // group would not survive a coordinator move.
      if (error === ErrorCode.NONE || group.isCommitted) return;
      sometimes('groups: new group given up because its record was rejected');
      dropGroup(state, group, error);
    },
  });
}

function joinThisGroup(state: ShardState, group: ClassicGroup, call: JoinCall): void {
  const { memberId } = call.request;
  if (!hasRoomForMember(state, group, memberId)) {
    group.remove(memberId);
    call.reply(joinGroupError(ErrorCode.GROUP_MAX_SIZE_REACHED));
    // The rebalance no longer needs to wait for the rejected member.
    maybeCompleteJoin(state, group);
  } else if (group.state === 'Dead') {
    call.reply(joinGroupError(ErrorCode.COORDINATOR_NOT_AVAILABLE, memberId));
  } else if (!group.supportsProtocols(call.request.protocolType, call.request.protocols)) {
    call.reply(joinGroupError(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, memberId));
  } else if (memberId === '') {
    joinAsNewMember(state, group, call);
  } else if (group.pendingMembers.has(memberId)) {
    joinAsPendingMember(state, group, call);
  } else {
    joinAsKnownMember(state, group, call);
  }
}

/**
 * During PreparingRebalance, only members that have rejoined count toward the limit. So if `group.max.size` was lowered, the
 * last members to rejoin are rejected.
 */
function hasRoomForMember(state: ShardState, group: ClassicGroup, memberId: string): boolean {
  const limit = maxMembersOf(state, state.config.maxSize);
  const member = group.members.get(memberId);
  switch (group.state) {
    case 'Empty':
    case 'Dead':
      return true;
    case 'PreparingRebalance':
      return (member !== undefined && member.awaitingJoin !== null) || group.awaitingJoinCount < limit;
    case 'CompletingRebalance':
    case 'Stable':
      return member !== undefined || group.members.size < limit;
  }
}

function joinAsNewMember(state: ShardState, group: ClassicGroup, call: JoinCall): void {
  const { request, context } = call;
  const memberId = `${memberIdPrefix(request.groupInstanceId ?? context.clientId)}-${state.newUuid()}`;
  if (request.groupInstanceId !== null) {
    const existing = group.staticMemberId(request.groupInstanceId);
    if (existing === null) addMember(state, group, { call, memberId });
    else replaceStaticMember(state, group, { call, oldMemberId: existing, newMemberId: memberId });
  } else if (context.apiVersion >= memberIdRequiredVersion) {
    addPendingMember(state, group, { call, memberId });
  } else {
    addMember(state, group, { call, memberId });
  }
}

/** Truncates a client or instance id at a character boundary, so that the resulting member id fits in a protocol string. */
function memberIdPrefix(name: string): string {
  return name.length <= maxMemberIdPrefix ? name : Array.from(name).slice(0, maxMemberIdPrefix).join('');
}

function addPendingMember(state: ShardState, group: ClassicGroup, { call, memberId }: NewMember): void {
  if (!state.limits.admits('groupMembers', group.pendingMembers.size + 1)) {
    state.onEvent({ kind: 'limit-reached', limit: limitTable.groupMembers.key, groupId: group.groupId });
    call.reply(joinGroupError(ErrorCode.GROUP_MAX_SIZE_REACHED));
    return;
  }
  const expiry = state.deadlines.create(() => onPendingMemberExpired(state, group, memberId));
  expiry.arm(call.request.sessionTimeoutMs);
  group.pendingMembers.set(memberId, expiry);
  call.reply(joinGroupError(ErrorCode.MEMBER_ID_REQUIRED, memberId));
}

interface NewMember {
  readonly call: JoinCall;
  readonly memberId: string;
}

function joinAsPendingMember(state: ShardState, group: ClassicGroup, call: JoinCall): void {
  const { memberId, groupInstanceId } = call.request;
  // Only dynamic members receive pending member ids, so reject a static member that presents one.
  if (groupInstanceId === null) {
    sometimes('groups: member comes with the id that it was given');
    addMember(state, group, { call, memberId });
  } else call.reply(joinGroupError(ErrorCode.UNKNOWN_MEMBER_ID, memberId));
}

function addMember(state: ShardState, group: ClassicGroup, { call, memberId }: NewMember): void {
  const { request, context } = call;
  const identity = {
    memberId,
    groupInstanceId: request.groupInstanceId,
    clientId: context.clientId,
    clientHost: context.clientHost,
  };
  const member = newMember(state, group, { identity, joining: request });
  member.isNew = true;
  // A join during the initial delay extends the delay.
  if (group.state === 'PreparingRebalance' && group.previousState === 'Empty') group.isNewMemberAdded = true;
  group.add(member);
  group.parkJoin(member, call.reply);
  // The member cannot heartbeat while its first JoinGroup is parked. This timeout removes it if its client has died.
  restartSession(member, newMemberJoinTimeoutMs);
  rebalanceOrCompleteJoin(state, group, reasonOf(request, `member ${memberId} joined`));
}

function joinAsKnownMember(state: ShardState, group: ClassicGroup, call: JoinCall): void {
  const { memberId, groupInstanceId, protocols } = call.request;
  const error = group.validateMember(memberId, groupInstanceId);
  const member = group.members.get(memberId);
  if (error !== ErrorCode.NONE || member === undefined) {
    if (error === ErrorCode.UNKNOWN_MEMBER_ID) sometimes('groups: join of an unknown member rejected');
    if (error === ErrorCode.FENCED_INSTANCE_ID && groupInstanceId !== null) {
      sometimes('groups: join of a fenced instance rejected');
      state.onEvent({ kind: 'member-fenced', groupId: group.groupId, memberId, groupInstanceId });
    }
    call.reply(joinGroupError(error, memberId));
    return;
  }
  const isUnchanged = offersSameProtocols(member, protocols);
  if (group.state === 'CompletingRebalance' && isUnchanged) {
    // The previous JoinGroup response was lost, so resend it.
    sometimes('groups: join response sent again');
    call.reply(currentGeneration(group, memberId, { withMembers: true }));
  } else if (group.state === 'Stable' && isUnchanged && !group.isLeader(memberId)) {
    call.reply(currentGeneration(group, memberId, { withMembers: false }));
  } else if (group.state === 'Stable' && isUnchanged && call.context.shouldKeepGeneration?.() === true) {
    // The leader computes the assignment again, and its SyncGroup starts a rebalance if the result is different.
    restartSession(member);
    call.reply(currentGeneration(group, memberId, { withMembers: true }));
  } else {
    sometimes('groups: known member joins again');
    // A leader that rejoins a stable group triggers a rebalance, for example because its topics have changed.
    group.updateMember(member, call.request);
    group.parkJoin(member, call.reply);
    rebalanceOrCompleteJoin(state, group, reasonOf(call.request, `member ${memberId} rejoined`));
  }
}

function forVersion(response: JoinGroupResponse, apiVersion: number): JoinGroupResponse {
  const isNone = response.protocolName === null || response.protocolName === '';
  const protocolName = isNone ? (apiVersion >= nullableProtocolVersion ? null : '') : response.protocolName;
  return { ...response, protocolName };
}
