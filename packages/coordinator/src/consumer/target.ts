/**
 * Computes a consumer group's target assignment after its epoch is bumped.
 */
import { applyTargets, isAssignmentDue } from '../modern/epochs.ts';
import type { ShardState } from '../shard-state.ts';
import { assignors } from './assignor.ts';
import type { AssignorMember, AssignorTopic } from './assignors/input.ts';
import type { ConsumerGroup, ConsumerChange } from './group.ts';
import { SubscribedIds } from './subscriptions.ts';

/** Recomputes the target assignment if that is due. */
export function maybeAssign(state: ShardState, change: ConsumerChange): void {
  const { group } = change;
  if (!isAssignmentDue(state, group)) return;
  const assignor = assignors.get(group.extension.preferredAssignor(state.consumerConfigOf(group.groupId).assignors));
  if (assignor === undefined) return;
  applyTargets(state, change, assignor.assign({ members: membersOf(state, group), topics: topicsOf(state, group) }));
}

function membersOf({ topics }: ShardState, group: ConsumerGroup): Map<string, AssignorMember> {
  const ids = new SubscribedIds(group.extension, topics);
  const members = new Map<string, AssignorMember>();
  for (const { memberId, profile, target } of group.members.values()) {
    const { instanceId, rackId } = profile;
    members.set(memberId, { instanceId, rackId, topicIds: ids.of(profile), assignment: target });
  }
  return members;
}

function topicsOf({ topics }: ShardState, group: ConsumerGroup): Map<string, AssignorTopic> {
  const known = new Map<string, AssignorTopic>();
  for (const name of group.subscribedTopics) {
    const topicId = topics.topicIdOf(name);
    if (topicId === null) continue;
    known.set(topicId, {
      partitions: topics.partitionCountOf(topicId),
      racksOf: (partition) => topics.racksOf(topicId, partition),
    });
  }
  return known;
}
