/** Finds the member of a consumer group that is assigned a partition. */
import { ElementBudget } from '@jackdaw/protocol';
import { ClassicGroup } from './classic/group.ts';
import { assignmentOf, maxEmbeddedElements } from './consumer-protocol.ts';
import { isConsumerGroup } from './consumer/group.ts';
import type { ShardState } from './shard-state.ts';

/** Returns a member id, or null if the partition's owner is unknown. */
export type OwnerLookup = (topic: string, partition: number) => string | null;

/** Knows no owner in a share group, in a streams group, or while a classic group rebalances. */
export function partitionOwnersOf({ groups, topics }: ShardState, groupId: string): OwnerLookup {
  const group = groups.active(groupId);
  if (isConsumerGroup(group)) {
    return (topic, partition) => group.extension.ownership.ownerOf(topics.topicIdOf(topic) ?? '', partition) ?? null;
  }
  const owners = new Map<string, string>();
  if (group instanceof ClassicGroup && group.state === 'Stable' && group.usesConsumerProtocol()) {
    const budget = new ElementBudget(maxEmbeddedElements);
    for (const { memberId, assignment } of group.members.values()) {
      for (const { topic, partitions } of assignmentOf(assignment, budget)?.assignedPartitions ?? []) {
        if (topics.topicIdOf(topic) !== null) for (const partition of partitions) owners.set(`${topic}-${partition}`, memberId);
      }
    }
  }
  return (topic, partition) => owners.get(`${topic}-${partition}`) ?? null;
}
