/** Lists the consumers that use the classic protocol, in the terms by which a broker can recognize their fetches. */
import { ClassicGroup } from './classic/group.ts';
import { isConsumerGroup } from './consumer/group.ts';
import { isClassic } from './consumer/member.ts';
import type { Group } from './group.ts';
import type { ShardState } from './shard-state.ts';

export interface ClassicConsumers {
  readonly clientIds: string[];
  /** Null if the members' subscriptions are unknown. */
  readonly topics: string[] | null;
}

/** Returns one entry for each group that has such members. */
export function listClassicConsumers({ groups }: ShardState): ClassicConsumers[] {
  return Array.from(groups.activeGroups(), consumersOf).filter(({ clientIds }) => clientIds.length > 0);
}

function consumersOf(group: Group): ClassicConsumers {
  if (group instanceof ClassicGroup) {
    const clientIds = new Set(Array.from(group.members.values(), ({ clientId }) => clientId));
    return { clientIds: [...clientIds], topics: group.subscribedTopics === null ? null : [...group.subscribedTopics] };
  }
  const members = isConsumerGroup(group) ? [...group.members.values()].filter(isClassic) : [];
  return { clientIds: [...new Set(members.map(({ profile }) => profile.clientId))], topics: null };
}
