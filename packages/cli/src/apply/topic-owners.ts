/** Recognizes the topics that belong to the brokers or to a feature, which `export` and `--prune` must not treat as ordinary. */
import { topicsNamedBy } from '@jackdaw/client';
import { restoreIncompleteKey, scheduledTopicOf } from '@jackdaw/metadata';
import { hasStreamsSuffix } from '@jackdaw/mirror';
import { isInternalTopic, queueNames, queueRoleKey, redriveLogOf, schemasTopic } from '@jackdaw/protocol';
import type { ClusterTopic, ClusterTopics } from './cluster-topics.ts';
import type { DeclaredTopic } from './topic-format.ts';

/** Returns the job topic, the schedule topic, the dead-letter topic and the redrive log. */
export function topicsOfQueue(queue: string): string[] {
  const { topic, scheduleTopic, deadLetterTopic } = queueNames(queue);
  return [topic, scheduleTopic, deadLetterTopic, redriveLogOf(deadLetterTopic)];
}

/** Returns the name of the queue that would have a topic of this name. */
export function queueNameIn(topic: string): string {
  return topic.replaceAll(/^dlq\.|\.(schedule|redrive)$/g, '');
}

export function isInternal(name: string): boolean {
  return isInternalTopic(name) || name === schemasTopic || /^(__jackdaw_|__remote_log_metadata$|_confluent)/.test(name);
}

/** Returns what is writing the topic's configs at present, as a phrase that follows "it is", or null. */
export function describeTransfer({ overrides }: ClusterTopic): string | null {
  if (overrides.has('mirror.name')) return `a read-only copy of mirror ${overrides.get('mirror.name')}`;
  return overrides.get(restoreIncompleteKey) === 'true' ? 'being restored from a backup' : null;
}

/** Returns, for each topic of a feature, a phrase that follows "it is". In doubt, a topic counts as a feature's. */
export function findFeatureTopics(topics: ClusterTopics, declared: readonly DeclaredTopic[]): Map<string, string> {
  const roles = new Map<string, string>();
  for (const { name, needed } of findDependencies(topics, declared)) roles.set(needed, `needed by topic ${name}`);
  for (const topic of topics.values()) {
    const role = describeRole(topic, topics);
    if (role !== null) roles.set(topic.name, role);
  }
  return roles;
}

/** Returns each topic that another one needs, now or once the files are applied. */
export function findDependencies(topics: ClusterTopics, declared: readonly DeclaredTopic[]): { name: string; needed: string }[] {
  const catalog = new Map(topics.values().map(({ name, overrides }) => [name, overrides]));
  const planned = new Map([...catalog, ...declared.map(({ name, configs }) => [name, configs] as const)]);
  return [catalog, planned].flatMap((one) =>
    [...one.keys()].flatMap((name) => topicsNamedBy(name, one).map((needed) => ({ name, needed }))),
  );
}

function describeRole(topic: ClusterTopic, topics: ClusterTopics): string | null {
  const { name, overrides } = topic;
  if (isInternal(name) || name.startsWith('__')) return 'an internal topic';
  if (overrides.has(queueRoleKey)) return 'a part of a queue';
  const scheduled = scheduledTopicOf(overrides);
  if (scheduled !== null) return `a ${scheduled.kind} topic`;
  if (overrides.get('errors.deadletterqueue.group.enable') === 'true') return 'a dead-letter topic';
  // Apache Kafka does not mark a job topic.
  if (topics.has(queueNames(name).deadLetterTopic)) return 'a topic with dead letters, which may be a queue';
  if (hasStreamsSuffix(name)) return 'named like an internal topic of Kafka Streams';
  return describeTransfer(topic);
}
