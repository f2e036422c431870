/**
 * An empty group remembers the topics that its last members subscribed to, so that its lag includes topics for which it has no
 * committed offset. Kafka's records have no field for this, so a new coordinator knows it only if compaction has not yet
 * removed the records of those members.
 */

const maxRememberedTopics = 1_000;
/**
 * The maximum length of a Kafka topic name. Subscriptions are not validated, so they may contain longer names, which are not
 * remembered.
 */
const maxTopicNameLength = 249;

/** Returns a copy of the subscription, or null if it is unknown or too large. */
export function rememberSubscription(topics: ReadonlySet<string> | null): Set<string> | null {
  if (topics === null || topics.size === 0 || topics.size > maxRememberedTopics) return null;
  return new Set([...topics].filter(({ length }) => length <= maxTopicNameLength));
}
