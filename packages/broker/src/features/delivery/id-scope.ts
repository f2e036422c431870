/** How the ids of jobs and scheduled records are partitioned, which depends on the feature level and on a queue's order. */
import { configResourceTypes, queueOfTopic, supportsIdPartitioning, type MetadataImage } from '@jackdaw/metadata';
import { queueNames, type JobIdScope } from '@jackdaw/protocol';

export function jobIdScopeIn(image: MetadataImage, topic: string): JobIdScope {
  const queue = queueOfTopic(image, topic);
  if (queue === null || (topic !== queue && topic !== queueNames(queue).scheduleTopic)) return 'none';
  if (!supportsIdPartitioning(image)) return 'partition';
  const order = image.overridesOf(configResourceTypes.group, queueNames(queue).groupId).get('share.delivery.order');
  return order?.trim().toLowerCase() === 'key' ? 'key' : 'queue';
}
