/**
 * Identifies and validates the member that sent a consumer group heartbeat.
 *
 * The only state change here is for a static member that returns with a new member id: it inherits the target assignment and
 * partitions of the member that it replaces.
 */
import { sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { ConsumerGroupHeartbeatRequest } from '../messages.ts';
import type { GroupChange } from './change.ts';
import { stateRemoval } from './fence.ts';
import type { ConsumerGroup } from './group.ts';
import { joinEpoch, type Refusal, refusal } from './heartbeat-request.ts';
import { awayEpoch, type ConsumerMember, type OwnedPartitions } from './member.ts';

/** Returns the error for an unknown or fenced member, or null. The request's `memberId` must already be assigned. */
export function refusalOfMember(group: ConsumerGroup, request: ConsumerGroupHeartbeatRequest): Refusal | null {
  const { memberId, memberEpoch, instanceId } = request;
  const member = group.members.get(memberId);
  if (memberEpoch === joinEpoch) return refusalToJoin(group, request);
  if (instanceId !== null) {
    const holder = group.staticMember(instanceId);
    const error = refusalOfHolder(holder, request);
    if (error !== null) return error;
  }
  if (member === undefined)
    return refusal(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${group.groupId}.`);
  return memberEpoch < joinEpoch ? null : refusalOfEpoch(member, request);
}

function refusalToJoin(group: ConsumerGroup, { memberId, instanceId }: ConsumerGroupHeartbeatRequest): Refusal | null {
  const member = group.members.get(memberId);
  if (member !== undefined && member.profile.instanceId !== instanceId) {
    const had = member.profile.instanceId ?? 'none';
    return refusal(ErrorCode.INVALID_REQUEST, `Member ${memberId} cannot change its instance id, which is ${had}.`);
  }
  const holder = instanceId === null ? undefined : group.staticMember(instanceId);
  // A member that rejoins with its own id lost its join response or was fenced, so it is readmitted.
  if (holder === undefined || holder === member || holder.isClassic || holder.progress.memberEpoch === awayEpoch) return null;
  const message = `Instance id ${instanceId} belongs to member ${holder.memberId}, which has not left.`;
  return refusal(ErrorCode.UNRELEASED_INSTANCE_ID, message);
}

function refusalOfHolder(
  holder: ConsumerMember | undefined,
  { memberId, instanceId }: ConsumerGroupHeartbeatRequest,
): Refusal | null {
  if (holder === undefined) return refusal(ErrorCode.UNKNOWN_MEMBER_ID, `No member has the instance id ${instanceId}.`);
  if (holder.memberId === memberId) return null;
  return refusal(ErrorCode.FENCED_INSTANCE_ID, `Instance id ${instanceId} belongs to member ${holder.memberId} now.`);
}

/**
 * Validates the member epoch. The previous epoch is accepted too, in case a response was lost, provided that the member owns
 * only partitions assigned to it.
 */
function refusalOfEpoch({ progress }: ConsumerMember, request: ConsumerGroupHeartbeatRequest): Refusal | null {
  const { memberEpoch, topicPartitions } = request;
  // A newer release wrote a state that we do not understand, so the member must give up its partitions and rejoin.
  const isUnclear = progress.state === 'unknown' && (topicPartitions === null || topicPartitions.length > 0);
  if (memberEpoch === progress.memberEpoch && !isUnclear) return null;
  const isBehind = memberEpoch < progress.memberEpoch && memberEpoch === progress.previousMemberEpoch;
  if (isBehind && !isUnclear && isPartOf(topicPartitions, progress.assigned)) return null;
  const message =
    `Expected member epoch ${progress.memberEpoch}, but got ${memberEpoch}. The member must abandon its partitions and ` +
    'rejoin.';
  return refusal(ErrorCode.FENCED_MEMBER_EPOCH, message);
}

function isPartOf(owned: ConsumerGroupHeartbeatRequest['topicPartitions'], assigned: OwnedPartitions): boolean {
  if (owned === null) return false;
  return owned.every(({ topicId, partitions }) =>
    partitions.every((partition) => assigned.get(topicId)?.has(partition) === true),
  );
}

/** If a static member returns with a new member id, transfers the old member's state to it. */
export function maybeReplace(change: GroupChange, memberId: string, instanceId: string | null): void {
  const { group } = change;
  const holder = instanceId === null ? undefined : group.staticMember(instanceId);
  if (holder === undefined || holder.memberId === memberId) return;
  sometimes('groups: consumer takes the place of its former process');
  const { profile, target, progress } = holder;
  stateRemoval(change, holder.memberId);
  change.state({ kind: 'member', memberId, value: profile });
  change.state({ kind: 'target', memberId, value: target });
  change.state({ kind: 'progress', memberId, value: { ...progress, memberEpoch: 0, previousMemberEpoch: 0 } });
}
