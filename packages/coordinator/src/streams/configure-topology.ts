/**
 * Derives the partition counts of a topology's internal topics and its number of tasks from the cluster's topics, by the rules of
 * Kafka's InternalTopicManager.
 *
 * Source topics must exist. A repartition topic takes its count from the subtopology that writes it, unless it names one.
 * Co-partitioned topics must then agree. A subtopology has a task for each partition of its largest input, and its changelog
 * topics have a partition for each task.
 */
import { abridged, maxOf } from '@jackdaw/base';
import { StreamsStatus } from '@jackdaw/protocol';
import type { TopicResolver } from '../types.ts';
import { inputsOf, type InternalTopic, type Subtopology, type Topology } from './topology.ts';

export interface Status {
  readonly statusCode: number;
  readonly statusDetail: string;
}

export interface ConfiguredTopology {
  /** Why no tasks can be assigned, or null if the topology is ready. */
  readonly problem: Status | null;
  /** The number of tasks of each subtopology. It is empty if the counts cannot be derived. */
  readonly taskCounts: ReadonlyMap<string, number>;
  /** The required partition count of each internal topic. */
  readonly partitionCounts: ReadonlyMap<string, number>;
  /** The internal topics to create, with their partition counts. */
  readonly missingTopics: readonly InternalTopic[];
}

const maxListedNames = 3;

/**
 * Derives the topology's partition and task counts from the current topics. It never throws, but the result is meaningful only
 * for a topology that has passed `validateTopology`.
 */
export function configureTopology(topology: Topology, topics: TopicResolver): ConfiguredTopology {
  const subtopologies = [...topology.subtopologies.values()];
  const counts = new PartitionCounts(topics);
  const missingSources = subtopologies.flatMap(({ sourceTopics }) => sourceTopics).filter((name) => !counts.exists(name));
  if (missingSources.length > 0) {
    return unconfigured(StreamsStatus.MISSING_SOURCE_TOPICS, `Source topics ${summarizeNames(missingSources)} are missing.`);
  }

  deriveRepartitionCounts(topology, counts);
  const taskCounts = new Map<string, number>();
  for (const subtopology of subtopologies) {
    const conflict = enforceCopartitioning(subtopology, counts);
    if (conflict !== null) return unconfigured(StreamsStatus.INCORRECTLY_PARTITIONED_TOPICS, conflict);
    const tasks = maxOf(
      inputsOf(subtopology).map((name) => counts.of(name)),
      0,
    );
    taskCounts.set(subtopology.subtopologyId, tasks);
    for (const { name } of subtopology.stateChangelogTopics) counts.required.set(name, tasks);
  }

  const missing = new Map<string, InternalTopic>();
  for (const topic of subtopologies.flatMap((one) => [...one.repartitionSourceTopics, ...one.stateChangelogTopics])) {
    const { name } = topic;
    const partitions = counts.required.get(name) ?? 0;
    if (!counts.exists(name)) missing.set(name, { ...topic, partitions });
    else if (counts.of(name) !== partitions) {
      const detail =
        `Internal topic ${name} has ${counts.of(name)} partitions, but the topology needs ${partitions}. ` +
        'Reset the application, which deletes its internal topics.';
      return unconfigured(StreamsStatus.INCORRECTLY_PARTITIONED_TOPICS, detail);
    }
  }
  const statusDetail = `Internal topics are missing: ${summarizeNames(missing.keys())}`;
  return {
    problem: missing.size === 0 ? null : { statusCode: StreamsStatus.MISSING_INTERNAL_TOPICS, statusDetail },
    taskCounts,
    partitionCounts: counts.required,
    missingTopics: [...missing.values()],
  };
}

/** Lists the first few names, and counts the others. */
export function summarizeNames(names: Iterable<string>): string {
  return abridged([...new Set(names)].sort(), maxListedNames);
}

class PartitionCounts {
  /** The counts that have been derived for internal topics so far. */
  readonly required = new Map<string, number>();
  readonly #topics: TopicResolver;

  constructor(topics: TopicResolver) {
    this.#topics = topics;
  }

  exists(name: string): boolean {
    return this.#topics.topicIdOf(name) !== null;
  }

  /** Returns the actual count of an existing topic, and otherwise the derived count, or 0. */
  of(name: string): number {
    const topicId = this.#topics.topicIdOf(name);
    return topicId === null ? (this.required.get(name) ?? 0) : this.#topics.partitionCountOf(topicId);
  }
}

function deriveRepartitionCounts({ subtopologies, resolutionOrder }: Topology, counts: PartitionCounts): void {
  const { required } = counts;
  for (const { repartitionSourceTopics } of subtopologies.values()) {
    for (const { name, partitions } of repartitionSourceTopics) if (partitions > 0) required.set(name, partitions);
  }
  for (const { sourceTopics, repartitionSourceTopics, repartitionSinkTopics } of resolutionOrder) {
    const partitions = maxOf([
      ...sourceTopics.map((name) => counts.of(name)),
      ...repartitionSourceTopics.map(({ name }) => required.get(name) ?? 0),
    ]);
    for (const name of repartitionSinkTopics) if (!required.has(name)) required.set(name, partitions);
  }
}

/** Gives the repartition topics of each co-partition group the group's count. Returns the first conflict, or null. */
function enforceCopartitioning(subtopology: Subtopology, counts: PartitionCounts): string | null {
  for (const group of subtopology.copartitionGroups) {
    const sources = group.sourceTopics.flatMap((index) => subtopology.sourceTopics[index] ?? []);
    const repartitions = group.repartitionSourceTopics.flatMap((index) => subtopology.repartitionSourceTopics[index] ?? []);
    const fixed = new Map([
      ...sources.map((name) => [name, counts.of(name)] as const),
      ...repartitions.filter(({ partitions }) => partitions > 0).map(({ name, partitions }) => [name, partitions] as const),
    ]);
    const [first] = fixed;
    const other = [...fixed].find(([, partitions]) => partitions !== first?.[1]);
    if (first !== undefined && other !== undefined) {
      return (
        `Topics ${first[0]} and ${other[0]} are joined, so they need the same number of partitions, ` +
        `but they have ${first[1]} and ${other[1]}.`
      );
    }
    const partitions = first?.[1] ?? maxOf(repartitions.map(({ name }) => counts.of(name)));
    for (const { name } of repartitions) counts.required.set(name, partitions);
  }
  return null;
}

function unconfigured(statusCode: number, statusDetail: string): ConfiguredTopology {
  return { problem: { statusCode, statusDetail }, taskCounts: new Map(), partitionCounts: new Map(), missingTopics: [] };
}
