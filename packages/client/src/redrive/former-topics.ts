/** Finds the topics that a promoted topic was mirrored from. The copied dead letters and redrive logs still have their ids. */
import { promotedFromKey } from '@jackdaw/protocol';
import { describeConfigs } from '../admin/configs.ts';
import type { Cluster } from '../cluster.ts';
import type { TopicMetadata } from '../metadata.ts';

export interface FormerTopic {
  readonly topicId: string;
  /** For a dead-letter topic, where each partition's copied records end. The mirror's end marker has that offset. */
  readonly copiedEndOffsets: readonly number[];
}

export async function formerTopicsOf(cluster: Cluster, name: string): Promise<FormerTopic[]> {
  const options = { keys: [promotedFromKey], mayBeDeleted: true };
  // Only brokers that do not have this config deny it to a user who may describe the topic, so a denial means that there is none.
  const [described] = await describeConfigs(cluster.probing(), [{ type: 'topic', name }], options);
  return parseFormerTopics(described?.entries.find((entry) => entry.name === promotedFromKey)?.value);
}

/** Parses a value of `jackdaw.promoted.from`. */
export function parseFormerTopics(value: string | null | undefined): FormerTopic[] {
  return (value?.split(',') ?? []).map((item) => {
    const [topicId = '', ...offsets] = item.split(':');
    return { topicId, copiedEndOffsets: offsets.map(Number) };
  });
}

/** Returns the ids by which a dead letter can refer to this topic. */
export async function allTopicIdsOf(cluster: Cluster, { name, topicId }: TopicMetadata): Promise<string[]> {
  return [topicId, ...(await formerTopicsOf(cluster, name)).map((former) => former.topicId)];
}
