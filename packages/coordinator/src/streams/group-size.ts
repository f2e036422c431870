/**
 * Estimates the memory of a streams group, and limits and reserves the part that depends on its topics' partition counts.
 */
import { GroupLimitError } from '../modern/change.ts';
import { assignedTopicBytes, partitionBytes, reserve } from '../modern/reservation.ts';
import type { ShardState } from '../shard-state.ts';
import type { TryGrow } from '../types.ts';
import { sizeOfDecoded } from './decoded-size.ts';
import type { ReportedOffsets, StreamsGroup } from './group.ts';

/** The estimated memory of an assigned task, which appears in the target assignment, the current assignment and `TaskHolders`. */
const taskBytes = 2 * partitionBytes;
/** The estimated size of an input partition in the endpoint table. */
const endpointPartitionBytes = 100;
const reportedOffsetBytes = 160;

/** Returns the size of everything that only streams groups have. */
export function sizeOfStreamsState(state: ShardState, group: StreamsGroup): number {
  const { topology, description, reportedOffsets } = group.extension;
  let bytes = (topology?.sizeBytes ?? 0) + (description?.sizeBytes ?? 0);
  for (const { profile } of group.members.values()) bytes += sizeOfDecoded(profile);
  for (const reported of reportedOffsets.values()) bytes += sizeOfReportedOffsets(reported);
  if (group.members.size === 0) return bytes;
  // A newly loaded group starts with a reservation for its current assignment. The previous coordinator accepted it, so a
  // rebalance after loading must not be charged as growth.
  return bytes + (group.reservedBytes ??= measureAssignment(state, group, 'loaded').bytes);
}

export function sizeOfReportedOffsets({ offsets, endOffsets }: ReportedOffsets): number {
  return reportedOffsetBytes * (offsets.length + endOffsets.length);
}

/** Reserves memory for the group's next assignment. Throws a `GroupLimitError` if it has too many tasks or memory is short. */
export function reserveTasks(state: ShardState, group: StreamsGroup, tryGrow: TryGrow | undefined): void {
  const { tasks, bytes } = measureAssignment(state, group, 'next');
  if (!state.limits.admits('streamsTasks', tasks)) throw new GroupLimitError(state.limits.explain('streamsTasks', tasks));
  reserve(tryGrow, bytes - (group.reservedBytes ?? measureAssignment(state, group, 'loaded').bytes));
  group.reservedBytes = bytes;
}

/**
 * Returns the task count and memory of the largest possible assignment for the current topics. With `loaded`, the memory is 0 if
 * the task count exceeds the limit, because such a group is never assigned.
 */
function measureAssignment(state: ShardState, group: StreamsGroup, which: 'next' | 'loaded'): { tasks: number; bytes: number } {
  const { topics } = state;
  const { topology } = group.extension;
  const { standbyReplicas } = state.streamsConfigOf(group.groupId);
  const copiesOf = (subtopologyId: string): number =>
    topology?.subtopologies.get(subtopologyId)?.stateChangelogTopics.length === 0 ? 1 : 1 + standbyReplicas;
  let tasks = 0;
  let bytes = 0;
  for (const [subtopologyId, count] of group.extension.configuredFor(topics)?.taskCounts ?? []) {
    const copies = count * copiesOf(subtopologyId);
    tasks += copies;
    bytes += taskBytes * copies + assignedTopicBytes * Math.min(copies, 2 * group.members.size);
  }
  for (const [topic, subtopologyId] of topology?.readers ?? []) {
    bytes += endpointPartitionBytes * topics.partitionCountOf(topics.topicIdOf(topic) ?? '') * copiesOf(subtopologyId);
  }
  return { tasks, bytes: which === 'loaded' && tasks > state.limits.valueOf('streamsTasks') ? 0 : bytes };
}
