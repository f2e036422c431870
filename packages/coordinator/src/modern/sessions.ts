/**
 * Session timeouts in modern groups, and the removal of members that have left or timed out.
 */
import type { ErrorCode } from '@jackdaw/protocol';
import type { ShardState } from '../shard-state.ts';
import { GroupChange, submitChange } from './change.ts';
import type { Departure, ModernGroup } from './group.ts';
import type { ModernMember } from './member.ts';
import { metadataHashOf } from './metadata-hash.ts';
import type { GroupSchema } from './schema.ts';

/** Renews the member's session. */
export function restartSession<S extends GroupSchema>(state: ShardState, group: ModernGroup<S>, member: ModernMember<S>): void {
  const { definition, groupId } = group;
  member.sessionTimeoutMs = definition.sessionTimeoutMsOf?.(member) ?? definition.configOf(state, groupId).sessionTimeoutMs;
  member.sessionDeadline ??= state.deadlines.create(() => {
    definition.onSessionExpired();
    expireMember(state, group, { member, reason: 'session expired' });
  });
  member.sessionDeadline.arm(member.sessionTimeoutMs);
}

/** Starts every member's timers with their full timeouts, for example after loading. */
export function startMemberTimers<S extends GroupSchema>(state: ShardState, group: ModernGroup<S>): void {
  for (const member of group.members.values()) startTimers(state, group, member);
}

function startTimers<S extends GroupSchema>(state: ShardState, group: ModernGroup<S>, member: ModernMember<S>): void {
  restartSession(state, group, member);
  group.definition.resumeTimers?.(state, group, member);
}

/** Removes a member after one of its timers has fired. */
export function expireMember<S extends GroupSchema>(
  state: ShardState,
  group: ModernGroup<S>,
  { member, reason }: { readonly member: ModernMember<S>; readonly reason: string },
): void {
  const { groupId } = group;
  const isMember = (): boolean => !group.isDead && group.members.get(member.memberId) === member;
  if (state.groups.get(groupId) !== group || !isMember()) return;
  group.definition.removeMembers(state, group, {
    members: [member],
    onDone: () => {
      // If the append failed, the member is still in the group, so restart its timers.
      if (isMember()) startTimers(state, group, member);
      else state.onEvent({ kind: 'member-expired', groupId, memberId: member.memberId, reason });
    },
  });
}

/** Removes members and bumps the group epoch. */
export function removeMembers<S extends GroupSchema>(state: ShardState, group: ModernGroup<S>, departure: Departure<S>): void {
  const change = new GroupChange(group);
  for (const { memberId } of departure.members) applyRemoval(change, memberId);
  submitRemoval(state, change, departure.onDone);
}

export function applyRemoval<S extends GroupSchema>(change: GroupChange<S>, memberId: string): void {
  change.apply({ kind: 'progress', memberId, value: null });
  change.apply({ kind: 'target', memberId, value: null });
  change.apply({ kind: 'member', memberId, value: null });
}

/** Completes a change that removes members: bumps the group epoch and writes the change. */
export function submitRemoval<S extends GroupSchema>(
  state: ShardState,
  change: GroupChange<S>,
  onDone: (errorCode: ErrorCode) => void,
): void {
  const { group } = change;
  const metadataHash = metadataHashOf(group, state);
  change.apply({ kind: 'group', value: { epoch: group.epoch + 1, metadataHash, inputs: group.inputs } });
  if (group.members.size === 0) {
    // An empty group has nothing to assign, so mark its target assignment as current. Clear the assignment time too, so that the
    // next member need not wait for the assignment interval.
    change.apply({ kind: 'target-epoch', value: { epoch: group.epoch, timestampMs: 0 } });
    group.assignedAtMs = null;
  }
  submitChange(state, change, { onDone });
}
