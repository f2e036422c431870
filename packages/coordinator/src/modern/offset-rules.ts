/**
 * Validates offset commits and fetches in consumer groups and streams groups. Members must use their current epoch, and any
 * client may commit while the group is empty.
 *
 * A member with an older epoch may still commit for partitions that it already owned in that epoch (KIP-1251). Classic members
 * get the equivalent classic errors.
 */
import { sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { CommittedPartition, Committer } from '../group.ts';
import type { ModernGroup, OffsetRules } from './group.ts';
import type { ModernMember } from './member.ts';
import type { EpochSchema } from './schema.ts';

/** The first OffsetCommit version that supports member epoch errors. */
const memberEpochVersion = 9;

interface PartitionOwners<S extends EpochSchema> {
  /** Returns the epoch in which the member was assigned the partition, or null if it does not own it. */
  readonly assignmentEpochOf: (group: ModernGroup<S>, member: ModernMember<S>, partition: CommittedPartition) => number | null;
  readonly isClassic: (member: ModernMember<S>) => boolean;
}

export function offsetRulesOf<S extends EpochSchema>({ assignmentEpochOf, isClassic }: PartitionOwners<S>): OffsetRules<S> {
  function staleError(member: ModernMember<S>): ErrorCode {
    return isClassic(member) ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.STALE_MEMBER_EPOCH;
  }

  function acceptCommit(group: ModernGroup<S>, committer: Committer): ErrorCode {
    const { memberId, groupInstanceId, generationIdOrMemberEpoch: epoch, isTransactional } = committer;
    if (group.isDead) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    if (epoch < 0 && group.isEmpty()) return ErrorCode.NONE;
    if (isTransactional && epoch === -1 && memberId === '' && groupInstanceId === null) return ErrorCode.NONE;
    const member = group.members.get(memberId);
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (!isTransactional && !isClassic(member) && committer.apiVersion < memberEpochVersion) return ErrorCode.UNSUPPORTED_VERSION;
    if (epoch === member.progress.memberEpoch) return ErrorCode.NONE;
    if (epoch > member.progress.memberEpoch) return staleError(member);
    sometimes('groups: commit of an earlier member epoch');
    for (const partition of committer.partitions()) {
      const since = assignmentEpochOf(group, member, partition);
      if (since === null || epoch < since) return staleError(member);
    }
    return ErrorCode.NONE;
  }

  function fetchError(group: ModernGroup<S>, memberId: string | null, epoch: number): ErrorCode {
    // Allow a fetch without a member id or epoch, as admin clients and older consumers send it.
    if (memberId === null && epoch < 0) return ErrorCode.NONE;
    const member = memberId === null ? undefined : group.members.get(memberId);
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    const { memberEpoch, previousMemberEpoch } = member.progress;
    // Accept the previous epoch while the group has uncommitted changes, because the member may not have been sent its new epoch
    // yet.
    const isCurrent = epoch === memberEpoch || (group.pendingChanges.length > 0 && epoch === previousMemberEpoch);
    return isCurrent ? ErrorCode.NONE : staleError(member);
  }

  return { acceptCommit, fetchError };
}
