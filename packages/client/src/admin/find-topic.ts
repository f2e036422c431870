/**
 * Looks up a topic that may not exist. Other client functions treat an unknown topic as retriable, and wait for it to appear.
 */
import { ErrorCode } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import type { TopicMetadata } from '../metadata.ts';

/** Returns fresh metadata, or null if the topic does not exist. Throws if the user may not describe it. */
export function findTopic(cluster: Cluster, name: string): Promise<TopicMetadata | null> {
  const find = (): Promise<TopicMetadata | null> =>
    cluster.topic(name, { isFresh: true }).catch((error: unknown) => {
      if (error instanceof KafkaError && error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return null;
      throw error;
    });
  return cluster.retrying(find, { what: `find topic ${name}` });
}
