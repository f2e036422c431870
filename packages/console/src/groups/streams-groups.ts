/**
 * Describes a streams group's tasks for the console, with the lag of their input partitions.
 */
import { lagOfTask, partitionKey, type GroupDescription } from '@jackdaw/client';
import type { StreamsDetail } from '../contract.ts';
import type { BasicDetail } from './group-progress.ts';

/** Returns null for a group of another type. */
export function streamsDetailOf({ streams }: GroupDescription, offsets: BasicDetail['offsets']): StreamsDetail | null {
  if (streams === undefined) return null;
  const lags = new Map(offsets.map(({ topic, partition, lag }) => [partitionKey(topic, partition), lag]));
  return {
    notReadyReason: streams.notReadyReason,
    subtopologies: streams.subtopologies,
    tasks: streams.tasks.map((task) => ({
      id: task.id,
      subtopologyId: task.subtopologyId,
      lag: lagOfTask(task, ({ topic, partition }) => lags.get(partitionKey(topic, partition)) ?? null),
      activeMemberId: task.activeMemberId,
      standbyMemberIds: task.standbyMemberIds,
    })),
  };
}
