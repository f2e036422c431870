/**
 * Previews which topics a mirror would copy, and which topics and configs it cannot, without changing anything.
 */
import { describeConfigs, fetchBatches, listOffsets, listTopics, type Cluster, type TopicMetadata } from '@jackdaw/client';
import { topicConfigKeys, validateTopicConfig } from '@jackdaw/metadata';
import { isSelected, skippedSettings, type LocalConfigs, type Selection } from '@jackdaw/mirror';
import { batchMagic } from '@jackdaw/protocol';

export interface PreviewedTopic {
  readonly name: string;
  readonly nameHere: string;
  readonly partitions: number;
  /** The reason why the topic cannot be copied, or null if it can. */
  readonly obstacle: string | null;
  /** The names of the source topic's configs that the copy will not have. */
  readonly skippedConfigs: readonly string[];
}

export interface PreviewOptions {
  readonly topics: Selection;
  readonly prefix: string;
}

const currentMagic = 2;
const magicPosition = 16;

const localConfigs: LocalConfigs = {
  accepts: (name, value) => validateTopicConfig(name, value) === null,
  defaultOf: (name) => topicConfigKeys.get(name)?.defaultValue ?? null,
};

export async function preview(source: Cluster, target: Cluster, { topics, prefix }: PreviewOptions): Promise<PreviewedTopic[]> {
  const here = new Set((await listTopics(target)).map(({ name }) => name));
  const selected = (await listTopics(source)).filter(({ name, isInternal }) => !isInternal && isSelected(name, topics));
  const previews: PreviewedTopic[] = [];
  for (const topic of selected) {
    const nameHere = prefix + topic.name;
    const [configs] = await describeConfigs(source, [{ type: 'topic', name: topic.name }]);
    const entries = configs?.entries ?? [];
    const undescribed = configs?.error === undefined ? null : `its configs cannot be described: ${configs.error.message}`;
    const obstacle = here.has(nameHere)
      ? 'this cluster already has a topic with this name'
      : (undescribed ?? (await oldFormat(source, topic)));
    const skippedConfigs = skippedSettings(entries, localConfigs);
    previews.push({ name: topic.name, nameHere, partitions: topic.partitions.length, obstacle, skippedConfigs });
  }
  return previews;
}

/**
 * Checks for message formats older than Kafka 0.11. Such records are at the start of a log, so only the first batches are
 * fetched.
 */
async function oldFormat(source: Cluster, { name: topic, partitions }: TopicMetadata): Promise<string | null> {
  const withLeader = partitions.filter(({ leaderId }) => leaderId >= 0);
  if (withLeader.length === 0) return null;
  // Look up the log start offsets, because retention may have deleted the first records.
  const from = await listOffsets(
    source,
    withLeader.map(({ partition }) => ({ topic, partition, at: 'earliest' })),
  );
  const stretches = await fetchBatches(source, { topic, from, isolationLevel: 'read_uncommitted', maxBytes: 1024 * from.length });
  const isOld = stretches.some(({ bytes }) => bytes.length > magicPosition && batchMagic(bytes, 0) < currentMagic);
  return isOld ? 'it has records in a format older than Kafka 0.11; rewrite them with a newer client first' : null;
}
