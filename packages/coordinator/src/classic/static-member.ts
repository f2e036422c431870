/**
 * Handles a static member that rejoins without a member id after a restart (KIP-345).
 *
 * It replaces the member with the same instance id and inherits its assignment, and the old member id is fenced (D6). If the
 * group is stable and its protocol does not change, there is no rebalance: the new id is written and the member receives the
 * current generation. From version 9, a leader is told to skip assignment (KIP-814).
 */
import { expectDefined, sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { writeGroup } from '../group-writes.ts';
import { groupMetadataRecord } from '../records.ts';
import type { ShardState } from '../shard-state.ts';
import type { ClassicGroup } from './group.ts';
import { currentGeneration, type JoinCall, newMember, reasonOf } from './joining.ts';
import { type ClassicMember, restartSession } from './member.ts';
import { maybeCompleteJoin, prepareRebalance, rebalanceOrCompleteJoin } from './rebalance.ts';

const skipAssignmentVersion = 9;

interface Replacement {
  readonly call: JoinCall;
  readonly oldMemberId: string;
  readonly newMemberId: string;
}

export function replaceStaticMember(state: ShardState, group: ClassicGroup, replacement: Replacement): void {
  const { call, oldMemberId, newMemberId } = replacement;
  const oldMember = expectDefined(group.members.get(oldMemberId), `static member ${oldMemberId} is a member`);
  const groupInstanceId = expectDefined(oldMember.groupInstanceId, 'a static member has an instance id');
  const oldLeader = group.leaderId;
  const member = successorOf(state, group, oldMember, newMemberId);
  group.replaceStaticMember(oldMember, member);
  state.onEvent({ kind: 'member-fenced', groupId: group.groupId, memberId: oldMemberId, groupInstanceId });
  restartSession(member);
  group.updateMember(member, call.request);
  group.parkJoin(member, call.reply);
  if (group.state === 'CompletingRebalance') sometimes('groups: static member replaced while an assignment is awaited');
  else sometimes('groups: static member replaced');
  const reason = reasonOf(call.request, `static member ${groupInstanceId} rejoined as ${newMemberId}`);
  if (group.state === 'CompletingRebalance') {
    // Start a new rebalance. The leader may be computing an assignment for the old member id, which would give the new id no
    // partitions.
    prepareRebalance(state, group, reason);
  } else if (group.state !== 'Stable') {
    maybeCompleteJoin(state, group);
  } else if (group.selectProtocol() === group.protocolName) {
    writeReplacement(state, group, { ...replacement, member, oldMember, oldLeader });
  } else {
    rebalanceOrCompleteJoin(state, group, reason);
  }
}

/** Copies a member and its assignment under a new id, without its parked requests. */
function successorOf(state: ShardState, group: ClassicGroup, member: ClassicMember, memberId: string): ClassicMember {
  const { groupInstanceId, clientId, clientHost } = member;
  const identity = { memberId, groupInstanceId, clientId, clientHost };
  return { ...newMember(state, group, { identity, joining: member }), assignment: member.assignment };
}

interface WrittenReplacement extends Replacement {
  readonly member: ClassicMember;
  readonly oldMember: ClassicMember;
  readonly oldLeader: string | null;
}

function writeReplacement(state: ShardState, group: ClassicGroup, replacement: WrittenReplacement): void {
  const { call, member, oldLeader } = replacement;
  const assignments = new Map(Array.from(group.members.values(), (each) => [each.memberId, each.assignment] as const));
  const { generationId } = group;
  writeGroup(state, {
    group,
    record: groupMetadataRecord(group, assignments),
    onDone: (error) => {
      // Do nothing if, during the write, the member was replaced again or its JoinGroup was answered with a newer generation.
      if (member.awaitingJoin === null || group.members.get(member.memberId) !== member) return;
      // If a rebalance has begun, keep the new id and respond with the next generation. Reverting to the old member could leave
      // the group without a common protocol.
      if (group.state !== 'Stable' || group.generationId !== generationId) return;
      if (error === ErrorCode.NONE) sometimes('groups: static member came back without a rebalance');
      if (error !== ErrorCode.NONE) {
        revert(state, group, { ...replacement, error });
        return;
      }
      const isLeader = group.isLeader(member.memberId);
      const canSkip = call.context.apiVersion >= skipAssignmentVersion;
      const response = currentGeneration(group, member.memberId, { withMembers: canSkip });
      // Before version 9, a leader cannot be told to skip the assignment. Name the old member id as the leader, so that this
      // member does not compute one.
      const leader = canSkip ? response.leader : (oldLeader ?? '');
      group.respondToJoin(member, { ...response, leader, skipAssignment: canSkip && isLeader });
      restartSession(member);
    },
  });
}

/** Restores the old member after the new id could not be written. The client must retry. */
function revert(state: ShardState, group: ClassicGroup, replacement: WrittenReplacement & { readonly error: ErrorCode }): void {
  const { member, oldMember, oldLeader, error } = replacement;
  const response = currentGeneration(group, '', { withMembers: false });
  group.respondToJoin(member, { ...response, leader: oldLeader ?? '', errorCode: error });
  const restored = successorOf(state, group, oldMember, oldMember.memberId);
  group.replaceStaticMember(member, restored);
  restartSession(restored);
}
