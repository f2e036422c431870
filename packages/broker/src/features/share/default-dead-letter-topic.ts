/**
 * The topic for the dead letters of share groups that have not named one. All groups share it, so that it works for any group id,
 * and so that its size does not depend on the number of groups.
 *
 * It uses only Kafka's topic configs, so a broker of release 0.8.0 takes it for an ordinary topic.
 */
import { deadLetterEnableKey, isDefaultDeadLetterTopic, type MetadataImage } from '@jackdaw/metadata';
import { defaultDeadLetterTopic, type CreateTopicsRequestDraft } from '@jackdaw/protocol';
import type { DeadLetterTarget } from '../delivery/dead-letter-target.ts';

/** These override every cluster default with which the topic could grow without limit, or lose or reject its records. */
export const defaultDeadLetterConfigs = {
  [deadLetterEnableKey]: 'true',
  'cleanup.policy': 'delete',
  'retention.ms': '-1',
  'retention.bytes': String(128 * 1024 * 1024),
  'segment.bytes': String(16 * 1024 * 1024),
  'file.delete.delay.ms': '0',
  'max.message.bytes': '1048588',
  'max.decompressed.message.bytes': '1048588',
  'message.timestamp.type': 'LogAppendTime',
};

export function newDefaultDeadLetterTopic(replicationFactor: number): CreateTopicsRequestDraft['topics'][number] {
  return {
    name: defaultDeadLetterTopic,
    numPartitions: 1,
    replicationFactor,
    assignments: [],
    configs: Object.entries(defaultDeadLetterConfigs).map(([name, value]) => ({ name, value })),
  };
}

export function resolveDefaultDeadLetterPartition(image: MetadataImage): DeadLetterTarget {
  const topic = image.topicByName(defaultDeadLetterTopic);
  if (topic === null) return { kind: 'mustBeCreated' };
  if (!isDefaultDeadLetterTopic(image, topic.name)) {
    const reason = 'a client has created an ordinary topic with that name; copy its records if you need them, and delete it';
    return { kind: 'unusable', reason };
  }
  return { kind: 'found', topicId: topic.id, partition: 0, leader: topic.partitions.get(0)?.leader ?? -1 };
}
