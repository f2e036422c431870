/**
 * Finds the Kafka Streams applications at a mirror's source, and their internal topics. The topics are recognized by name, as in
 * Kafka's application reset tool, because a classic group does not report them.
 */
import { fetchOffsets, KafkaError, listTopicsInPages, type Cluster } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { storedTopics } from './source-page.ts';

const internalSuffix =
  /-(changelog|repartition|subscription-(registration|response)-topic|SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic)$/;
/**
 * Matches a possible application id. It is the prefix of internal topic names, so it must leave room for a suffix within their
 * limit of 249 characters.
 */
const applicationId = /^[\w.-]{1,237}$/;
/** Since Kafka 2.4, Streams commits each offset with this metadata: the version 1 or 2 and a timestamp, in Base64. */
const streamsMetadata = /^A[Qfgv][A-Za-z\d+/]{10,}={0,2}$/;

/** The type of every group at the source, by id. It is empty if the source does not report it. */
export type GroupTypes = ReadonlyMap<string, string>;

export interface InternalTopics {
  readonly names: string[];
  /** False if only the names suggest that the group is a Streams application, and null if its offsets may not be read. */
  readonly isConfirmed: boolean | null;
}

export function hasStreamsSuffix(topic: string): boolean {
  return internalSuffix.test(topic);
}

export function mayBeStreamsApplication(groupId: string, type: string | undefined): boolean {
  return type !== undefined && type !== 'share' && type !== 'consumer' && applicationId.test(groupId);
}

/** Returns null if the mirror's user may not describe the group. */
export async function isStreamsApplication(source: Cluster, groupId: string, type: string | undefined): Promise<boolean | null> {
  if (type === 'streams') return true;
  try {
    return (await fetchOffsets(source, groupId)).some(({ metadata }) => streamsMetadata.test(metadata ?? ''));
  } catch (error) {
    const code = error instanceof KafkaError ? error.code : null;
    if (code === ErrorCode.GROUP_AUTHORIZATION_FAILED) return null;
    if (code === ErrorCode.GROUP_ID_NOT_FOUND) return false;
    throw error;
  }
}

/** Returns the groups whose internal topic this could be, such as `app-v2` and `app`. The longest id comes first. */
export function possibleOwners(topic: string, groups: GroupTypes): string[] {
  const owners: string[] = [];
  for (let end = topic.search(internalSuffix) - 2; end > 0; end--) {
    const groupId = topic.slice(0, end);
    if (topic[end] === '-' && mayBeStreamsApplication(groupId, groups.get(groupId))) owners.push(groupId);
  }
  return owners;
}

/**
 * Assigns each Kafka Streams internal topic to a group whose id is a prefix of its name. The longest id of a confirmed Streams
 * application wins. If none is confirmed, the topic is assigned to every matching group.
 */
export async function internalTopicsByGroup(
  source: Cluster,
  topics: readonly string[],
  groups: GroupTypes,
): Promise<Map<string, InternalTopics>> {
  const byGroup = new Map<string, InternalTopics>();
  for (const name of topics.filter((topic) => internalSuffix.test(topic)).sort()) {
    const owners: InternalTopics[] = [];
    for (const id of possibleOwners(name, groups)) {
      const owner = byGroup.get(id) ?? { names: [], isConfirmed: await isStreamsApplication(source, id, groups.get(id)) };
      byGroup.set(id, owner);
      owners.push(owner);
    }
    const confirmed = owners.find(({ isConfirmed }) => isConfirmed === true);
    for (const owner of confirmed === undefined ? owners : [confirmed]) owner.names.push(name);
  }
  return byGroup;
}

/** Also searches the log directories for topics that the source hides. `isExhaustive` is false if they cannot be listed. */
export async function listInternalTopics(
  source: Cluster,
  groups: GroupTypes,
): Promise<{ byGroup: Map<string, InternalTopics>; isExhaustive: boolean }> {
  const visible = new Set((await listTopicsInPages(source)).map(({ name }) => name));
  await source.fetchMetadata([]);
  const stored = await storedTopics(source, null);
  const unlisted = [...(stored ?? [])].filter((name) => !visible.has(name) && possibleOwners(name, groups).length > 0);
  // Check the names against Metadata, because a log directory may be left over from a deleted topic.
  const hidden = (await source.fetchMetadata(unlisted)).topics
    .filter(({ errorCode }) => errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    .map(({ name }) => name);
  return { byGroup: await internalTopicsByGroup(source, [...visible, ...hidden], groups), isExhaustive: stored !== null };
}

/**
 * Whether the source would hide an internal topic of this group from the mirror's user. It probes a made-up topic name, which
 * works because Metadata checks ACLs before it looks for the topic.
 */
export async function hidesInternalTopics(source: Cluster, groupId: string): Promise<boolean> {
  const [topic] = (await source.fetchMetadata([`${groupId}-x-changelog`])).topics;
  return topic?.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
}
