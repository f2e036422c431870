/**
 * Reserves memory for state that a group derives from topic metadata, such as its assignment.
 *
 * The size of a request does not show this growth: a small group grows when its topics are created or get more partitions.
 */
import type { ShardState } from '../shard-state.ts';
import { memoryFullError } from '../state-memory.ts';
import type { TryGrow } from '../types.ts';
import { GroupLimitError } from './change.ts';
import { haveTopicsChanged } from './epochs.ts';
import type { ModernGroup } from './group.ts';
import type { GroupSchema } from './schema.ts';

/** The estimated size of a topic in a member's current and target assignments. */
export const assignedTopicBytes = 800;
/** The estimated size of an assigned partition, or of a share partition's stored state. */
export const partitionBytes = 200;
/** The estimated size of a set or map entry with a short key. */
export const entryBytes = 80;

interface AssignedSchema extends GroupSchema {
  readonly target: ReadonlyMap<string, ReadonlySet<number>>;
}

/** Charges `bytes` to the client. Throws a `GroupLimitError` if they are not available. */
export function reserve(tryGrow: TryGrow | undefined, bytes: number): void {
  const message = bytes > 0 ? (tryGrow?.(bytes) ?? null) : null;
  if (message !== null) throw new GroupLimitError(message, memoryFullError);
}

/**
 * Initializes `reservedBytes`, the memory that is already charged for the group's assignment, if the group is empty or has just
 * been loaded. Call it before a request changes the group, so that the client is charged only for the growth that it causes.
 */
export function initReservation<S extends AssignedSchema>(state: ShardState, group: ModernGroup<S>): void {
  if (group.members.size === 0) group.reservedBytes = 0;
  // A newly loaded group starts with a reservation for its current state. The previous coordinator accepted that state, so the
  // next rebalance must not be charged for it as growth.
  group.reservedBytes ??= haveTopicsChanged(state, group) ? sizeOfTargets(group) : maxAssignmentBytes(state, group);
}

/** Reserves memory for the group's next assignment. */
export function reserveAssignment<S extends AssignedSchema>(state: ShardState, group: ModernGroup<S>, tryGrow?: TryGrow): void {
  const bytes = maxAssignmentBytes(state, group);
  reserve(tryGrow, bytes - (group.reservedBytes ?? 0));
  group.reservedBytes = bytes;
}

export function sizeOfAssignment<S extends AssignedSchema>(group: ModernGroup<S>): number {
  return group.members.size === 0 ? 0 : Math.max(group.reservedBytes ?? 0, sizeOfTargets(group));
}

function sizeOfTargets<S extends AssignedSchema>(group: ModernGroup<S>): number {
  let bytes = 0;
  for (const { target } of group.members.values()) {
    for (const { size } of target.values()) bytes += assignedTopicBytes + partitionBytes * size;
  }
  return bytes;
}

/**
 * Returns an upper bound on the memory of the group's assignment, assuming that each topic is spread over as many members as
 * possible. The result never grows when a member leaves.
 */
function maxAssignmentBytes<S extends AssignedSchema>({ topics }: ShardState, group: ModernGroup<S>): number {
  let bytes = 0;
  let existingTopics = 0;
  for (const name of group.subscribedTopics) {
    const topicId = topics.topicIdOf(name);
    if (topicId === null) continue;
    const partitions = topics.partitionCountOf(topicId);
    bytes += assignedTopicBytes * Math.min(partitions, group.members.size) + partitionBytes * partitions;
    existingTopics++;
  }
  const sharedPartitions = group.definition.maxSharedPartitions?.(group, existingTopics) ?? 0;
  return bytes + (assignedTopicBytes + partitionBytes) * sharedPartitions;
}
