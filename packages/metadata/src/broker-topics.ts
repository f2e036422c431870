/** Recognizes the topics that only the brokers write. */

import { defaultDeadLetterTopic, isInternalTopic } from '@jackdaw/protocol';
import { isAuditTopic } from './audit-topic.ts';
import { isTrue } from './config/validate-tier.ts';
import type { MetadataImage } from './image.ts';
import { configResourceTypes } from './records.ts';

type Configs = Pick<MetadataImage, 'overridesOf'>;

/** The topic config that allows a topic to receive dead-letter records. */
export const deadLetterEnableKey = 'errors.deadletterqueue.group.enable';

/** Whether clients see the topic as internal. */
export function isBrokerTopic(image: Configs, name: string): boolean {
  return isInternalTopic(name) || isAuditTopic(image, name) || isDefaultDeadLetterTopic(image, name);
}

/** The name is not enough, because earlier releases let users create a topic with that name. */
export function isDefaultDeadLetterTopic(image: Configs, name: string): boolean {
  return name === defaultDeadLetterTopic && isTrue(image.overridesOf(configResourceTypes.topic, name).get(deadLetterEnableKey));
}
