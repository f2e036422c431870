/**
 * Resolves and validates the dead-letter topic partition of a share group (KIP-1191).
 *
 * The group's owner chooses the topic, but the broker writes to it without ACL checks. The topic's name must therefore have the
 * cluster's allowed prefix, and its config must enable dead-letter records. The rules are those of Kafka's
 * `ShareGroupDLQStateManager`.
 */
import type { NodeId } from '@jackdaw/base';
import { configResourceTypes, scheduledTopicOf, type ConfigView, type MetadataImage } from '@jackdaw/metadata';

export interface DeadLetterPartition {
  readonly topicId: string;
  readonly partition: number;
  /** −1 if the partition has no leader. */
  readonly leader: NodeId;
}

/** The topic config that allows a topic to receive dead-letter records. */
export const deadLetterEnableKey = 'errors.deadletterqueue.group.enable';
const autoCreateKey = 'errors.deadletterqueue.auto.create.topics.enable';
const topicPrefix = 'errors.deadletterqueue.topic.name.prefix';

/** Returns the target partition, null if the topic must be created first, or the reason why the topic cannot be used. */
export function resolveDeadLetterPartition(
  name: string,
  sourcePartition: number,
  { image, view }: { readonly image: MetadataImage; readonly view: ConfigView },
): DeadLetterPartition | string | null {
  const prefix = view.text(topicPrefix) ?? '';
  if (name.startsWith('__')) return 'it is an internal topic';
  if (!name.startsWith(prefix)) return `its name does not begin with ${prefix} (${topicPrefix})`;
  const topic = image.topicByName(name);
  if (topic === null) return view.boolean(autoCreateKey) ? null : `it does not exist, and ${autoCreateKey} is false`;
  if (!isDeadLetterTopic(name, image)) return `it does not have ${deadLetterEnableKey}=true`;
  const scheduled = scheduledTopicOf(image.overridesOf(configResourceTypes.topic, name));
  if (scheduled !== null) return `it is a ${scheduled.kind} topic, and a dead-letter topic must be a regular topic`;
  const partition = sourcePartition % topic.partitions.size;
  return { topicId: topic.id, partition, leader: topic.partitions.get(partition)?.leader ?? -1 };
}

export function isDeadLetterTopic(topic: string, image: MetadataImage): boolean {
  return image.overridesOf(configResourceTypes.topic, topic).get(deadLetterEnableKey)?.toLowerCase() === 'true';
}
