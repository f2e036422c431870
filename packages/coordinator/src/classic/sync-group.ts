/**
 * SyncGroup: the leader submits the generation's assignment, and each member receives its part.
 *
 * Assignments are returned only after the group's record is committed, so a new coordinator knows every assignment that a
 * member may be using (D4, D5).
 */
import { sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { isConsumerGroup } from '../consumer/group.ts';
import { writeGroup } from '../group-writes.ts';
import type { SyncGroupRequest, SyncGroupResponse } from '../messages.ts';
import { syncConsumerGroup } from '../migration/classic-requests.ts';
import { groupMetadataRecord } from '../records.ts';
import { syncGroupError } from '../responses.ts';
import { type Call, classicGroup, type ShardState } from '../shard-state.ts';
import type { ClassicGroup } from './group.ts';
import { type ClassicMember, emptyBytes, isSameBytes, restartSession } from './member.ts';
import { onSynced, prepareRebalance, propagateError } from './rebalance.ts';

export type SyncCall = Call<SyncGroupRequest, SyncGroupResponse>;

/** The first version that requires the protocol type and name. */
const protocolRequiredVersion = 5;

export function syncGroup(state: ShardState, call: SyncCall): void {
  const { request, context, reply } = call;
  const isIncomplete = request.protocolType === null || request.protocolName === null;
  if (context.apiVersion >= protocolRequiredVersion && isIncomplete) {
    reply(syncGroupError(ErrorCode.INCONSISTENT_GROUP_PROTOCOL));
    return;
  }
  if (request.groupId === '') {
    reply(syncGroupError(ErrorCode.INVALID_GROUP_ID));
    return;
  }
  const existing = state.groups.get(request.groupId);
  if (isConsumerGroup(existing) && !existing.isDead) {
    syncConsumerGroup(state, existing, { request, reply });
    return;
  }
  const group = classicGroup(state, request.groupId);
  if (group === undefined || group.state === 'Empty') {
    reply(syncGroupError(ErrorCode.UNKNOWN_MEMBER_ID));
    return;
  }
  const error = validateSync(group, request);
  const member = group.members.get(request.memberId);
  if (error !== ErrorCode.NONE || member === undefined) {
    reply(syncGroupError(error));
  } else if (group.state === 'PreparingRebalance') {
    sometimes('groups: sync during a rebalance rejected');
    reply(syncGroupError(ErrorCode.REBALANCE_IN_PROGRESS));
  } else if (group.state === 'CompletingRebalance') {
    group.parkSync(member, reply);
    onSynced(group, member.memberId);
    if (group.isLeader(member.memberId)) writeAssignments(state, group, request);
  } else if (context.mayHaveKeptGeneration === true && changesAssignment(group, request)) {
    prepareRebalance(state, group, `leader ${member.memberId} computed a new assignment`);
    reply(syncGroupError(ErrorCode.REBALANCE_IN_PROGRESS));
  } else {
    sometimes('groups: assignment given in a stable group');
    onSynced(group, member.memberId);
    reply(assignmentOf(group, member));
  }
}

function validateSync(group: ClassicGroup, request: SyncGroupRequest): ErrorCode {
  if (group.state === 'Dead') return ErrorCode.COORDINATOR_NOT_AVAILABLE;
  const error = group.validateMember(request.memberId, request.groupInstanceId);
  if (error !== ErrorCode.NONE) return error;
  if (request.generationId !== group.generationId) {
    sometimes('groups: sync of an old generation rejected');
    return ErrorCode.ILLEGAL_GENERATION;
  }
  const isOther = (given: string | null, expected: string | null): boolean =>
    given !== null && expected !== null && given !== expected;
  return isOther(request.protocolType, group.protocolType) || isOther(request.protocolName, group.protocolName)
    ? ErrorCode.INCONSISTENT_GROUP_PROTOCOL
    : ErrorCode.NONE;
}

/** Members that the leader omitted get an empty assignment. Unknown member ids are ignored. */
function memberAssignments(group: ClassicGroup, request: SyncGroupRequest): Map<string, Uint8Array> {
  const given = new Map(request.assignments.map(({ memberId, assignment }) => [memberId, assignment]));
  return new Map(Array.from(group.members.keys(), (memberId) => [memberId, given.get(memberId) ?? emptyBytes]));
}

function changesAssignment(group: ClassicGroup, request: SyncGroupRequest): boolean {
  if (!group.isLeader(request.memberId) || request.assignments.length === 0) return false;
  const submitted = memberAssignments(group, request);
  return [...group.members.values()].some(
    ({ memberId, assignment }) => !isSameBytes(assignment, submitted.get(memberId) ?? emptyBytes),
  );
}

function writeAssignments(state: ShardState, group: ClassicGroup, request: SyncGroupRequest): void {
  // Copy what the callback needs out of the request. The write can outlive the request's connection, so its callback must not
  // keep the request in memory.
  const assignments = memberAssignments(group, request);
  const writtenGenerationId = request.generationId;
  writeGroup(state, {
    group,
    record: groupMetadataRecord(group, assignments),
    onDone: (error) => {
      // If a rebalance began during the write, this assignment is obsolete.
      if (group.state !== 'CompletingRebalance' || group.generationId !== writtenGenerationId) {
        sometimes('groups: assignment of a generation that is over');
        return;
      }
      if (error !== ErrorCode.NONE) {
        sometimes('groups: assignment could not be written');
        propagateError(group, error);
        prepareRebalance(state, group, 'the assignment could not be written');
        return;
      }
      for (const member of group.members.values()) {
        member.assignment = assignments.get(member.memberId) ?? emptyBytes;
        if (group.respondToSync(member, assignmentOf(group, member))) restartSession(member);
      }
      group.transitionTo('Stable', state.wallMs);
      const { groupId, generationId } = group;
      state.onEvent({ kind: 'group-stable', groupId, generationId, members: group.members.size });
    },
  });
}

function assignmentOf(group: ClassicGroup, member: ClassicMember): SyncGroupResponse {
  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    protocolType: group.protocolType,
    protocolName: group.protocolName,
    assignment: member.assignment,
  };
}
