/**
 * Heartbeat: renews a member's session and reports whether it must rejoin.
 */
import { sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { isConsumerGroup } from '../consumer/group.ts';
import type { HeartbeatRequest } from '../messages.ts';
import { heartbeatToConsumerGroup } from '../migration/classic-requests.ts';
import type { ShardState } from '../shard-state.ts';
import { ClassicGroup } from './group.ts';
import { restartSession } from './member.ts';

/** Handles a heartbeat and returns the response's error code. */
export function heartbeat(state: ShardState, request: HeartbeatRequest): ErrorCode {
  if (request.groupId === '') return ErrorCode.INVALID_GROUP_ID;
  const group = state.groups.get(request.groupId);
  if (group === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
  if (group.state === 'Dead') return ErrorCode.COORDINATOR_NOT_AVAILABLE;
  if (isConsumerGroup(group)) return heartbeatToConsumerGroup(state, group, request);
  if (!(group instanceof ClassicGroup)) return ErrorCode.UNKNOWN_MEMBER_ID;
  const error = group.validateMember(request.memberId, request.groupInstanceId);
  if (error !== ErrorCode.NONE) return error;
  if (request.generationId !== group.generationId) {
    sometimes('groups: heartbeat of an old generation rejected');
    return ErrorCode.ILLEGAL_GENERATION;
  }
  const member = group.members.get(request.memberId);
  if (member === undefined || group.state === 'Empty') return ErrorCode.UNKNOWN_MEMBER_ID;
  // Heartbeats are valid in CompletingRebalance too, because members start sending them right after JoinGroup.
  if (group.state === 'PreparingRebalance') sometimes('groups: heartbeat reports a rebalance');
  restartSession(member);
  return group.state === 'PreparingRebalance' ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
}
