/**
 * Finds the internal topics of the Kafka Streams applications at a mirror's source. They are recognized by name, as in Kafka's
 * application reset tool, because a classic group does not report them.
 */
import { grouped } from '@jackdaw/base';
import { listTopicsInPages, type Cluster } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { storedTopics } from './source-page.ts';

const internalSuffix =
  /-(changelog|repartition|subscription-(registration|response)-topic|SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic)$/;
/** An application id is the start of a topic name, which has at most 249 characters. */
const applicationId = /^[\w.-]{1,237}$/;

export interface InternalTopics {
  /** By group id. */
  readonly byGroup: ReadonlyMap<string | null, readonly string[]>;
  /** Whether the topics that the mirror's user may not describe are included. */
  readonly isExhaustive: boolean;
}

/** Kafka Streams does not use the consumer protocol or share groups. The type is empty if the source does not report it. */
export function mayBeStreamsApplication({ groupId, type }: { readonly groupId: string; readonly type: string }): boolean {
  return type !== 'share' && type !== 'consumer' && applicationId.test(groupId);
}

/** Returns the group whose id is the topic's application id, or null. If both `app` and `app-v2` fit, the longer one wins. */
export function applicationOf(topic: string, groupIds: ReadonlySet<string>): string | null {
  const suffixStart = topic.search(internalSuffix);
  for (let end = suffixStart - 2; end > 0; end--) {
    if (topic[end] === '-' && groupIds.has(topic.slice(0, end))) return topic.slice(0, end);
  }
  return null;
}

export function internalTopicsByGroup(topics: readonly string[], groupIds: ReadonlySet<string>): InternalTopics['byGroup'] {
  const candidates = topics.filter((name) => internalSuffix.test(name));
  return grouped(candidates.sort(), (name) => applicationOf(name, groupIds));
}

/** Also searches the source's log directories, for the topics that the mirror's user may not describe. */
export async function listInternalTopics(source: Cluster, groupIds: ReadonlySet<string>): Promise<InternalTopics> {
  const visible = new Set((await listTopicsInPages(source)).map(({ name }) => name));
  await source.fetchMetadata([]);
  const stored = await storedTopics(source, null);
  const unlisted = [...(stored ?? [])].filter((name) => !visible.has(name) && applicationOf(name, groupIds) !== null);
  // A log directory may also be left over from a deleted topic.
  const hidden = (await source.fetchMetadata(unlisted)).topics
    .filter(({ errorCode }) => errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    .map(({ name }) => name);
  return { byGroup: internalTopicsByGroup([...visible, ...hidden], groupIds), isExhaustive: stored !== null };
}

/** Whether the source would hide an internal topic of this group. Metadata checks the ACLs before it looks for the topic. */
export async function hidesInternalTopics(source: Cluster, groupId: string): Promise<boolean> {
  const [topic] = (await source.fetchMetadata([`${groupId}-x-changelog`])).topics;
  return topic?.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
}
