/**
 * Validates the identity and epoch of the member that sent a consumer group heartbeat.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { type GroupError, groupError } from '../group-error.ts';
import type { ConsumerGroupHeartbeatRequest } from '../messages.ts';
import { joinEpoch } from '../modern/heartbeat.ts';
import { validateIdentity } from '../modern/identity.ts';
import type { ConsumerGroup, ConsumerMember } from './group.ts';
import { type OwnedPartitions, isClassic } from './member.ts';

/** Returns the error for an unknown or fenced member, or null. The request's `memberId` must already be assigned. */
export function validateMember(group: ConsumerGroup, request: ConsumerGroupHeartbeatRequest): GroupError | null {
  const error = validateIdentity(group, request, isClassic);
  const member = group.members.get(request.memberId);
  return error !== null || member === undefined || request.memberEpoch <= joinEpoch ? error : validateEpoch(member, request);
}

/**
 * Validates the member epoch. The previous epoch is accepted too, in case a response was lost, provided that the member owns
 * only partitions assigned to it.
 */
function validateEpoch({ progress }: ConsumerMember, request: ConsumerGroupHeartbeatRequest): GroupError | null {
  const { memberEpoch, topicPartitions } = request;
  // If a newer release stored a member state that this one does not know, a member that may still own partitions must give them
  // up and rejoin.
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
