/** Reads topics with their configs, in one request for each thousand topics, and compares a topic with what is requested. */
import { describeConfigs, listTopics, type Cluster, type DescribeConfigsOptions, type DescribedConfigs } from '@jackdaw/client';
import type { KafkaError, TopicMetadata } from '@jackdaw/client';
import { ErrorCode, growsWithClusterKey } from '@jackdaw/protocol';
import { protectedKey } from '@jackdaw/metadata';
import { exactValue } from '../input/config-values.ts';
import { addingReplicasOf, replicationFactor } from '../moves/adding-replicas.ts';
import { whileMoving } from '../moves/moving-topics.ts';
import { isSameConfig } from './topic-format.ts';

export interface ClusterTopic {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  /** The configs that are set on the topic itself. Empty if `error` is set. */
  readonly overrides: ReadonlyMap<string, string>;
  /** The values that apply, including inherited ones. */
  readonly effective: ReadonlyMap<string, string>;
  /** Why the configs are unknown. */
  readonly error: KafkaError | undefined;
}

export type ClusterTopics = ReadonlyMap<string, ClusterTopic>;

export const topicsPerRequest = 1_000;
/**
 * DescribeConfigs caps the values of these configs at the broker's `jackdaw.max.batch.bytes`. The value that was set on the
 * topic appears only among the config's synonyms.
 */
const cappedKeys = ['max.message.bytes', 'max.decompressed.message.bytes'];

/** Returns the selected topics that the user may describe, sorted by name. */
export async function readTopics(cluster: Cluster, isSelected: (name: string) => boolean): Promise<ClusterTopics> {
  const { topics, ongoing } = await whileMoving(cluster, async () =>
    (await listTopics(cluster, { atController: true })).filter(({ name }) => isSelected(name)),
  );
  const adding = addingReplicasOf(ongoing);
  const described = await describeAll(cluster, topics);
  const hasCappedKey = ({ entries }: DescribedConfigs): boolean =>
    entries.some(({ name, source }) => source === 'topic' && cappedKeys.includes(name));
  const capped = await describeAll(cluster, [...described.values()].filter(hasCappedKey), {
    keys: cappedKeys,
    withSynonyms: true,
  });
  const found = new Map<string, ClusterTopic>();
  for (const topic of topics) {
    const { entries = [], error } = described.get(topic.name) ?? {};
    if (error?.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) continue;
    const synonyms = capped.get(topic.name)?.entries.flatMap((entry) => entry.synonyms) ?? [];
    const valuesOf = (all: readonly Pick<(typeof entries)[number], 'name' | 'value'>[]) =>
      new Map(all.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])));
    found.set(topic.name, {
      name: topic.name,
      topicId: topic.topicId,
      partitions: topic.partitions.length,
      replicationFactor: replicationFactor(topic, adding),
      overrides: valuesOf([...entries, ...synonyms].filter(({ source }) => source === 'topic')),
      effective: valuesOf(entries),
      error,
    });
  }
  return found;
}

/** Returns the topics whose replication factor was left unset. Apache Kafka does not record that. */
export async function findGrowingTopics(cluster: Cluster, topics: readonly ClusterTopic[]): Promise<Set<string>> {
  const described = await describeAll(cluster, topics, { keys: [growsWithClusterKey] });
  return new Set(described.values().flatMap(({ name, entries }) => (entries[0]?.value === 'true' ? [name] : [])));
}

async function describeAll(
  cluster: Cluster,
  topics: readonly Pick<TopicMetadata, 'name'>[],
  options: DescribeConfigsOptions = {},
): Promise<Map<string, DescribedConfigs>> {
  const described = new Map<string, DescribedConfigs>();
  for (let start = 0; start < topics.length; start += topicsPerRequest) {
    const resources = topics.slice(start, start + topicsPerRequest).map(({ name }) => ({ type: 'topic' as const, name }));
    for (const one of await describeConfigs(cluster, resources, { ...options, mayBeDeleted: true })) described.set(one.name, one);
  }
  return described;
}

export function isProtected({ effective }: ClusterTopic): boolean {
  return effective.get(protectedKey) === 'true';
}

export interface RequestedTopic {
  readonly partitions?: number | undefined;
  readonly replicationFactor?: number | undefined;
  readonly configs: ReadonlyMap<string, string>;
}

export interface TopicDifference {
  /** `partitions`, `replication-factor`, or the name of a config. */
  readonly key: string;
  /** Null if the config is unset. Durations and sizes have units. */
  readonly actual: string | null;
  readonly requested: string;
}

/** Compares only what is requested. An inherited value counts as equal if it is the requested one. */
export function differencesOf(topic: ClusterTopic, requested: RequestedTopic): TopicDifference[] {
  const layout = [
    ['partitions', topic.partitions, requested.partitions],
    ['replication-factor', topic.replicationFactor, requested.replicationFactor],
  ] as const;
  const differences: TopicDifference[] = layout
    .filter(([, actual, value]) => value !== undefined && value !== actual)
    .map(([key, actual, value]) => ({ key, actual: String(actual), requested: String(value) }));
  for (const [key, value] of topic.error === undefined ? requested.configs : []) {
    const actual = topic.overrides.get(key) ?? topic.effective.get(key);
    if (actual !== undefined && isSameConfig(key, actual, value)) continue;
    differences.push({ key, actual: actual === undefined ? null : exactValue(key, actual), requested: exactValue(key, value) });
  }
  return differences;
}
