/**
 * Identifies the member that sent a heartbeat, in the group types that have static members.
 *
 * A static member that returns with a new member id inherits the target and current assignments of the member that it replaces.
 */
import { sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { type GroupError, groupError } from '../group-error.ts';
import type { GroupChange } from './change.ts';
import type { ModernGroup } from './group.ts';
import { joinEpoch, staticLeaveEpoch, unknownMember } from './heartbeat.ts';
import type { ModernMember } from './member.ts';
import type { EpochSchema } from './schema.ts';
import { applyRemoval } from './sessions.ts';

interface Identity {
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly instanceId: string | null;
}

/**
 * Returns the error for an unknown member or for a conflict over an instance id, or null. The member epoch is not validated.
 * `isReplaceable` selects the static members that a new one may replace although they have not left.
 */
export function validateIdentity<S extends EpochSchema>(
  group: ModernGroup<S>,
  request: Identity,
  isReplaceable: (member: ModernMember<S>) => boolean = () => false,
): GroupError | null {
  const { memberId, memberEpoch, instanceId } = request;
  const member = group.members.get(memberId);
  const holder = instanceId === null ? undefined : group.staticMember(instanceId);
  if (memberEpoch !== joinEpoch) {
    if (instanceId === null) return member === undefined ? unknownMember(request) : null;
    if (holder === undefined) return groupError(ErrorCode.UNKNOWN_MEMBER_ID, `No member has the instance id ${instanceId}.`);
    if (holder === member) return null;
    return groupError(ErrorCode.FENCED_INSTANCE_ID, `Instance id ${instanceId} belongs to member ${holder.memberId} now.`);
  }
  if (member !== undefined && member.groupInstanceId !== instanceId) {
    const had = member.groupInstanceId ?? 'none';
    return groupError(ErrorCode.INVALID_REQUEST, `Member ${memberId} cannot change its instance id, which is ${had}.`);
  }
  // Admit the member if the instance id is free or already its own. In the second case, it is rejoining after a lost response or
  // after being fenced.
  if (holder === undefined || holder === member) return null;
  if (isReplaceable(holder) || holder.progress.memberEpoch === staticLeaveEpoch) return null;
  const message = `Instance id ${instanceId} belongs to member ${holder.memberId}, which has not left.`;
  return groupError(ErrorCode.UNRELEASED_INSTANCE_ID, message);
}

/** If a static member returns with a new member id, transfers the old member's state to it. */
export function maybeReplace<S extends EpochSchema>(change: GroupChange<S>, memberId: string, instanceId: string | null): void {
  const { group } = change;
  const holder = instanceId === null ? undefined : group.staticMember(instanceId);
  if (holder === undefined || holder.memberId === memberId) return;
  sometimes('groups: static consumer replaces its previous process');
  const { profile, target, progress } = holder;
  applyRemoval(change, holder.memberId);
  change.apply({ kind: 'member', memberId, value: profile });
  change.apply({ kind: 'target', memberId, value: target });
  change.apply({ kind: 'progress', memberId, value: { ...progress, memberEpoch: 0, previousMemberEpoch: 0 } });
}
