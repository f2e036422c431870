/**
 * Where the dead letters of a share group go (KIP-1191), by the rules that keep them out of other topics.
 *
 * The broker writes them, who may write everywhere, and the group's owner has chosen the topic. So its name must begin with the
 * prefix that the cluster allows, and its own configuration must let them in. Rules of Kafka's `ShareGroupDLQStateManager`.
 */
import type { NodeId } from '@jackdaw/base';
import { configResourceTypes, scheduledTopicOf, type ConfigView, type MetadataImage } from '@jackdaw/metadata';

export interface DeadLetterPlace {
  readonly topicId: string;
  readonly partition: number;
  /** −1 while there is none. */
  readonly leader: NodeId;
}

/** Of a topic that takes them. */
export const takesDeadLetters = 'errors.deadletterqueue.group.enable';
const createsTopics = 'errors.deadletterqueue.auto.create.topics.enable';
const topicPrefix = 'errors.deadletterqueue.topic.name.prefix';

/** Null: the topic is to be created. A text says why none may go there. */
export function deadLetterPlace(
  name: string,
  sourcePartition: number,
  { image, view }: { readonly image: MetadataImage; readonly view: ConfigView },
): DeadLetterPlace | string | null {
  const prefix = view.text(topicPrefix) ?? '';
  if (name.startsWith('__')) return 'it is an internal topic';
  if (!name.startsWith(prefix)) return `its name does not begin with ${prefix} (${topicPrefix})`;
  const topic = image.topicByName(name);
  if (topic === null) return view.boolean(createsTopics) ? null : `it does not exist, and ${createsTopics} is false`;
  if (!isForDeadLetters(name, image)) return `its ${takesDeadLetters} is false`;
  const scheduled = scheduledTopicOf(image.overridesOf(configResourceTypes.topic, name));
  if (scheduled !== null) return `it is a ${scheduled.kind} topic, and a dead-letter topic must be an ordinary one`;
  const partition = sourcePartition % topic.partitions.size;
  return { topicId: topic.id, partition, leader: topic.partitions.get(partition)?.leader ?? -1 };
}

export function isForDeadLetters(topic: string, image: MetadataImage): boolean {
  return image.overridesOf(configResourceTypes.topic, topic).get(takesDeadLetters)?.toLowerCase() === 'true';
}
