/**
 * Finds the internal topics of the Kafka Streams applications at a mirror's source.
 *
 * An application that resumes from its copied offsets without these topics creates empty ones, and silently loses its state. They
 * are recognized by name, as in Kafka's application reset tool, because a classic group does not report them.
 */
import { listTopicsInPages, type Cluster } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { storedTopics } from './source-page.ts';

const internalSuffix =
  /-(changelog|repartition|subscription-(registration|response)-topic|SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic)$/;

/** Kafka Streams does not use the consumer protocol or share groups. The type is empty if the source does not report it. */
export function mayBeStreamsApplication(groupType: string): boolean {
  return groupType !== 'share' && groupType !== 'consumer';
}

/** Returns the group whose id is the topic's application id, or null. If both `app` and `app-v2` fit, the longer one wins. */
export function applicationOf(topic: string, groupIds: ReadonlySet<string>): string | null {
  const suffixStart = topic.search(internalSuffix);
  for (let end = suffixStart - 2; end > 0; end--) {
    if (topic[end] === '-' && groupIds.has(topic.slice(0, end))) return topic.slice(0, end);
  }
  return null;
}

/** Returns the internal topics by group id. Topics that the mirror's user may not describe are found in the log directories. */
export async function streamsTopicsByGroup(source: Cluster, groupIds: ReadonlySet<string>): Promise<Map<string, string[]>> {
  const visible = new Set((await listTopicsInPages(source)).map(({ name }) => name));
  await source.fetchMetadata([]);
  const stored = (await storedTopics(source, null)) ?? [];
  const unlisted = [...stored].filter((name) => !visible.has(name) && applicationOf(name, groupIds) !== null);
  // A log directory may also be left over from a deleted topic.
  const hidden = (await source.fetchMetadata(unlisted)).topics.filter(
    ({ errorCode }) => errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  );
  const byGroup = new Map<string, string[]>();
  for (const name of [...visible, ...hidden.map((topic) => topic.name)].sort()) {
    const groupId = applicationOf(name, groupIds);
    if (groupId === null) continue;
    const names = byGroup.get(groupId) ?? [];
    names.push(name);
    byGroup.set(groupId, names);
  }
  return byGroup;
}
