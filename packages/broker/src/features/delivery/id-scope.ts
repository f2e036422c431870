/** How the ids of jobs and scheduled records are partitioned, which depends on the feature level and on a queue's order. */
import { configResourceTypes, jackdawLevel, queueOfTopic, type MetadataImage } from '@jackdaw/metadata';
import { queueNames, type JobIdScope } from '@jackdaw/protocol';

/**
 * Whether the id of a job or a scheduled record selects its partition, and removing a job frees its id. A broker of 0.8.0 would
 * partition by key, and keep the id.
 */
export function supportsIdPartitioning(image: MetadataImage): boolean {
  return jackdawLevel(image) >= 8;
}

export function jobIdScopeIn(image: MetadataImage, topic: string): JobIdScope {
  const queue = queueOfTopic(image, topic);
  if (queue === null || (topic !== queue && topic !== queueNames(queue).scheduleTopic)) return 'none';
  if (!supportsIdPartitioning(image)) return 'partition';
  const order = image.overridesOf(configResourceTypes.group, queueNames(queue).groupId).get('share.delivery.order');
  return order?.trim().toLowerCase() === 'key' ? 'key' : 'queue';
}
