/**
 * Builds the requests with which `Copier` reads from the source cluster, and interprets their errors.
 */
import { isRetriable, KafkaError, type Cluster, type TopicMetadata } from '@jackdaw/client';
import { ErrorCode, errorName, zeroUuid } from '@jackdaw/protocol';
import type { PartitionCopy } from './partition-copy.ts';

export type FindCopy = (
  topic: { readonly topic: string; readonly topicId: string },
  partition: number,
) => PartitionCopy | undefined;

export function requestOf(cluster: Cluster, copies: readonly PartitionCopy[], partitionMaxBytes: number) {
  const byTopic = Map.groupBy(copies, ({ partition: { sourceTopic } }) => sourceTopic);
  const topics = Array.from(byTopic, ([topic, ofTopic]) => ({
    topic,
    topicId: cluster.cachedTopic(topic)?.topicId ?? zeroUuid,
    partitions: ofTopic.map((copy) => ({ partition: copy.partition.partition, ...copy.position, partitionMaxBytes })),
  }));
  const names = new Map(topics.map(({ topic, topicId }) => [topicId, topic]));
  const byKey = new Map(copies.map((copy) => [partitionKey(copy.partition.sourceTopic, copy.partition.partition), copy]));
  // Newer Fetch versions identify topics only by ID.
  const copyOf: FindCopy = ({ topic, topicId }, partition) =>
    byKey.get(partitionKey(topic === '' ? (names.get(topicId) ?? '') : topic, partition));
  return { topics, hasIds: topics.every(({ topicId }) => topicId !== zeroUuid), copyOf };
}

export const deletedProblem = 'the topic no longer exists at the source';

/** Describes a permanent metadata error for the topic. Returns null if there is no error or it is retriable. */
export function permanentErrorOf({ errorCode }: TopicMetadata): string | null {
  switch (errorCode) {
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode.UNKNOWN_TOPIC_ID:
      return deletedProblem;
    case ErrorCode.TOPIC_AUTHORIZATION_FAILED:
      return 'the mirror is not authorized to describe the source topic';
    default:
      return errorCode === 0 || isRetriable(new KafkaError(errorCode))
        ? null
        : `the source cluster returned ${errorName(errorCode)}`;
  }
}

export function latestOffsetQuery({ partition: { sourceTopic: topic, partition } }: PartitionCopy) {
  return { topic, partition, at: 'latest' as const };
}

export function partitionKey(topic: string, partition: number): string {
  return `${topic}/${partition}`;
}
