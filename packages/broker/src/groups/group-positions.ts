/**
 * Collects the committed offsets and subscribed topics of this broker's groups, for computing lag.
 *
 * A partition without a committed offset is one that the consumer will read from its reset position, or has not reached yet.
 * Lag calculations must not treat it as fully consumed.
 */
import type { GroupShard, GroupView } from '@jackdaw/coordinator';

export interface GroupPositions {
  readonly state: string;
  readonly members: number;
  /** Share groups have no committed offsets here. Their progress is stored by the share coordinators. */
  readonly isShare: boolean;
  readonly topics: ReadonlyMap<string, TopicPositions>;
}

export interface TopicPositions {
  /** Committed offsets by partition. */
  readonly offsets: Map<number, number>;
  /** True if the group consumes the whole topic, so partitions without a committed offset count as unread. */
  readonly isWhole: boolean;
}

interface Found {
  readonly group: GroupView | null;
  readonly topics: Map<string, TopicPositions>;
}

/** Returns the positions by group id. */
export function groupPositions(shards: Iterable<GroupShard>): Map<string, GroupPositions> {
  const found = new Map<string, Found>();
  for (const shard of shards) {
    for (const group of shard.groups()) {
      const hasNoPositions = group.members.size === 0 || isShareGroup(group);
      const subscribed = hasNoPositions ? [] : (group.subscribedTopics ?? []);
      found.set(group.groupId, { group, topics: new Map(Array.from(subscribed, (topic) => [topic, positions(true)])) });
    }
    for (const { groupId, topic, partition, offset } of shard.committedOffsets()) {
      const known = found.get(groupId) ?? { group: null, topics: new Map<string, TopicPositions>() };
      found.set(groupId, known);
      const ofTopic = known.topics.get(topic) ?? positions(wasSubscribed(known.group));
      known.topics.set(topic, ofTopic);
      ofTopic.offsets.set(partition, offset);
    }
  }
  return new Map(
    Array.from(found, ([id, { group, topics }]) => [
      id,
      { state: group?.state ?? 'Empty', members: group?.members.size ?? 0, isShare: isShareGroup(group), topics },
    ]),
  );
}

function isShareGroup(group: GroupView | null): boolean {
  return group?.protocolType === 'share';
}

function positions(isWhole: boolean): TopicPositions {
  return { offsets: new Map(), isWhole };
}

/** Whether this is an empty consumer group. It has no subscription, so the topics with committed offsets are used instead. */
function wasSubscribed(group: GroupView | null): boolean {
  return group !== null && group.members.size === 0 && group.protocolType === 'consumer';
}
