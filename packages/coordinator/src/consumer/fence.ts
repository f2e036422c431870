/**
 * Removes members that have left, timed out, or failed to revoke their partitions in time.
 */
import { downgrade, isDowngrade } from '../migration/downgrade.ts';
import { GroupChange } from '../modern/change.ts';
import type { Departure } from '../modern/group.ts';
import { applyRemoval, submitRemoval } from '../modern/sessions.ts';
import type { ShardState } from '../shard-state.ts';
import type { ConsumerGroup, ConsumerSchema } from './group.ts';

/** Removes members, releases their partitions and bumps the group epoch. */
export function removeMembers(state: ShardState, group: ConsumerGroup, { members, onDone }: Departure<ConsumerSchema>): void {
  if (isDowngrade(state, group, members)) {
    downgrade(state, group, { members, onDone });
    return;
  }
  const change = new GroupChange(group);
  for (const { memberId } of members) applyRemoval(change, memberId);
  for (const pattern of group.extension.patterns.keys()) {
    if (group.extension.patternCount(pattern) === 0) change.apply({ kind: 'pattern', pattern, value: null });
  }
  submitRemoval(state, change, onDone);
}
