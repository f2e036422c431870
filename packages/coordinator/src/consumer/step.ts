/**
 * Advances a consumer group in response to a member's request: updates the member's subscription, bumps the group epoch if
 * subscriptions or topics changed, recomputes the target assignment if needed, and reconciles the member.
 */
import { expectDefined } from '@jackdaw/base';
import { isAssignmentDue, maybeBumpEpoch } from '../modern/epochs.ts';
import { initReservation, reserveAssignment } from '../modern/reservation.ts';
import type { ShardState } from '../shard-state.ts';
import type { TryGrow } from '../types.ts';
import type { Partitions } from './assignors/input.ts';
import type { ConsumerChange } from './group.ts';
import { blankProfile, type MemberProfile, type MemberProgress } from './member.ts';
import { updatePatternMatches } from './patterns.ts';
import { isSameProfile, isSameSubscription } from './profile.ts';
import { nextProgress } from './reconcile.ts';
import { checkSubscriptionLimits } from './subscription-limits.ts';
import { isSubscribedTo } from './subscriptions.ts';
import { maybeAssign } from './target.ts';

export interface Step {
  readonly memberId: string;
  /** The member's updated metadata. */
  readonly profile: MemberProfile;
  /** The partitions that the member reports as owned, or null if it did not report them. */
  readonly owned: Partitions | null;
  /** Checks whether the member is authorized for a topic. Undefined if it is authorized for all. */
  readonly mayRead: ((topic: string) => boolean) | undefined;
  readonly defersMatching: boolean;
  readonly tryGrow: TryGrow | undefined;
}

/** Advances the group by one step. Returns the member's previous assignment state, or throws a `GroupLimitError`. */
export function applyStep(state: ShardState, change: ConsumerChange, step: Step): MemberProgress {
  const { group } = change;
  const { epoch } = group;
  initReservation(state, group);
  const { assignors } = state.consumerConfigOf(group.groupId);
  const assignor = group.extension.preferredAssignor(assignors);
  const hasNewSubscription = applyProfile(change, step);
  const hasNewMatches = updatePatternMatches(state, change, step);
  const hasNewAssignor = group.extension.preferredAssignor(assignors) !== assignor;
  maybeBumpEpoch(state, change, { isForced: hasNewSubscription || hasNewMatches || hasNewAssignor });
  if (group.extension.hasOldTopics && group.seenTopicsVersion === state.topics.version)
    change.apply({ kind: 'old-topics', value: null });
  if (group.epoch > epoch || isAssignmentDue(state, group)) {
    checkSubscriptionLimits(group);
    reserveAssignment(state, group, step.tryGrow);
  }
  maybeAssign(state, change);
  return reconcile(state, change, { ...step, hasNewSubscription });
}

/** Updates the member's metadata. Returns whether its subscription changed. */
function applyProfile(change: ConsumerChange, { memberId, profile }: Step): boolean {
  const before = change.group.members.get(memberId)?.profile ?? blankProfile;
  const hasNewSubscription = !isSameSubscription(before, profile);
  if (before === blankProfile || hasNewSubscription || !isSameProfile(before, profile)) {
    change.apply({ kind: 'member', memberId, value: profile });
  }
  return hasNewSubscription;
}

function reconcile(
  state: ShardState,
  change: ConsumerChange,
  { memberId, owned, hasNewSubscription }: Step & { readonly hasNewSubscription: boolean },
): MemberProgress {
  const { group } = change;
  const { profile, target, progress } = expectDefined(group.members.get(memberId), 'a member is added before it is reconciled');
  const next = nextProgress(progress, {
    epoch: group.targetEpoch,
    target,
    isSubscribed: (topicId) => {
      const name = state.topics.topicNameOf(topicId);
      return name !== null && isSubscribedTo(group, profile, name);
    },
    hasNewSubscription,
    isHeldByOther: (topicId, partition) => {
      const owner = group.extension.ownership.ownerOf(topicId, partition);
      return owner !== null && owner !== memberId;
    },
    owned,
  });
  if (next !== progress) change.apply({ kind: 'progress', memberId, value: next });
  return progress;
}
