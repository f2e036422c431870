/**
 * A streams group's topology: its subtopologies and the topics that each reads and writes, as the first member sent them.
 */
import type { StreamsGroupTopologyValue } from '@jackdaw/protocol';
import { sizeOfDecoded } from './decoded-size.ts';

/** A topology as it is sent and stored. */
export type TopologySpec = StreamsGroupTopologyValue;
export type Subtopology = TopologySpec['subtopologies'][number];
export type InternalTopic = Subtopology['stateChangelogTopics'][number];

export interface Topology {
  readonly spec: TopologySpec;
  /** The subtopologies by id, in numeric order. */
  readonly subtopologies: ReadonlyMap<string, Subtopology>;
  /** For each source topic and repartition topic, the id of the subtopology that reads it. */
  readonly readers: ReadonlyMap<string, string>;
  /**
   * The order in which subtopologies pass their partition counts on to the repartition topics that they write. A subtopology is
   * left out if none of its inputs ever gets a partition count.
   */
  readonly resolutionOrder: readonly Subtopology[];
  /** The estimated memory of the topology and of what is derived from it. */
  readonly sizeBytes: number;
}

export function topologyOf(spec: TopologySpec): Topology {
  const sorted = spec.subtopologies.toSorted(({ subtopologyId: a }, { subtopologyId: b }) => compareIds(a, b));
  const readers = new Map<string, string>();
  for (const subtopology of sorted) for (const topic of inputsOf(subtopology)) readers.set(topic, subtopology.subtopologyId);
  return {
    spec,
    subtopologies: new Map(sorted.map((subtopology) => [subtopology.subtopologyId, subtopology])),
    readers,
    resolutionOrder: resolutionOrderOf(sorted, readers),
    sizeBytes: sizeOfTopology(spec),
  };
}

export function sizeOfTopology(spec: TopologySpec): number {
  return 2 * sizeOfDecoded(spec);
}

/** Returns the topics that the subtopology reads. */
export function inputsOf({ sourceTopics, repartitionSourceTopics }: TopicLists): string[] {
  return [...new Set([...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)])];
}

/** The topics of a subtopology, in a heartbeat or in a described group. */
interface TopicLists {
  readonly sourceTopics: readonly string[];
  readonly repartitionSinkTopics: readonly string[];
  readonly repartitionSourceTopics: readonly { readonly name: string }[];
  readonly stateChangelogTopics: readonly { readonly name: string }[];
}

/** Returns every topic that the subtopologies name, once. */
export function topicsOfSubtopologies(subtopologies: readonly TopicLists[]): string[] {
  const topics = subtopologies.flatMap((subtopology) => [
    ...inputsOf(subtopology),
    ...subtopology.repartitionSinkTopics,
    ...subtopology.stateChangelogTopics.map(({ name }) => name),
  ]);
  return [...new Set(topics)];
}

/** Returns the id of a subtopology that only one of the topologies has or in which they differ, or null if there is none. */
export function findDifference(topology: Topology, { subtopologies }: TopologySpec): string | null {
  const unmatched = new Set(topology.subtopologies.keys());
  for (const subtopology of subtopologies) {
    const { subtopologyId } = subtopology;
    const known = topology.subtopologies.get(subtopologyId);
    if (known === undefined || comparableText(known) !== comparableText(subtopology)) return subtopologyId;
    unmatched.delete(subtopologyId);
  }
  const [missing = null] = unmatched;
  return missing;
}

function comparableText(subtopology: Subtopology): string {
  const internalTopics = [subtopology.repartitionSourceTopics, subtopology.stateChangelogTopics].map((topics) =>
    topics.map(({ name, partitions, replicationFactor, topicConfigs }) => {
      return [name, partitions, replicationFactor, topicConfigs.map(({ key, value }) => [key, value])];
    }),
  );
  const groups = subtopology.copartitionGroups.map((group) => [group.sourceTopics, group.repartitionSourceTopics]);
  return JSON.stringify([subtopology.sourceTopics, subtopology.repartitionSinkTopics, internalTopics, groups]);
}

/** Kafka Streams numbers its subtopologies, so shorter ids come first. */
function compareIds(a: string, b: string): number {
  return a.length - b.length || (a < b ? -1 : Number(a > b));
}

/**
 * A subtopology can pass a count on as soon as one of its inputs has a count. It must not wait for all of them, because cycles
 * are legal: in a foreign-key join, each of two subtopologies reads a repartition topic that the other writes.
 */
function resolutionOrderOf(subtopologies: readonly Subtopology[], readers: ReadonlyMap<string, string>): Subtopology[] {
  const reached = new Set<string | undefined>();
  for (const { subtopologyId, sourceTopics, repartitionSourceTopics } of subtopologies) {
    if (sourceTopics.length > 0 || repartitionSourceTopics.some(({ partitions }) => partitions > 0)) reached.add(subtopologyId);
  }
  const order: Subtopology[] = [];
  const pending = new Set(subtopologies);
  for (let resolved = -1; resolved < order.length;) {
    resolved = order.length;
    for (const subtopology of pending) {
      if (!reached.has(subtopology.subtopologyId)) continue;
      pending.delete(subtopology);
      order.push(subtopology);
      for (const topic of subtopology.repartitionSinkTopics) reached.add(readers.get(topic));
    }
  }
  return order;
}
