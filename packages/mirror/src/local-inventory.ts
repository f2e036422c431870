/**
 * Reads this cluster's side of a verification with the caller's own client, and therefore with the caller's ACLs.
 */
import { errorMessageOf } from '@jackdaw/base';
import { describeConfigs, KafkaError, listGroups, listOffsets, type Cluster } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { isPromoted, type Copy } from './compare-topics.ts';
import type { LocalGroup, LocalTopic, Unreadable } from './findings.ts';
import { hasMembers } from './group-listing.ts';
import { groupConfigs, groupOffsets, type SourceGroup } from './source-groups.ts';

const topicsAtOnce = 50;
const groupsAtOnce = 16;
const offsetsDeadlineMs = 5_000;

export async function readLocalTopics(cluster: Cluster, copies: readonly Copy[]): Promise<Map<string, LocalTopic | Unreadable>> {
  const topics = new Map<string, LocalTopic | Unreadable>();
  for (let start = 0; start < copies.length; start += topicsAtOnce) {
    const chunk = copies.slice(start, start + topicsAtOnce);
    const resources = chunk.map(({ topic }) => ({ type: 'topic' as const, name: topic }));
    const described = await describeConfigs(cluster, resources);
    await cluster.fetchMetadata(resources.map(({ name }) => name));
    const starts = await startOffsets(cluster, chunk);
    for (const { name, error, entries } of described) {
      const found = error === undefined ? (starts.get(name) ?? []) : unreadable(error);
      const configs = new Map(entries.flatMap(({ name: key, value }) => (value === null ? [] : [[key, value] as const])));
      topics.set(name, 'error' in found ? found : { configs, startOffsets: found });
    }
  }
  return topics;
}

/** Queries all topics together. If that fails, it queries each on its own, so that one topic cannot hide the others. */
async function startOffsets(cluster: Cluster, copies: readonly Copy[]): Promise<Map<string, number[] | Unreadable>> {
  const queries = copies.flatMap((copy) => {
    const length = isPromoted(copy) ? copy.copiedEndOffsets.length : copy.partitionCount;
    return Array.from({ length }, (_, partition) => ({ topic: copy.topic, partition, at: 'earliest' as const }));
  });
  try {
    const byTopic = Map.groupBy(await listOffsets(cluster, queries, { deadlineMs: offsetsDeadlineMs }), ({ topic }) => topic);
    return new Map(Array.from(byTopic, ([topic, found]) => [topic, found.map(({ offset }) => offset)]));
  } catch (error) {
    if (copies.length <= 1) return new Map(copies.map(({ topic }) => [topic, unreadable(error)]));
    return new Map((await Promise.all(copies.map((copy) => startOffsets(cluster, [copy])))).flatMap((one) => [...one]));
  }
}

/** Reads the local counterparts of these groups. A group that does not exist has no offsets. */
export async function readLocalGroups(
  cluster: Cluster,
  sources: readonly SourceGroup[],
): Promise<Map<string, LocalGroup | Unreadable>> {
  const groups = new Map<string, LocalGroup | Unreadable>();
  if (sources.length === 0) return groups;
  const listed = await listGroups(cluster, { onSilent: () => undefined });
  const active = new Set(listed.filter(({ state }) => hasMembers(state)).map(({ groupId }) => groupId));
  const read = async ({ groupId, type, configs: sourceConfigs }: SourceGroup): Promise<void> => {
    try {
      const offsets = await groupOffsets(cluster, groupId, type).catch((error: unknown) => {
        if (error instanceof KafkaError && error.code === ErrorCode.GROUP_ID_NOT_FOUND) return [];
        throw error;
      });
      const configs = sourceConfigs.length === 0 ? [] : await groupConfigs(cluster, groupId);
      groups.set(groupId, { hasMembers: active.has(groupId), offsets, configs });
    } catch (error) {
      groups.set(groupId, unreadable(error));
    }
  };
  for (let start = 0; start < sources.length; start += groupsAtOnce) {
    await Promise.all(sources.slice(start, start + groupsAtOnce).map(read));
  }
  return groups;
}

export function unreadable(error: unknown): Unreadable {
  return { error: errorMessageOf(error) };
}
