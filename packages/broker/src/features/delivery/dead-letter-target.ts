/**
 * Resolves and validates the dead-letter topic partition of a share group (KIP-1191).
 *
 * The group's owner chooses the topic, and ACLs are checked only then, not at each write. The topic's name must therefore have
 * the cluster's allowed prefix, and its config must enable dead-letter records. The rules are those of Kafka's
 * `ShareGroupDLQStateManager`.
 */
import type { NodeId } from '@jackdaw/base';
import {
  configResourceTypes,
  deadLetterEnableKey,
  invalidTopicName,
  scheduledTopicOf,
  type ConfigView,
  type MetadataImage,
} from '@jackdaw/metadata';

export interface DeadLetterPartition {
  readonly topicId: string;
  readonly partition: number;
  /** −1 if the partition has no leader. */
  readonly leader: NodeId;
}

export type DeadLetterTarget =
  | ({ readonly kind: 'found' } & DeadLetterPartition)
  | { readonly kind: 'mustBeCreated' }
  | { readonly kind: 'unusable'; readonly reason: string };

const autoCreateKey = 'errors.deadletterqueue.auto.create.topics.enable';
const topicPrefix = 'errors.deadletterqueue.topic.name.prefix';

export function resolveDeadLetterPartition(
  name: string,
  sourcePartition: number,
  { image, view }: { readonly image: MetadataImage; readonly view: ConfigView },
): DeadLetterTarget {
  const prefix = view.text(topicPrefix) ?? '';
  if (name.startsWith('__')) return unusable('it is an internal topic');
  if (!name.startsWith(prefix)) return unusable(`its name does not begin with ${prefix} (${topicPrefix})`);
  const topic = image.topicByName(name);
  if (topic === null) {
    if (invalidTopicName(name) !== null) return unusable('it is not a legal topic name');
    return view.boolean(autoCreateKey) ? { kind: 'mustBeCreated' } : unusable(`it does not exist, and ${autoCreateKey} is false`);
  }
  if (!isDeadLetterTopic(name, image)) return unusable(`it does not have ${deadLetterEnableKey}=true`);
  const scheduled = scheduledTopicOf(image.overridesOf(configResourceTypes.topic, name));
  if (scheduled !== null) return unusable(`it is a ${scheduled.kind} topic, and a dead-letter topic must be a regular topic`);
  const partition = sourcePartition % topic.partitions.size;
  return { kind: 'found', topicId: topic.id, partition, leader: topic.partitions.get(partition)?.leader ?? -1 };
}

export function isDeadLetterTopic(topic: string, image: MetadataImage): boolean {
  return image.overridesOf(configResourceTypes.topic, topic).get(deadLetterEnableKey)?.toLowerCase() === 'true';
}

function unusable(reason: string): DeadLetterTarget {
  return { kind: 'unusable', reason };
}
