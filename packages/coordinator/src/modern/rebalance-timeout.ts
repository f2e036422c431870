/**
 * The rebalance timeout, which removes a member that does not revoke its partitions or tasks, or rejoin, in time.
 */
import { sometimes } from '@jackdaw/base';
import type { ShardState } from '../shard-state.ts';
import type { ModernGroup } from './group.ts';
import type { ModernMember } from './member.ts';
import type { GroupSchema } from './schema.ts';
import { expireMember } from './sessions.ts';

interface RevokingSchema extends GroupSchema {
  readonly profile: GroupSchema['profile'] & { readonly rebalanceTimeoutMs: number };
}

/** Starts or restarts the member's rebalance timeout. */
export function startRebalanceTimeout<S extends RevokingSchema>(
  state: ShardState,
  group: ModernGroup<S>,
  member: ModernMember<S>,
): void {
  member.rebalanceDeadline ??= state.deadlines.create(() => {
    sometimes('groups: consumer kept partitions for too long');
    expireMember(state, group, { member, reason: 'did not rebalance in time' });
  });
  member.rebalanceDeadline.arm(Math.max(0, member.profile.rebalanceTimeoutMs));
}
