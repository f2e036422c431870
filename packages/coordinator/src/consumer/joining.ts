/**
 * Identifies and validates the member that sent a consumer group heartbeat.
 *
 * The only state change here is for a static member that returns with a new member id: it inherits the target assignment and
 * partitions of the member that it replaces.
 */
import { sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { type GroupError, groupError } from '../group-error.ts';
import type { ConsumerGroupHeartbeatRequest } from '../messages.ts';
import { joinEpoch, unknownMember } from '../modern/heartbeat.ts';
import { applyRemoval } from '../modern/sessions.ts';
import type { ConsumerGroup, ConsumerMember, ConsumerChange } from './group.ts';
import { staticLeaveEpoch, type OwnedPartitions, isClassic } from './member.ts';

/** Returns the error for an unknown or fenced member, or null. The request's `memberId` must already be assigned. */
export function validateMember(group: ConsumerGroup, request: ConsumerGroupHeartbeatRequest): GroupError | null {
  const { memberId, memberEpoch, instanceId } = request;
  const member = group.members.get(memberId);
  if (memberEpoch === joinEpoch) return validateJoin(group, request);
  if (instanceId !== null) {
    const holder = group.staticMember(instanceId);
    const error = validateInstanceId(holder, request);
    if (error !== null) return error;
  }
  if (member === undefined) return unknownMember(request);
  return memberEpoch < joinEpoch ? null : validateEpoch(member, request);
}

function validateJoin(group: ConsumerGroup, { memberId, instanceId }: ConsumerGroupHeartbeatRequest): GroupError | null {
  const member = group.members.get(memberId);
  if (member !== undefined && member.profile.instanceId !== instanceId) {
    const had = member.profile.instanceId ?? 'none';
    return groupError(ErrorCode.INVALID_REQUEST, `Member ${memberId} cannot change its instance id, which is ${had}.`);
  }
  const holder = instanceId === null ? undefined : group.staticMember(instanceId);
  // A member that rejoins with its own id lost its join response or was fenced, so it is readmitted.
  if (holder === undefined || holder === member || isClassic(holder) || holder.progress.memberEpoch === staticLeaveEpoch)
    return null;
  const message = `Instance id ${instanceId} belongs to member ${holder.memberId}, which has not left.`;
  return groupError(ErrorCode.UNRELEASED_INSTANCE_ID, message);
}

function validateInstanceId(
  holder: ConsumerMember | undefined,
  { memberId, instanceId }: ConsumerGroupHeartbeatRequest,
): GroupError | null {
  if (holder === undefined) return groupError(ErrorCode.UNKNOWN_MEMBER_ID, `No member has the instance id ${instanceId}.`);
  if (holder.memberId === memberId) return null;
  return groupError(ErrorCode.FENCED_INSTANCE_ID, `Instance id ${instanceId} belongs to member ${holder.memberId} now.`);
}

/**
 * Validates the member epoch. The previous epoch is accepted too, in case a response was lost, provided that the member owns
 * only partitions assigned to it.
 */
function validateEpoch({ progress }: ConsumerMember, request: ConsumerGroupHeartbeatRequest): GroupError | null {
  const { memberEpoch, topicPartitions } = request;
  // A newer release wrote a state that we do not understand, so the member must give up its partitions and rejoin.
  const isUnclear = progress.state === 'unknown' && (topicPartitions === null || topicPartitions.length > 0);
  if (memberEpoch === progress.memberEpoch && !isUnclear) return null;
  const isBehind = memberEpoch < progress.memberEpoch && memberEpoch === progress.previousMemberEpoch;
  if (isBehind && !isUnclear && isPartOf(topicPartitions, progress.assigned)) return null;
  const message =
    `Expected member epoch ${progress.memberEpoch}, but got ${memberEpoch}. The member must abandon its partitions and ` +
    'rejoin.';
  return groupError(ErrorCode.FENCED_MEMBER_EPOCH, message);
}

function isPartOf(owned: ConsumerGroupHeartbeatRequest['topicPartitions'], assigned: OwnedPartitions): boolean {
  if (owned === null) return false;
  return owned.every(({ topicId, partitions }) =>
    partitions.every((partition) => assigned.get(topicId)?.has(partition) === true),
  );
}

/** If a static member returns with a new member id, transfers the old member's state to it. */
export function maybeReplace(change: ConsumerChange, memberId: string, instanceId: string | null): void {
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
