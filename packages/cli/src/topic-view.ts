/**
 * Reads topics with their configs and reassignments, and selects their unhealthy partitions. `jackdaw topic describe` and
 * `kafka-topics --describe` share it.
 */
import {
  describeConfigs,
  describeTopics,
  partitionKey,
  type Cluster,
  type ConfigEntry,
  type OngoingReassignment,
  type Outcome,
  type PartitionMetadata,
  type TopicMetadata,
} from '@jackdaw/client';
import { describedMinIsr, minIsrIn } from './min-isr.ts';
import { addingReplicasOf, missingReplicas, replicationFactor } from './moves/adding-replicas.ts';
import { whileMoving } from './moves/moving-topics.ts';

export interface TopicView {
  readonly topic: TopicMetadata;
  readonly configs: readonly ConfigEntry[];
  /** Why `configs` is empty, if they could not be read. */
  readonly configsError: Outcome['error'];
  readonly partitions: readonly PartitionView[];
  readonly replicationFactor: number;
}

export interface PartitionView extends PartitionMetadata {
  /** The out-of-sync replicas, excluding those that a reassignment is still adding. */
  readonly missing: readonly number[];
  readonly minIsr: number;
  readonly reassignment: OngoingReassignment | undefined;
}

type PartitionFilter = (partition: PartitionView) => boolean;

/** The partition filters, by the name of their option. */
export const partitionFilters = {
  'under-replicated-partitions': ({ missing }) => missing.length > 0,
  'unavailable-partitions': ({ leaderId }) => leaderId < 0,
  'under-min-isr-partitions': ({ leaderId, isr, minIsr }) => leaderId < 0 || isr.length < minIsr,
  'at-min-isr-partitions': ({ isr, minIsr }) => isr.length === minIsr,
} as const satisfies Record<string, PartitionFilter>;

type FilterOption = keyof typeof partitionFilters;

export function chosenFilters(isChosen: (option: FilterOption) => boolean): PartitionFilter[] {
  return (Object.keys(partitionFilters) as FilterOption[]).filter(isChosen).map((option) => partitionFilters[option]);
}

/** Returns one outcome per name, and a view of each topic that was found. */
export async function readTopicViews(
  cluster: Cluster,
  names: readonly string[],
): Promise<{ outcomes: Outcome[]; views: TopicView[] }> {
  let outcomes: Outcome[] = [];
  const { ongoing, topics } = await whileMoving(cluster, async () => {
    const described = await describeTopics(cluster, names);
    outcomes = described;
    return described.flatMap(({ topic }) => topic ?? []);
  });
  const described = await describeConfigs(
    cluster.probing(),
    topics.map(({ name }) => ({ type: 'topic', name })),
  );
  const arriving = addingReplicasOf(ongoing);
  const reassignments = new Map(ongoing.map((one) => [partitionKey(one.topic, one.partition), one]));
  const views = topics.map((topic, i): TopicView => {
    const configs = described[i]?.entries ?? [];
    const minIsr = minIsrIn(configs);
    return {
      topic,
      configs,
      configsError: described[i]?.error,
      partitions: topic.partitions.map((partition) => ({
        ...partition,
        missing: missingReplicas(topic.name, partition, arriving),
        minIsr: describedMinIsr(minIsr, partition.isr.length + missingReplicas(topic.name, partition, arriving).length),
        reassignment: reassignments.get(partitionKey(topic.name, partition.partition)),
      })),
      replicationFactor: replicationFactor(topic, arriving),
    };
  });
  return { outcomes, views };
}
