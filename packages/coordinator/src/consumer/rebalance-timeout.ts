/**
 * The rebalance timeout, which removes a consumer group member that does not revoke its partitions or rejoin in time.
 */
import { sometimes } from '@jackdaw/base';
import { expireMember } from '../modern/sessions.ts';
import type { ShardState } from '../shard-state.ts';
import type { ConsumerGroup, ConsumerMember } from './group.ts';

/** Starts or restarts the member's rebalance timeout. */
export function startRebalanceTimeout(state: ShardState, group: ConsumerGroup, member: ConsumerMember): void {
  member.rebalanceDeadline ??= state.deadlines.create(() => {
    sometimes('groups: consumer kept partitions for too long');
    expireMember(state, group, { member, reason: 'did not rebalance in time' });
  });
  member.rebalanceDeadline.arm(Math.max(0, member.profile.rebalanceTimeoutMs));
}
