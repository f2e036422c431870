/**
 * Removes members that have left, timed out, or failed to revoke their partitions in time.
 */
import { downgrade, isDowngrade } from '../migration/downgrade.ts';
import type { ShardState } from '../shard-state.ts';
import { GroupChange, submitChange } from './change.ts';
import type { ConsumerGroup } from './group.ts';
import type { ConsumerMember } from './member.ts';
import { metadataHashOf } from './subscriptions.ts';

export interface Departure {
  readonly members: readonly ConsumerMember[];
  /** Called with 0 or the error code to return to the client. */
  readonly onDone: (errorCode: number) => void;
}

/** Removes members, releases their partitions and bumps the group epoch. */
export function removeMembers(state: ShardState, group: ConsumerGroup, { members, onDone }: Departure): void {
  if (isDowngrade(state, group, members)) {
    downgrade(state, group, { members, onDone });
    return;
  }
  const change = new GroupChange(group);
  for (const { memberId } of members) applyRemoval(change, memberId);
  for (const pattern of group.patterns.keys()) {
    if (group.patternCount(pattern) === 0) change.apply({ kind: 'pattern', pattern, value: null });
  }
  const metadataHash = metadataHashOf(group, state);
  change.apply({ kind: 'group', value: { epoch: group.epoch + 1, metadataHash } });
  if (group.members.size === 0) {
    // An empty group has nothing to assign, and its next member need not wait for the assignment interval.
    change.apply({ kind: 'target-epoch', value: { epoch: group.epoch, timestampMs: 0 } });
    group.assignedAtMs = null;
  }
  submitChange(state, change, {
    onAccepted: () => {
      for (const member of members) cancelTimers(member);
    },
    onDone,
  });
}

export function applyRemoval(change: GroupChange, memberId: string): void {
  change.apply({ kind: 'progress', memberId, value: null });
  change.apply({ kind: 'target', memberId, value: null });
  change.apply({ kind: 'member', memberId, value: null });
}

export function cancelTimers({ sessionDeadline, rebalanceDeadline }: ConsumerMember): void {
  sessionDeadline?.cancel();
  rebalanceDeadline?.cancel();
}
