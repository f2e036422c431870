/**
 * Converts between the topic names that classic members use and the topic ids of the new protocol. Deleted topics are dropped.
 */
import type { Partitions } from '../consumer/assignors/input.ts';
import type { TopicResolver } from '../types.ts';

interface Named {
  readonly topic: string;
  readonly partitions: readonly number[];
}

export function byTopicId(topics: TopicResolver, list: readonly Named[]): Partitions {
  const all = new Map<string, Set<number>>();
  for (const { topic, partitions } of list) {
    const topicId = topics.topicIdOf(topic);
    if (topicId === null) continue;
    const ofTopic = all.get(topicId) ?? new Set();
    for (const partition of partitions) ofTopic.add(partition);
    all.set(topicId, ofTopic);
  }
  return all;
}

export function byTopicName(topics: TopicResolver, all: Partitions): { topic: string; partitions: number[] }[] {
  const list: { topic: string; partitions: number[] }[] = [];
  for (const [topicId, partitions] of all) {
    const topic = topics.topicNameOf(topicId);
    if (topic !== null) list.push({ topic, partitions: [...partitions] });
  }
  return list;
}
