/**
 * Decides which partitions count toward a share group's lag: all partitions of the topics in which it has state. The coordinator
 * initializes an added partition only when a member sends a heartbeat, so a group without members has no state for it.
 */
import type { GroupShard, GroupView } from '@jackdaw/coordinator';
import type { MetadataImage } from '@jackdaw/metadata';
import { isError } from '@jackdaw/protocol';
import type { GroupService } from './group-service.ts';

export interface ShareGroupPartition {
  readonly topicId: string;
  readonly topic: string;
  readonly partition: number;
  readonly isInitialized: boolean;
}

type Topics = Pick<MetadataImage, 'topicsById'>;

/**
 * Returns the partitions that count toward a share group's lag, with those of a topic adjacent. Returns null if the shard is not
 * active.
 */
export function shareGroupPartitions(
  groups: Pick<GroupService, 'now'>,
  shard: GroupShard,
  groupId: string,
  image: Topics,
): Iterable<ShareGroupPartition> | null {
  const initialized = shard.sharePartitions(groupId, { ...groups.now(), clientId: '', clientHost: '', apiVersion: 0 });
  return isError(initialized) ? null : partitionsOf(initialized, image);
}

function* partitionsOf(initialized: ReadonlyMap<string, ReadonlySet<number>>, image: Topics): Generator<ShareGroupPartition> {
  for (const [topicId, partitions] of initialized) {
    const topic = image.topicsById.get(topicId);
    if (topic === undefined) continue;
    for (const partition of topic.partitions.keys()) {
      yield { topicId, topic: topic.name, partition, isInitialized: partitions.has(partition) };
    }
  }
}

/** Yields the partitions of this broker's share groups for which no share coordinator has state. */
export function* uninitializedSharePartitions(
  groups: Pick<GroupService, 'now' | 'shards'>,
  image: Topics,
): Generator<ShareGroupPartition & { readonly groupId: string }> {
  for (const shard of groups.shards()) {
    for (const group of shard.groups()) {
      for (const one of uninitializedPartitionsOf(groups, shard, group, image)) yield { ...one, groupId: group.groupId };
    }
  }
}

/** Returns none for a group with members, because their next heartbeat initializes any missing partition. */
export function uninitializedPartitionsOf(
  groups: Pick<GroupService, 'now'>,
  shard: GroupShard,
  { groupId, protocolType, members }: GroupView,
  image: Topics,
): ShareGroupPartition[] {
  if (protocolType !== 'share' || members.size > 0) return [];
  return [...(shareGroupPartitions(groups, shard, groupId, image) ?? [])].filter(({ isInitialized }) => !isInitialized);
}
