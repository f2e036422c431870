/** Finds the job queues in the metadata, and the marks that their topics lack. */

import {
  deadLetterTopicKey,
  dedupWindowKey,
  promotedFromKey,
  queueKindOf,
  queueNames,
  queueRoleKey,
  redriveLogOf,
  schemasTopic,
} from '@jackdaw/protocol';
import type { QueueKind } from '@jackdaw/protocol';
import { maxConfigValueLength } from './config/parse-value.ts';
import { isTrue } from './config/validate-tier.ts';
import { shareVersionFeature } from './features.ts';
import type { MetadataImage } from './image.ts';
import type { MirrorTopic } from './mirrors/mirror-image.ts';
import { configResourceTypes, type ConfigRecord, type MetadataRecord } from './records.ts';

const { topic: topicType, group: groupType } = configResourceTypes;

export function queueKindIn(image: MetadataImage, topic: string): QueueKind {
  const overrides = image.overridesOf(topicType, topic);
  const { groupId, scheduleTopic } = queueNames(topic);
  const hasDeadLetters = (image.features.get(shareVersionFeature) ?? 0) > 1;
  return queueKindOf(topic, {
    role: overrides.get(queueRoleKey),
    deadLetterTopic: hasDeadLetters ? image.overridesOf(groupType, groupId).get(deadLetterTopicKey) : null,
    hasQueueSettings: overrides.has(dedupWindowKey) || image.topicIdsByName.has(scheduleTopic),
  });
}

/** Returns the name of the queue to which the topic belongs, or null. */
export function queueOfTopic(image: MetadataImage, topic: string): string | null {
  const queue = queueNameIn(topic);
  const { scheduleTopic, deadLetterTopic } = queueNames(queue);
  const isPart = [queue, scheduleTopic, deadLetterTopic, redriveLogOf(deadLetterTopic)].includes(topic);
  return isPart && image.topicIdsByName.has(queue) && queueKindIn(image, queue) === 'queue' ? queue : null;
}

function queueNameIn(topic: string): string {
  return topic.replace(/^dlq\.|\.(schedule|redrive)$/g, '');
}

/** Whether the topic's own configs include the mark of a job topic, or an id window, even one of 0. */
export function hasQueueConfigs(image: MetadataImage, topic: string): boolean {
  const overrides = image.overridesOf(topicType, topic);
  return overrides.has(dedupWindowKey) || queueKindOf(topic, { role: overrides.get(queueRoleKey) }) === 'queue';
}

/**
 * Returns the records that mark the unmarked topics of queues. It checks only the queues that `changes` may have affected, which
 * the image must already include, or all queues if that is null.
 */
export function missingQueueMarks(image: MetadataImage, changes: readonly MetadataRecord[] | null): ConfigRecord[] {
  const checksAll = changes === null || changes.some(({ type }) => type === 'featureLevel');
  const queues = new Set(checksAll ? image.topicIdsByName.keys() : changes.flatMap((record) => queuesAffectedBy(image, record)));
  return [...queues].flatMap((queue) => {
    if (!image.topicIdsByName.has(queue) || queueKindIn(image, queue) !== 'queue') return [];
    const { scheduleTopic, deadLetterTopic } = queueNames(queue);
    const topics = {
      jobs: queue,
      schedule: scheduleTopic,
      'dead-letters': deadLetterTopic,
      'redrive-log': redriveLogOf(deadLetterTopic),
    };
    return Object.entries(topics)
      .filter(([, topic]) => needsMark(image, topic))
      .map(([value, resourceName]) => ({ type: 'config', resourceType: topicType, resourceName, name: queueRoleKey, value }));
  });
}

/** Returns the record that adds a promoted topic's source to `jackdaw.promoted.from`, if the topic needs that config. */
export function promotedFromRecords(
  image: MetadataImage,
  { name, sourceTopicId, copiedEndOffsets }: MirrorTopic,
): ConfigRecord[] {
  const overrides = image.overridesOf(topicType, name);
  const hasDeadLetters =
    isTrue(overrides.get('errors.deadletterqueue.group.enable')) || image.topicIdsByName.has(redriveLogOf(name));
  const hasOffsets = hasDeadLetters || name === schemasTopic;
  if (!hasOffsets && queueKindIn(image, name) === 'none') return [];
  const item = [sourceTopicId, ...(hasOffsets ? copiedEndOffsets : [])].join(':');
  const value = overrides.has(promotedFromKey) ? `${overrides.get(promotedFromKey)},${item}` : item;
  if (value.length > maxConfigValueLength) return [];
  return [{ type: 'config', resourceType: topicType, resourceName: name, name: promotedFromKey, value }];
}

/** A mirrored topic has its source's configs until it is promoted. */
function needsMark(image: MetadataImage, topic: string): boolean {
  if (!image.topicIdsByName.has(topic) || image.mirrors.copyOf(topic) !== null) return false;
  return !image.overridesOf(topicType, topic).has(queueRoleKey);
}

/** Returns the names of the queues to which the record's topic or group could belong. */
function queuesAffectedBy(image: MetadataImage, record: MetadataRecord): string[] {
  let name: string | undefined;
  if (record.type === 'config') name = record.resourceName;
  else if (record.type === 'topic') name = record.name;
  else if (record.type === 'mirrorTopic') name = image.topicsById.get(record.topicId)?.name;
  return name === undefined ? [] : [name, queueNameIn(name)];
}
