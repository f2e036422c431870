/**
 * The names of Kafka's internal topics.
 */

export const internalTopics = {
  consumerOffsets: '__consumer_offsets',
  transactionState: '__transaction_state',
  shareGroupState: '__share_group_state',
  clusterMetadata: '__cluster_metadata',
} as const;

/** A user's topic may have this name too, so `isInternalTopic` does not include it. */
export const auditTopic = '__jackdaw_audit';

/** Receives the dead letters of share groups that have not named a topic. `isInternalTopic` does not include it either. */
export const defaultDeadLetterTopic = '__jackdaw_dead_letters';

/** The schema registry's topic. As with Confluent's registry, it is an ordinary topic to Kafka clients. */
export const schemasTopic = '_schemas';

const internalTopicNames: ReadonlySet<string> = new Set([
  internalTopics.consumerOffsets,
  internalTopics.transactionState,
  internalTopics.shareGroupState,
]);

/** Whether the topic is internal. Clients may read internal topics, but not freely write, create or alter them. */
export function isInternalTopic(name: string): boolean {
  return internalTopicNames.has(name);
}
