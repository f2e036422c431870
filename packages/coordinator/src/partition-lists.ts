/**
 * Converts topic partitions between the maps used in group state and the lists used in messages and records.
 */
import type { Partitions } from './consumer/assignors/input.ts';
import type { TopicResolver } from './types.ts';

export interface ListedTopic {
  readonly topicId: string;
  readonly partitions: readonly number[];
}

/** Maps each topic id to a set of partitions, or to a map keyed by partition. */
export type PartitionKeys = ReadonlyMap<string, { readonly keys: () => Iterable<number> }>;

export function listOfPartitions(partitions: PartitionKeys): { topicId: string; partitions: number[] }[] {
  return Array.from(partitions, ([topicId, ofTopic]) => ({ topicId, partitions: [...ofTopic.keys()] }));
}

export function partitionsOfList(list: readonly ListedTopic[]): Partitions {
  return new Map(list.map(({ topicId, partitions }) => [topicId, new Set(partitions)]));
}

/** Merges sets of partitions and adds topic names. Deleted topics are omitted. */
export function namedPartitions(
  topics: TopicResolver,
  ...all: readonly PartitionKeys[]
): { topicId: string; topicName: string; partitions: number[] }[] {
  const byId = new Map<string, Set<number>>();
  for (const partitions of all) {
    for (const [topicId, ofTopic] of partitions) {
      const known = byId.get(topicId) ?? new Set();
      for (const partition of ofTopic.keys()) known.add(partition);
      byId.set(topicId, known);
    }
  }
  return [...byId].flatMap(([topicId, partitions]) => {
    const topicName = topics.topicNameOf(topicId);
    return topicName === null ? [] : [{ topicId, topicName, partitions: [...partitions] }];
  });
}
