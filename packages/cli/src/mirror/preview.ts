/**
 * Previews which topics and groups a mirror would copy, how much disk space they need, and what it cannot copy. It changes
 * nothing.
 */
import { errorMessageOf } from '@jackdaw/base';
import {
  describeCluster,
  describeConfigs,
  describeLogDirs,
  fetchBatches,
  fetchGroupPositions,
  listOffsets,
  listTopics,
  partitionKey,
  type Cluster,
  type LogDirDescription,
  type TopicMetadata,
} from '@jackdaw/client';
import { topicConfigKeys, validateTopicConfig } from '@jackdaw/metadata';
import {
  findStreamsProblems,
  isSelected,
  listSelectedGroups,
  skippedSettings,
  topicConfigsError,
  type LocalConfigs,
  type Selection,
} from '@jackdaw/mirror';
import { batchMagic, ErrorCode, errorName } from '@jackdaw/protocol';

export interface PreviewedTopic {
  readonly name: string;
  readonly nameHere: string;
  readonly partitions: number;
  /** The reason why the topic cannot be copied, or null if it can. */
  readonly obstacle: string | null;
  /** The names of the source topic's configs that the copy will not have. */
  readonly skippedConfigs: readonly string[];
  /** The size of one replica of each partition, or null if the source does not report it. */
  readonly sizeBytes: number | null;
  /** The copy's replication factor. */
  readonly replicationFactor: number;
  /** The selected groups that have offsets in this topic. */
  readonly groups: readonly string[];
}

export interface Preview {
  readonly topics: readonly PreviewedTopic[];
  /** The free space in this cluster's log directories, or null if a broker does not report it. */
  readonly freeBytes: number | null;
  /** What could not be read about the source's groups, and the Streams applications that would be copied only in part. */
  readonly groupProblems: readonly string[];
}

export interface PreviewOptions {
  readonly topics: Selection;
  readonly groups: Selection;
  readonly prefix: string;
}

const currentMagic = 2;
const magicPosition = 16;
const groupsAtOnce = 16;

const localConfigs: LocalConfigs = {
  accepts: (name, value) => validateTopicConfig(name, value) === null,
  defaultOf: (name) => topicConfigKeys.get(name)?.defaultValue ?? null,
};

export async function preview(source: Cluster, target: Cluster, options: PreviewOptions): Promise<Preview> {
  const here = new Set((await listTopics(target)).map(({ name }) => name));
  const replicas = (await logDirsOf(source)).flatMap((directories) => directories ?? []).flatMap(({ partitions }) => partitions);
  const sizes = new Map<string, number>();
  for (const { topic, partition, sizeBytes } of replicas) {
    const key = partitionKey(topic, partition);
    sizes.set(key, Math.max(sizeBytes, sizes.get(key) ?? 0));
  }
  const { byTopic, problems } = await previewGroups(source, options);
  const defaultReplicas = await defaultReplicationFactor(target);
  const brokerCount = (await describeCluster(target)).brokers.length;
  const topics: PreviewedTopic[] = [];
  for (const topic of await selectedTopics(source, options.topics, replicas)) {
    const { name, partitions } = topic;
    const nameHere = options.prefix + name;
    const { obstacle, skippedConfigs } = await inspect(source, topic);
    const sizeBytes = partitions.reduce((sum, { partition }) => sum + (sizes.get(partitionKey(name, partition)) ?? NaN), 0);
    topics.push({
      name,
      nameHere,
      partitions: partitions.length,
      obstacle: here.has(nameHere) ? 'this cluster already has a topic with this name' : obstacle,
      skippedConfigs,
      sizeBytes: Number.isNaN(sizeBytes) || partitions.length === 0 ? null : sizeBytes,
      replicationFactor: Math.min(Math.max(defaultReplicas, partitions[0]?.replicas.length ?? 1), brokerCount),
      groups: (byTopic.get(name) ?? []).toSorted(),
    });
  }
  return { topics, freeBytes: freeBytesOf(await logDirsOf(target)), groupProblems: problems };
}

/**
 * Returns the source's topics that the mirror selects. This includes topics that the source's metadata hides from this user, if
 * the selection names them or the source's log directories reveal them.
 */
async function selectedTopics(
  source: Cluster,
  selection: Selection,
  stored: readonly { topic: string }[],
): Promise<TopicMetadata[]> {
  const listed = await listTopics(source);
  const visible = new Set(listed.map(({ name }) => name));
  const candidates = new Set([
    ...selection.included.filter((name) => !name.includes('*')),
    ...stored.map(({ topic }) => topic).filter((name) => !name.startsWith('__')),
  ]);
  const names = [...candidates].filter((name) => !visible.has(name) && isSelected(name, selection));
  const unlisted = names.length === 0 ? [] : (await source.fetchMetadata(names)).topics;
  return [...listed, ...unlisted].filter(({ name, isInternal }) => !isInternal && isSelected(name, selection));
}

async function inspect(source: Cluster, topic: TopicMetadata): Promise<Pick<PreviewedTopic, 'obstacle' | 'skippedConfigs'>> {
  const blocked = (obstacle: string) => ({ obstacle, skippedConfigs: [] });
  if (topic.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return blocked('it does not exist at the source');
  if (topic.errorCode !== ErrorCode.NONE) return blocked(`it cannot be described: ${errorName(topic.errorCode)}`);
  const [configs] = await describeConfigs(source, [{ type: 'topic', name: topic.name }]);
  if (configs?.error !== undefined)
    return blocked(`its configs cannot be described: ${topicConfigsError(configs.error).message}`);
  const obstacle = await oldFormat(source, topic).catch((error: unknown) => `it cannot be read: ${errorMessageOf(error)}`);
  return { obstacle, skippedConfigs: skippedSettings(configs?.entries ?? [], localConfigs) };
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

async function previewGroups(
  source: Cluster,
  { groups: selection, topics: topicSelection, prefix }: PreviewOptions,
): Promise<{ byTopic: Map<string, string[]>; problems: string[] }> {
  const byTopic = new Map<string, string[]>();
  const problems: string[] = [];
  const onSilent = (id: number): void => void problems.push(`source broker ${id} did not list its groups`);
  const listing = await listSelectedGroups(source, selection, { onSilent }).catch((error: unknown) => {
    problems.push(`cannot list the source's groups: ${errorMessageOf(error)}`);
    return null;
  });
  if (listing?.coverage.kind === 'incomplete') problems.push(listing.coverage.reason);
  const groups = listing?.groups ?? [];
  const read = async ({ groupId }: { readonly groupId: string }): Promise<void> => {
    try {
      const topics = new Set((await fetchGroupPositions(source, groupId)).map(({ topic }) => topic));
      for (const topic of topics) byTopic.set(topic, [...(byTopic.get(topic) ?? []), groupId]);
    } catch (error) {
      problems.push(`cannot read the offsets of group ${groupId}: ${errorMessageOf(error)}`);
    }
  };
  for (let start = 0; start < groups.length; start += groupsAtOnce)
    await Promise.all(groups.slice(start, start + groupsAtOnce).map(read));
  const withOffsets = new Set([...byTopic].flatMap(([topic, ids]) => (isSelected(topic, topicSelection) ? ids : [])));
  try {
    const streamsProblems = await findStreamsProblems(source, {
      topics: (await listTopics(source)).map(({ name }) => name),
      groups: listing?.types ?? new Map(),
      isGroupSelected: (groupId) => isSelected(groupId, selection),
      hasCopiedOffsets: (groupId) => withOffsets.has(groupId),
      localNameOf: (name) => (isSelected(name, topicSelection) ? prefix + name : null),
    });
    for (const { message } of streamsProblems) problems.push(message);
  } catch (error) {
    problems.push(`cannot check the Kafka Streams applications: ${errorMessageOf(error)}`);
  }
  return { byTopic, problems };
}

/** Returns each broker's log directories, or null for a broker that does not report them. */
function logDirsOf(cluster: Cluster): Promise<(LogDirDescription[] | null)[]> {
  return Promise.all([...cluster.brokers.keys()].map((id) => describeLogDirs(cluster.probing(), id).catch(() => null)));
}

function freeBytesOf(brokers: readonly (readonly LogDirDescription[] | null)[]): number | null {
  let total = 0;
  for (const directories of brokers) {
    if (directories === null) return null;
    const usable = directories.filter(({ error, isCordoned }) => error === undefined && !isCordoned);
    if (usable.some(({ usableBytes }) => usableBytes < 0)) return null;
    // Directories that report the same figures are on one volume.
    const volumes = new Map(usable.map(({ totalBytes, usableBytes }) => [`${totalBytes}/${usableBytes}`, usableBytes]));
    for (const bytes of volumes.values()) total += bytes;
  }
  return total;
}

/**
 * Returns the target cluster's `default.replication.factor`. If the user is not authorized to read it, returns 1, so that the
 * source's replication factor decides.
 */
async function defaultReplicationFactor(target: Cluster): Promise<number> {
  const resource = { type: 'broker' as const, name: String(await target.controllerNode()) };
  const [configs] = await describeConfigs(target.probing(), [resource], { keys: ['default.replication.factor'] });
  return Number(configs?.entries[0]?.value ?? 1);
}
