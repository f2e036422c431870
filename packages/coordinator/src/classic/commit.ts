/**
 * Validates offset commits for a classic group. Members of the current generation may commit, and so may any client while the
 * group is empty (D1).
 */
import { sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { Committer } from '../group.ts';
import type { ClassicGroupView } from './group-view.ts';
import { restartSession } from './member.ts';

/** Returns NONE or the commit's error. An accepted commit also renews the member's session. */
export function acceptCommit(group: ClassicGroupView, committer: Committer): ErrorCode {
  const error = validateCommitter(group, committer);
  if (error !== ErrorCode.NONE) return error;
  const member = group.members.get(committer.memberId);
  if (member !== undefined && (group.state === 'Stable' || group.state === 'PreparingRebalance')) restartSession(member);
  return ErrorCode.NONE;
}

function validateCommitter(group: ClassicGroupView, committer: Committer): ErrorCode {
  const { memberId, groupInstanceId, generationIdOrMemberEpoch: generationId, isTransactional } = committer;
  if (group.state === 'Dead') return ErrorCode.COORDINATOR_NOT_AVAILABLE;
  if (generationId < 0 && group.state === 'Empty') return ErrorCode.NONE;
  const isNameless = generationId < 0 && memberId === '' && groupInstanceId === null;
  if (isNameless) return isTransactional ? ErrorCode.NONE : ErrorCode.UNKNOWN_MEMBER_ID;
  const error = group.validateMember(memberId, groupInstanceId);
  if (error === ErrorCode.UNKNOWN_MEMBER_ID) sometimes('groups: commit of an unknown member rejected');
  if (error !== ErrorCode.NONE) return error;
  if (generationId !== group.generationId) sometimes('groups: commit of an old generation rejected');
  if (generationId !== group.generationId) return ErrorCode.ILLEGAL_GENERATION;
  // Reject a non-transactional commit during CompletingRebalance. The member has not received this generation's assignment yet,
  // so the offsets must be for an older assignment.
  if (isTransactional || group.state !== 'CompletingRebalance') return ErrorCode.NONE;
  sometimes('groups: commit during a rebalance rejected');
  return ErrorCode.REBALANCE_IN_PROGRESS;
}
