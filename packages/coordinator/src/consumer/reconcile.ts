/**
 * Moves a member one step from its current assignment toward its target (KIP-848; Kafka's CurrentAssignmentBuilder).
 *
 * The member first revokes the partitions that it must give up, in its old epoch, and confirms this. It then moves to the
 * target epoch and receives the partitions that are free. The rest follow once their previous owners release them. So a
 * partition never has two owners, and retained partitions are never interrupted.
 */
import { sometimes } from '@jackdaw/base';
import type { Partitions } from './assignors/input.ts';
import { isSameOwned, type MemberProgress, type OwnedPartitions } from './member.ts';

export interface Goal {
  readonly epoch: number;
  readonly target: Partitions;
  readonly isSubscribed: (topicId: string) => boolean;
  /** Whether the subscription just changed. Partitions of dropped topics are then revoked regardless of the target. */
  readonly hasNewSubscription: boolean;
  /** Whether another member owns the partition or has not yet confirmed revoking it. */
  readonly isHeldByOther: (topicId: string, partition: number) => boolean;
  /** The partitions that the member reports as owned, or null if it did not report them. */
  readonly owned: Partitions | null;
}

/** Computes the member's next assignment state. Returns the same object if nothing changes. */
export function nextProgress(progress: MemberProgress, goal: Goal): MemberProgress {
  const next = step(progress, goal);
  return isSameProgress(progress, next) ? progress : next;
}

function step(progress: MemberProgress, goal: Goal): MemberProgress {
  switch (progress.state) {
    case 'stable':
      if (progress.memberEpoch !== goal.epoch) return advance(progress, goal);
      break;
    case 'unrevoked':
      if (!ownsAnyOf(goal.owned, progress.revoking)) return advance(progress, goal);
      // The member has not revoked its partitions yet. Treat them as still assigned, so that it keeps any that the target has
      // since given back to it.
      return advance({ ...progress, assigned: union(progress.assigned, progress.revoking) }, goal);
    case 'unreleased':
      return advance(progress, goal);
    case 'unknown':
      return advance({ ...progress, memberEpoch: goal.epoch }, goal);
  }
  return goal.hasNewSubscription ? leaveTopics(progress, goal) : progress;
}

function advance(progress: MemberProgress, goal: Goal): MemberProgress {
  const { kept, lost } = split(progress.assigned, (topicId, partition) => isInTarget(goal, topicId, partition));
  if (ownsAnyOf(goal.owned, lost)) return moveTo(progress, { state: 'unrevoked', assigned: kept, revoking: lost });
  let isWaiting = false;
  const assigned = new Map(kept);
  for (const [topicId, partitions] of goal.target) {
    if (!goal.isSubscribed(topicId)) continue;
    const ofTopic = new Map(kept.get(topicId));
    for (const partition of partitions) {
      if (ofTopic.has(partition)) continue;
      if (goal.isHeldByOther(topicId, partition)) isWaiting = true;
      else ofTopic.set(partition, goal.epoch);
    }
    if (ofTopic.size > 0) assigned.set(topicId, ofTopic);
  }
  if (isWaiting) sometimes('groups: consumer waits for partitions of others');
  const state = isWaiting ? 'unreleased' : 'stable';
  return moveTo(progress, { state, memberEpoch: goal.epoch, assigned, revoking: new Map() });
}

/** Revokes only the partitions of unsubscribed topics, for a stable member whose target has not changed. */
function leaveTopics(progress: MemberProgress, goal: Goal): MemberProgress {
  const { kept, lost } = split(progress.assigned, (topicId) => goal.isSubscribed(topicId));
  if (lost.size === 0) return progress;
  if (ownsAnyOf(goal.owned, lost)) return moveTo(progress, { state: 'unrevoked', assigned: kept, revoking: lost });
  return moveTo(progress, { assigned: kept });
}

/** Applies a change. The previous epoch is kept unless the epoch changes, because the member may still be using it. */
function moveTo(progress: MemberProgress, change: Partial<MemberProgress>): MemberProgress {
  const isNewEpoch = change.memberEpoch !== undefined && change.memberEpoch !== progress.memberEpoch;
  return { ...progress, ...change, previousMemberEpoch: isNewEpoch ? progress.memberEpoch : progress.previousMemberEpoch };
}

function isInTarget(goal: Goal, topicId: string, partition: number): boolean {
  return goal.target.get(topicId)?.has(partition) === true && goal.isSubscribed(topicId);
}

function union(a: OwnedPartitions, b: OwnedPartitions): OwnedPartitions {
  const all = new Map(a);
  for (const [topicId, partitions] of b) all.set(topicId, new Map([...(all.get(topicId) ?? []), ...partitions]));
  return all;
}

function split(
  owned: OwnedPartitions,
  isKept: (topicId: string, partition: number) => boolean,
): { readonly kept: OwnedPartitions; readonly lost: OwnedPartitions } {
  const kept = new Map<string, ReadonlyMap<number, number>>();
  const lost = new Map<string, ReadonlyMap<number, number>>();
  for (const [topicId, partitions] of owned) {
    const entries = [...partitions];
    const keptOfTopic = entries.filter(([partition]) => isKept(topicId, partition));
    if (keptOfTopic.length === entries.length) {
      if (entries.length > 0) kept.set(topicId, partitions);
      continue;
    }
    if (keptOfTopic.length > 0) kept.set(topicId, new Map(keptOfTopic));
    lost.set(topicId, new Map(entries.filter(([partition]) => !isKept(topicId, partition))));
  }
  return { kept, lost };
}

/** Whether the member still owns any of the partitions. If it did not report its ownership, assume that it does. */
function ownsAnyOf(owned: Partitions | null, lost: OwnedPartitions): boolean {
  if (lost.size === 0) return false;
  if (owned === null) return true;
  for (const [topicId, partitions] of lost) {
    const ofTopic = owned.get(topicId);
    if (ofTopic !== undefined) for (const partition of partitions.keys()) if (ofTopic.has(partition)) return true;
  }
  return false;
}

function isSameProgress(a: MemberProgress, b: MemberProgress): boolean {
  return (
    a.memberEpoch === b.memberEpoch &&
    a.previousMemberEpoch === b.previousMemberEpoch &&
    a.state === b.state &&
    isSameOwned(a.assigned, b.assigned) &&
    isSameOwned(a.revoking, b.revoking)
  );
}
