/**
 * Finds the groups that read given topics, so that a command can warn of its effect on them.
 */
import { describeGroup, describeShareGroup, fetchOffsets, fetchShareOffsets, listGroups } from '@jackdaw/client';
import type { Cluster, ListedGroup, TopicPartition } from '@jackdaw/client';

export interface TopicReaders {
  readonly groupsByTopic: ReadonlyMap<string, readonly string[]>;
  /** False if a broker or a group could not be checked. Groups that the user may not describe are never listed. */
  readonly isComplete: boolean;
}

const maxConcurrentGroups = 16;

/** `select` returns the partitions that make a group count as a reader. */
export async function findReaders(cluster: Cluster, topics: readonly string[], select = partitionsOf): Promise<TopicReaders> {
  const groupsByTopic = new Map(topics.map((topic): [string, string[]] => [topic, []]));
  let isComplete = true;
  const onFailure = (): never[] => {
    isComplete = false;
    return [];
  };
  const groups = topics.length === 0 ? [] : await listGroups(cluster, { onSilent: onFailure }).catch(onFailure);
  for (let start = 0; start < groups.length; start += maxConcurrentGroups) {
    const checks = groups.slice(start, start + maxConcurrentGroups).map(async (group) => {
      const partitions = await select(cluster, group).catch(onFailure);
      for (const topic of new Set(partitions.map((one) => one.topic))) groupsByTopic.get(topic)?.push(group.groupId);
    });
    await Promise.all(checks);
  }
  return { groupsByTopic, isComplete };
}

/** Returns the partitions that the group has offsets for or is assigned. */
async function partitionsOf(cluster: Cluster, { groupId, type }: ListedGroup): Promise<TopicPartition[]> {
  const [offsets, group] = await (type.toLowerCase() === 'share'
    ? Promise.all([fetchShareOffsets(cluster, groupId), describeShareGroup(cluster, groupId)])
    : Promise.all([fetchOffsets(cluster, groupId), describeGroup(cluster, groupId).then((described) => described.group)]));
  return [...offsets, ...(group?.members.flatMap(({ partitions }) => partitions) ?? [])];
}
