/**
 * Decides which partitions count toward a consumer group's lag, for the CLI, the console and the metrics. docs/reference/lag.md
 * states the rule.
 *
 * A partition without a committed offset is one that the consumer will read from its reset position, or has not reached yet.
 * Lag calculations must not treat it as fully consumed.
 *
 * Groups may fill the coordinator's memory, so they are read one at a time. A caller may yield to the event loop while it
 * iterates, and then sees later changes.
 */
import type { GroupShard, GroupView, VisibleOffsets } from '@jackdaw/coordinator';
import type { MetadataImage } from '@jackdaw/metadata';

export interface GroupPositions {
  readonly id: string;
  readonly shard: GroupShard;
  readonly state: string;
  readonly members: number;
  /** Share groups have no committed offsets here. Their progress is stored by the share coordinators. */
  readonly isShare: boolean;
  /** False if the group may also read topics that `topics` does not yield, because its subscription is unknown. */
  readonly hasKnownTopics: boolean;
  /** Yields the topics with committed offsets first, and then the other subscribed topics that exist. */
  topics(): Generator<TopicPositions>;
}

export interface TopicPositions {
  readonly topic: string;
  /** The group's offsets by partition. `committed` is null while the partition's first commit is being written. */
  readonly offsets: VisibleOffsets;
  /** True if the group consumes the whole topic, so partitions without a committed offset count as unread. */
  readonly isWhole: boolean;
}

type Topics = Pick<MetadataImage, 'topicsById' | 'topicByName'>;

const noOffsets: TopicPositions['offsets'] = new Map();
const noTopics: ReadonlySet<string> = new Set();

/** Yields the groups with members first, so that abandoned groups do not crowd them out of a report of limited size. */
export function* groupPositions(shards: Iterable<GroupShard>, image: Topics): Generator<GroupPositions> {
  const all = [...shards];
  const yielded = new Set<string>();
  for (const shard of all) {
    for (const group of shard.groupsWithMembers()) {
      yielded.add(group.groupId);
      yield positionsOf(shard, group.groupId, group, image);
    }
  }
  for (const shard of all) {
    for (const group of shard.groups()) if (!yielded.has(group.groupId)) yield positionsOf(shard, group.groupId, group, image);
    for (const id of shard.groupIdsWithOffsets()) if (shard.group(id) === null) yield positionsOf(shard, id, null, image);
  }
}

/**
 * Like `groupPositions`, but leaves out the dormant groups and the offsets that other groups have stopped using. Those are kept
 * only in case their consumers return, so they must not raise alerts or take time to measure.
 */
export function* recentGroupPositions(shards: Iterable<GroupShard>, image: Topics): Generator<GroupPositions> {
  const all = [...shards];
  const yielded = new Set<string>();
  const recentPositionsOf = (shard: GroupShard, group: GroupView): GroupPositions => ({
    ...positionsOf(shard, group.groupId, group, image),
    topics: () => topicsOf(shard.recentOffsetsByTopic(group.groupId), group, image),
  });
  for (const shard of all) {
    for (const group of shard.groupsWithMembers()) {
      yielded.add(group.groupId);
      yield recentPositionsOf(shard, group);
    }
  }
  for (const shard of all) {
    for (const group of shard.recentGroups()) if (!yielded.has(group.groupId)) yield recentPositionsOf(shard, group);
  }
}

/** A group that does not exist is empty and has no topics. */
export function positionsOfGroup(shard: GroupShard, id: string, image: Topics): GroupPositions {
  return positionsOf(shard, id, shard.group(id), image);
}

function positionsOf(shard: GroupShard, id: string, group: GroupView | null, image: Topics): GroupPositions {
  return {
    id,
    shard,
    state: group?.state ?? 'Empty',
    members: group?.members.size ?? 0,
    isShare: isShareGroup(group),
    hasKnownTopics: isShareGroup(group) || subscriptionOf(group) !== null,
    topics: () => topicsOf(shard.offsetsByTopic(id), group, image),
  };
}

function* topicsOf(
  committed: ReadonlyMap<string, TopicPositions['offsets']>,
  group: GroupView | null,
  image: Topics,
): Generator<TopicPositions> {
  const subscribed = subscriptionOf(group) ?? noTopics;
  for (const [topic, offsets] of committed) yield { topic, offsets, isWhole: subscribed.has(topic) || wasSubscribed(group) };
  for (const topic of existingTopics(subscribed, image)) {
    if (!committed.has(topic)) yield { topic, offsets: noOffsets, isWhole: true };
  }
}

/** A subscription may name any number of topics that do not exist, so this iterates over the smaller collection. */
function* existingTopics(names: ReadonlySet<string>, image: Topics): Generator<string> {
  if (names.size <= image.topicsById.size) {
    for (const name of names) if (image.topicByName(name) !== null) yield name;
  } else {
    for (const { name } of image.topicsById.values()) if (names.has(name)) yield name;
  }
}

function isShareGroup(group: GroupView | null): boolean {
  return group?.protocolType === 'share';
}

/** Returns the members' subscription, or the last one if the group has none now. Null means unknown. */
function subscriptionOf(group: GroupView | null): ReadonlySet<string> | null {
  if (group === null || isShareGroup(group)) return null;
  return wasSubscribed(group) ? group.lastSubscribedTopics : group.subscribedTopics;
}

/** Whether this consumer or streams group is empty, or its first members are still joining. */
function wasSubscribed(group: GroupView | null): boolean {
  const hasSubscription = group?.protocolType === 'consumer' || group?.protocolType === 'streams';
  return hasSubscription && (group.members.size === 0 || group.subscribedTopics?.size === 0);
}
