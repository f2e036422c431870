/**
 * Advances a consumer group in response to a member's request: updates the member's subscription, bumps the group epoch if
 * subscriptions or topics changed, recomputes the target assignment if needed, and reconciles the member.
 */
import type { ShardState } from '../shard-state.ts';
import type { Partitions } from './assignor.ts';
import type { GroupChange } from './change.ts';
import type { GroupEpoch } from './group-record.ts';
import type { ConsumerGroup } from './group.ts';
import { blankProfile, type ConsumerMember, type MemberProfile, type MemberProgress } from './member.ts';
import { updatePatternMatches } from './patterns.ts';
import { isSameProfile, isSameSubscription } from './profile.ts';
import { nextProgress } from './reconcile.ts';
import { isSubscribedTo, metadataHashOf } from './subscriptions.ts';
import { maybeAssign } from './target.ts';

export interface Step {
  readonly memberId: string;
  /** The member's updated metadata. */
  readonly profile: MemberProfile;
  /** The partitions that the member reports as owned, or null if it did not report them. */
  readonly owned: Partitions | null;
  /** Checks whether the member is authorized for a topic. Undefined if it is authorized for all. */
  readonly mayRead: ((topic: string) => boolean) | undefined;
}

/** Advances the group by one step. Returns the member's previous assignment state. */
export function applyStep(state: ShardState, change: GroupChange, step: Step): MemberProgress {
  const { group } = change;
  const { assignors } = state.consumerConfigOf(group.groupId);
  const assignor = group.preferredAssignor(assignors);
  const hasNewSubscription = applyProfile(change, step);
  const hasNewMatches = updatePatternMatches(state, change, step.mayRead);
  const hasNewAssignor = group.preferredAssignor(assignors) !== assignor;
  maybeRaiseEpoch(state, change, { isForced: hasNewSubscription || hasNewMatches || hasNewAssignor });
  if (group.hasOldTopics && group.seenTopicsVersion === state.topics.version) change.apply({ kind: 'old-topics', value: null });
  maybeAssign(state, change);
  return reconcile(state, change, { ...step, hasNewSubscription });
}

/** Updates the member's metadata. Returns whether its subscription changed. */
function applyProfile(change: GroupChange, { memberId, profile }: Step): boolean {
  const before = change.group.members.get(memberId)?.profile ?? blankProfile;
  const hasNewSubscription = !isSameSubscription(before, profile);
  if (before === blankProfile || hasNewSubscription || !isSameProfile(before, profile)) {
    change.apply({ kind: 'member', memberId, value: profile });
  }
  return hasNewSubscription;
}

/** Whether the subscribed topics have changed since the last epoch bump. */
export function haveTopicsChanged(state: ShardState, group: ConsumerGroup): boolean {
  const { version } = state.topics;
  if (group.seenTopicsVersion === version) return false;
  if (metadataHashOf(group, state) !== group.metadataHash) return true;
  group.seenTopicsVersion = version;
  return false;
}

/** The parts of a consumer or share group change that an epoch bump needs. */
interface EpochChange {
  readonly group: {
    readonly epoch: number;
    readonly metadataHash: number;
    readonly subscribedTopics: ReadonlySet<string>;
    seenTopicsVersion: number;
  };
  apply(record: { readonly kind: 'group'; readonly value: GroupEpoch }): void;
}

/** Bumps the group epoch if forced to, or if the metadata of the subscribed topics has changed. */
export function maybeRaiseEpoch(state: ShardState, change: EpochChange, { isForced }: { readonly isForced: boolean }): void {
  const { group } = change;
  const { version } = state.topics;
  if (!isForced && group.seenTopicsVersion === version) return;
  const metadataHash = metadataHashOf(group, state);
  group.seenTopicsVersion = version;
  if (isForced || metadataHash !== group.metadataHash) {
    change.apply({ kind: 'group', value: { epoch: group.epoch + 1, metadataHash } });
  }
}

function reconcile(
  state: ShardState,
  change: GroupChange,
  { memberId, owned, hasNewSubscription }: Step & { readonly hasNewSubscription: boolean },
): MemberProgress {
  const { group } = change;
  const { profile, target, progress } = group.members.get(memberId) as ConsumerMember;
  const next = nextProgress(progress, {
    epoch: group.targetEpoch,
    target,
    isSubscribed: (topicId) => {
      const name = state.topics.topicNameOf(topicId);
      return name !== null && isSubscribedTo(group, profile, name);
    },
    hasNewSubscription,
    isHeldByOther: (topicId, partition) => {
      const owner = group.ownership.ownerOf(topicId, partition);
      return owner !== null && owner !== memberId;
    },
    owned,
  });
  if (next !== progress) change.apply({ kind: 'progress', memberId, value: next });
  return progress;
}
