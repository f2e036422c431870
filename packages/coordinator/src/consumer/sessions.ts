/**
 * Session and rebalance timeouts for consumer group members.
 */
import { sometimes } from '@jackdaw/base';
import type { ShardState } from '../shard-state.ts';
import { removeMembers } from './fence.ts';
import type { ConsumerGroup } from './group.ts';
import type { ConsumerMember } from './member.ts';

/** Renews the member's session. */
export function restartSession(state: ShardState, group: ConsumerGroup, member: ConsumerMember): void {
  member.sessionTimeoutMs = member.profile.classic?.sessionTimeoutMs ?? state.consumerConfigOf(group.groupId).sessionTimeoutMs;
  member.sessionDeadline ??= state.deadlines.create(() => {
    sometimes('groups: session of a consumer ended');
    expel(state, group, { member, reason: 'session expired' });
  });
  member.sessionDeadline.arm(member.sessionTimeoutMs);
}

/** Starts or restarts the member's rebalance timeout. */
export function startRebalanceTimeout(state: ShardState, group: ConsumerGroup, member: ConsumerMember): void {
  member.rebalanceDeadline ??= state.deadlines.create(() => {
    sometimes('groups: consumer kept partitions for too long');
    expel(state, group, { member, reason: 'did not rebalance in time' });
  });
  member.rebalanceDeadline.arm(Math.max(0, member.profile.rebalanceTimeoutMs));
}

/** Starts every member's timers with their full timeouts, for example after loading. */
export function startMemberTimers(state: ShardState, group: ConsumerGroup): void {
  for (const member of group.members.values()) startTimers(state, group, member);
}

function startTimers(state: ShardState, group: ConsumerGroup, member: ConsumerMember): void {
  restartSession(state, group, member);
  if (member.progress.state === 'unrevoked' && !member.isClassic) startRebalanceTimeout(state, group, member);
}

interface Expulsion {
  readonly member: ConsumerMember;
  readonly reason: string;
}

function expel(state: ShardState, group: ConsumerGroup, { member, reason }: Expulsion): void {
  const { groupId } = group;
  if (state.groups.get(groupId) !== group || group.isDead || group.members.get(member.memberId) !== member) return;
  removeMembers(state, group, {
    members: [member],
    onDone: () => {
      // If the append failed, the member is still in the group, so restart its timers.
      if (!group.isDead && group.members.get(member.memberId) === member) startTimers(state, group, member);
      else state.onEvent({ kind: 'member-expired', groupId, memberId: member.memberId, reason });
    },
  });
}
