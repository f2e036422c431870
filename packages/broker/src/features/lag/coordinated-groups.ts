/** Lists the groups that this broker coordinates, with their position in every partition that counts toward their lag. */
import { noOwner, type Slices } from '@jackdaw/base';
import { resumeOffsetOf, type GroupShard, type OwnerLookup } from '@jackdaw/coordinator';
import type { MetadataImage } from '@jackdaw/metadata';
import { positionsOfGroup, recentGroupPositions, type GroupPositions } from '../../core/groups/group-positions.ts';
import { shareGroupPartitions } from '../../core/groups/share-group-partitions.ts';
import { maxTrackedOf, type LagBroker } from './lag-broker.ts';
import type { Position } from './partition-lag.ts';
import { collectSharePositions, sharePositionKey, type StoredPosition } from './share-positions.ts';

export interface CoordinatedGroup {
  readonly id: string;
  readonly isShare: boolean;
  readonly hasMembers: boolean;
  readonly hasKnownTopics: boolean;
  /** The group's position in each partition. The partitions of a topic are adjacent in the list. */
  readonly positions: readonly Position[];
  /** Decodes the members' assignments, so call it only when needed. */
  readonly findOwners: () => OwnerLookup;
}

/** Bounds the group ids in one ReadSharePositions request. */
const maxShareIdsLength = 1_000_000;

/**
 * Lists all groups that are not dormant, or only the one in `only`. A group that does not fit in the `lagPartitions` pool is left
 * out, so its lag is unknown. Groups with members go first, because abandoned ones pile up.
 */
export async function coordinatedGroups(
  broker: LagBroker,
  slices: Slices,
  only?: { readonly shard: GroupShard; readonly groupId: string },
): Promise<CoordinatedGroup[]> {
  const listed =
    only === undefined ? await listGroups(broker, slices) : [positionsOfGroup(only.shard, only.groupId, broker.image())];
  const shareIds = listed.flatMap(({ id, isShare }) => (isShare ? [id] : []));
  const stored = await collectSharePositions(broker, shareIds);
  const groups: CoordinatedGroup[] = [];
  let room = broker.limits.valueOf('lagPartitions');
  let shareIndex = 0;
  let activePartitions = 0;
  for (const group of listed) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const { id, shard, isShare, members, hasKnownTopics } = group;
    const index = isShare ? shareIndex++ : -1;
    const storedAt = (topicId: string, partition: number) => stored.get(sharePositionKey(index, topicId, partition));
    const positions = isShare
      ? sharePositions(broker, shard, id, storedAt, room)
      : committedPositions(group, broker.image(), room);
    if (members > 0) activePartitions += positions?.length ?? 0;
    if (positions === null) continue;
    room -= positions.length;
    groups.push({
      id,
      isShare,
      hasMembers: members > 0,
      hasKnownTopics,
      positions,
      findOwners: () => shard.partitionOwnersOf(id),
    });
  }
  // Report only the partitions of groups with members as the pool's usage, because empty groups give way when room is needed.
  if (only === undefined) broker.limits.ledgerOf('lagPartitions').set(noOwner, activePartitions);
  return groups;
}

async function listGroups(broker: LagBroker, slices: Slices): Promise<GroupPositions[]> {
  const maxGroups = maxTrackedOf(broker);
  const groups: GroupPositions[] = [];
  let idsLength = 0;
  for (const group of recentGroupPositions(broker.groups.shards(), broker.image())) {
    if (groups.length >= maxGroups) break;
    if (slices.isOver) await new Promise<void>(slices.next);
    if (!group.isShare || (idsLength += group.id.length) <= maxShareIdsLength) groups.push(group);
  }
  return groups;
}

/** Returns null if the group has more than `room` partitions. */
function committedPositions(group: GroupPositions, image: MetadataImage, room: number): Position[] | null {
  const positions: Position[] = [];
  for (const { topic: name, offsets, isWhole } of group.topics()) {
    const topic = image.topicByName(name);
    if (topic === null) continue;
    if (positions.length + (isWhole ? topic.partitions.size : offsets.size) > room) return null;
    for (const partition of (isWhole ? topic.partitions : offsets).keys()) {
      const stored = offsets.get(partition)?.committed;
      const { offset: committed = -1, skippedBelow } = stored ?? {};
      if (committed < 0 && !isWhole) continue;
      positions.push({
        topic: topic.name,
        partition,
        offset: Math.max(-1, Math.min(committed, logEnd)),
        finished: 0,
        skippedBelow,
        replayLength: stored ? committed - resumeOffsetOf(stored) : 0,
      });
    }
  }
  return positions;
}

function sharePositions(
  { groups, image, shareOffsetResetOf }: LagBroker,
  shard: GroupShard,
  groupId: string,
  storedAt: (topicId: string, partition: number) => StoredPosition | undefined,
  room: number,
): Position[] | null {
  const partitions = shareGroupPartitions(groups, shard, groupId, image());
  if (partitions === null) return null;
  const initialOffset = initialOffsets.get(shareOffsetResetOf(groupId).toLowerCase()) ?? Number.NaN;
  const positions: Position[] = [];
  for (const { topicId, topic, partition, isInitialized } of partitions) {
    const { startOffset = isInitialized ? Number.NaN : -1, deliveryCompleteCount = 0 } = storedAt(topicId, partition) ?? {};
    // The coordinator will initialize an added partition at its start, whatever the group's reset strategy.
    const offset = startOffset < 0 && isInitialized ? initialOffset : startOffset;
    if (positions.push({ topic, partition, offset, finished: Math.max(0, deliveryCompleteCount) }) > room) return null;
  }
  return positions;
}

/** An offset that is beyond the end of every log. */
const logEnd = Number.MAX_SAFE_INTEGER;

/**
 * A share partition's position before the group's first fetch, by `share.auto.offset.reset`. With `by_duration` it is unknown.
 */
const initialOffsets: ReadonlyMap<string, number> = new Map([
  ['earliest', -1],
  ['latest', logEnd],
]);
