/**
 * Finds the applications that still use a topic at the source, although they are not writing to it at the moment. A promotion
 * waits for them, because it would abort an open transaction that the source then commits, and a running consumer's later
 * progress would be lost (G5).
 */
import { abridged } from '@jackdaw/base';
import { KafkaError, listOffsets } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { groupSelectionOf, listSelectedGroups } from './group-listing.ts';
import { groupOffsets } from './source-groups.ts';
import type { TopicCopy } from './target.ts';
import { metadataPages, type SyncContext } from './topic-sync.ts';

export async function reportOpenTransactions({ source, problems }: SyncContext, copies: readonly TopicCopy[]): Promise<void> {
  for await (const topics of metadataPages(
    source,
    copies.map(({ sourceTopic }) => sourceTopic),
  )) {
    const queries = topics.flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partition }) => ({ topic, partition, at: 'latest' as const })),
    );
    const ends = await listOffsets(source, queries, { isolationLevel: 'read_uncommitted', withDelayed: true });
    // Read the last stable offset after the end offset, so that it is lower only if a transaction is open.
    const stable = await listOffsets(source, queries, { isolationLevel: 'read_committed', withDelayed: true });
    const open = stable.filter(({ offset }, i) => offset < (ends[i]?.offset ?? 0));
    if (open.length === 0) continue;
    const names = abridged(open.map(({ topic, partition }) => `${topic}-${partition}`));
    problems.add('transaction', '', `the source has an open transaction in ${names}`);
  }
}

export async function reportRunningConsumers(context: SyncContext, copies: readonly TopicCopy[]): Promise<void> {
  const { source, target, definition, problems } = context;
  const topics = new Set(copies.map(({ sourceTopic }) => sourceTopic));
  const { groups } = await listSelectedGroups(source, groupSelectionOf(definition, target));
  for (const { groupId, type } of groups.filter(({ hasMembers }) => hasMembers)) {
    const offsets = await groupOffsets(source, groupId, type).catch((error: unknown) => {
      // The copy of the offsets reports a group that the mirror's user may not describe.
      if (error instanceof KafkaError && error.code === ErrorCode.GROUP_AUTHORIZATION_FAILED) return [];
      throw error;
    });
    if (offsets.some(({ topic }) => topics.has(topic))) {
      problems.add('group-active', groupId, `group ${groupId} still has members at the source`);
    }
  }
}
