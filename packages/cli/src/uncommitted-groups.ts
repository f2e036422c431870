/** Warns of the running groups that may skip the first records of added partitions, because they have not committed yet. */
import { describeGroup, fetchOffsets, type Cluster, type ListedGroup, type TopicPartition } from '@jackdaw/client';
import type { Output } from './output/output.ts';
import { findReaders } from './queue/topic-readers.ts';

const maxNamedGroups = 20;

/** Call this before adding partitions, because a classic group reports no assignment while it rebalances. It never fails. */
export async function warnOfUncommittedGroups(out: Output, cluster: Cluster, topics: readonly string[]): Promise<void> {
  const { groupsByTopic, isComplete } = await findReaders(cluster, topics, uncommittedPartitionsOf);
  const risk = 'with auto.offset.reset=latest, they skip the records that reach an added partition before they do';
  for (const [topic, groups] of groupsByTopic) {
    if (groups.length === 0) continue;
    const names = groups.toSorted().map((groupId) => JSON.stringify(groupId));
    const listed = names.slice(0, maxNamedGroups).join(', ') + (names.length > maxNamedGroups ? ', …' : '');
    out.warn(`${groups.length} running group(s) have committed no offsets for topic "${topic}": ${listed}; ${risk}`);
  }
  if (!isComplete) out.warn(`some groups could not be checked, and may have committed no offsets; ${risk}`);
}

/** Returns the group's assigned partitions in the topics for which it has no committed offset. */
async function uncommittedPartitionsOf(cluster: Cluster, { groupId, type, state }: ListedGroup): Promise<TopicPartition[]> {
  if (type.toLowerCase() === 'share' || state === 'Empty') return [];
  const [offsets, { group }] = await Promise.all([fetchOffsets(cluster, groupId), describeGroup(cluster, groupId)]);
  const committed = new Set(offsets.map(({ topic }) => topic));
  return (group?.members ?? []).flatMap(({ partitions }) => partitions).filter(({ topic }) => !committed.has(topic));
}
