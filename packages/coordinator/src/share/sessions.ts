/**
 * Session timeouts and member removal for share groups. Partition leaders release a removed member's records independently.
 */
import { sometimes } from '@jackdaw/base';
import { GroupChange, submitChange } from '../consumer/change.ts';
import { metadataHashOf } from '../consumer/subscriptions.ts';
import type { ShardState } from '../shard-state.ts';
import type { ShareGroup } from './group.ts';
import type { ShareChange } from './step.ts';

/** Renews the member's session. */
export function restartShareSession(state: ShardState, group: ShareGroup, memberId: string): void {
  const { sessionTimeoutMs: timeoutMs } = state.shareConfigOf(group.groupId);
  const deadline = group.sessions.get(memberId)?.deadline ?? state.deadlines.create(() => expel(state, group, memberId));
  group.sessions.set(memberId, { deadline, timeoutMs });
  deadline.arm(timeoutMs);
}

/** Gives every member a full session timeout after loading. */
export function startShareSessions(state: ShardState, group: ShareGroup): void {
  for (const memberId of group.members.keys()) restartShareSession(state, group, memberId);
}

function expel(state: ShardState, group: ShareGroup, memberId: string): void {
  const { groupId } = group;
  if (state.groups.get(groupId) !== group || group.isDead || !group.members.has(memberId)) return;
  sometimes('groups: session of a share consumer ended');
  removeShareMember(state, group, {
    memberId,
    onDone: () => {
      // If the append failed, the member is still in the group, so restart its session.
      if (!group.isDead && group.members.has(memberId)) restartShareSession(state, group, memberId);
      else state.onEvent({ kind: 'member-expired', groupId, memberId, reason: 'session expired' });
    },
  });
}

interface ShareDeparture {
  readonly memberId: string;
  /** Called with 0 or the error code to return to the client. */
  readonly onDone: (errorCode: number) => void;
}

/** Removes a member and bumps the group epoch. */
export function removeShareMember(state: ShardState, group: ShareGroup, { memberId, onDone }: ShareDeparture): void {
  const change: ShareChange = new GroupChange(group);
  change.apply({ kind: 'progress', memberId, value: null });
  change.apply({ kind: 'target', memberId, value: null });
  change.apply({ kind: 'member', memberId, value: null });
  change.apply({ kind: 'group', value: { epoch: group.epoch + 1, metadataHash: metadataHashOf(group, state) } });
  if (group.members.size === 0) {
    // An empty group has nothing to assign, and its next member need not wait for the assignment interval.
    change.apply({ kind: 'target-epoch', value: { epoch: group.epoch, timestampMs: 0 } });
    group.assignedAtMs = null;
  }
  submitChange(state, change, { onDone });
}
