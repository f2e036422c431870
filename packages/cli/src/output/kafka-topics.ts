/**
 * Formats topics like `kafka-topics --describe`.
 */
import type { PartitionView, TopicView } from '../topic-view.ts';
import { inHashOrder, stringHash } from './java-hash-order.ts';

/** The capacity of a hash map with all of Kafka's topic configs. */
const configMapCapacity = 64;

export function kafkaTopicLine({ topic, configs, replicationFactor }: TopicView): string {
  const overrides = inHashOrder(
    configs.filter(({ isDefault }) => !isDefault),
    ({ name }) => stringHash(name),
    configMapCapacity,
  );
  return [
    `Topic: ${topic.name}`,
    `TopicId: ${topic.topicId}`,
    `PartitionCount: ${topic.partitions.length}`,
    `ReplicationFactor: ${replicationFactor}`,
    `Configs: ${overrides.map(({ name, value }) => `${name}=${value ?? 'null'}`).join(',')}`,
  ].join('\t');
}

export function kafkaPartitionLine(topic: string, view: PartitionView): string {
  const { partition, leaderId, replicas, isr, reassignment, elr, lastKnownElr } = view;
  return [
    `\tTopic: ${topic}`,
    `Partition: ${partition}`,
    `Leader: ${leaderId < 0 ? 'none' : leaderId}`,
    `Replicas: ${replicas.join(',')}`,
    `Isr: ${isr.join(',')}`,
    ...(reassignment === undefined
      ? []
      : [`Adding Replicas: ${reassignment.adding.join(',')}`, `Removing Replicas: ${reassignment.removing.join(',')}`]),
    `Elr: ${elr?.join(',') ?? 'N/A'}`,
    `LastKnownElr: ${lastKnownElr?.join(',') ?? 'N/A'}`,
  ].join('\t');
}
