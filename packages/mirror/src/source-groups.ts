/**
 * Lists the source's groups that a mirror selects, with their offsets in the mirrored and promoted topics.
 */
import { abridged, expectDefined } from '@jackdaw/base';
import { fetchOffsets, fetchShareOffsets, KafkaError, partitionsWithPendingOffsets, type Cluster } from '@jackdaw/client';
import { ErrorCode, type DescribeMirrorSourceResponse } from '@jackdaw/protocol';
import { groupOverrides, isPreparedGroup } from './group-configs.ts';
import { groupSelectionOf, listSelectedGroups, type SelectedGroup } from './group-listing.ts';
import { noApplication, SourceApplications } from './source-applications.ts';
import { fillPage, hasWildcard, itemError, storedTopics, type InventoryContext, type InventoryPage } from './source-page.ts';

export type SourceGroup = DescribeMirrorSourceResponse['groups'][number];

const groupsPerChunk = 16;

export async function describeSourceGroups(context: InventoryContext): Promise<InventoryPage> {
  const { source, target, definition, requested } = context;
  const selection = definition.copiesOffsets ? groupSelectionOf(definition, target) : { included: [], excluded: [] };
  const { groups, types, unselectedCount, coverage } = await listSelectedGroups(source, selection);
  if (coverage.kind === 'incomplete') throw new KafkaError(ErrorCode.COORDINATOR_NOT_AVAILABLE, coverage.reason);
  const selected = new Map(groups.map((group) => [group.groupId, group]));
  const copies = Map.groupBy(
    context.copies.filter(({ name }) => requested?.has(name) ?? true),
    ({ sourceTopic }) => sourceTopic,
  );
  const applications = new SourceApplications(context, types);
  const describe = async (groupId: string): Promise<SourceGroup[]> => {
    const listed = expectDefined(selected.get(groupId), 'only selected groups are described');
    const { mayHaveConfigs, ...group } = listed;
    const { type } = group;
    try {
      const all = await orNoneIfMissing(listed, () => groupOffsets(source, groupId, type));
      const offsets = all.flatMap((one) => (copies.get(one.topic) ?? []).map(({ name }) => ({ ...one, topic: name })));
      const application = await applications.describe(listed, all);
      const isOfTopics = offsets.length > 0 || application !== null;
      if (!isOfTopics && (all.length > 0 || !(await isPreparedGroup(source, listed)))) return [];
      if (isOfTopics && type !== 'share') await expectStableOffsets(source, groupId, copies);
      // The mirror's status reports unreadable configs.
      const configs = mayHaveConfigs ? await groupConfigs(source, groupId).catch(() => null) : [];
      if (!isOfTopics && configs?.length === 0) return [];
      return [
        {
          ...group,
          ...(application ?? noApplication),
          errorCode: ErrorCode.NONE,
          errorMessage: null,
          configs: configs ?? [],
          offsets,
        },
      ];
    } catch (error) {
      const failure = itemError(error);
      if (failure.errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return [];
      return [{ ...group, ...noApplication, ...failure, configs: [], offsets: [] }];
    }
  };
  const { items, nextCursor } = await fillPage(context, selected.keys(), {
    chunkSize: groupsPerChunk,
    describe: async (chunk) => (await Promise.all(chunk.map(describe))).flat(),
    entriesOf: ({ offsets }) => offsets.length,
  });
  // ListGroups hides groups unless the user has DESCRIBE on the cluster. `storedTopics` with an empty list tests for that
  // permission.
  const mayHide = hasWildcard(selection) && (coverage.kind === 'unchecked' || (await storedTopics(source, [])) === null);
  return { isExhaustive: !mayHide, unselectedCount, nextCursor, groups: items };
}

/** Reads a group's offsets. A group that the source did not list need not exist, and then has none. */
export async function orNoneIfMissing<Offset>({ type }: SelectedGroup, read: () => Promise<Offset[]>): Promise<Offset[]> {
  try {
    return await read();
  } catch (error) {
    if (type === '' && error instanceof KafkaError && error.code === ErrorCode.GROUP_ID_NOT_FOUND) return [];
    throw error;
  }
}

/** Throws UNSTABLE_OFFSET_COMMIT if an open transaction may change the group's offsets in one of these source topics. */
export async function expectStableOffsets(source: Cluster, groupId: string, topics: ReadonlyMap<string, unknown>): Promise<void> {
  const pending = (await partitionsWithPendingOffsets(source, groupId)).filter(({ topic }) => topics.has(topic));
  if (pending.length === 0) return;
  const names = abridged(pending.map(({ topic, partition }) => `${topic}-${partition}`));
  throw new KafkaError(
    ErrorCode.UNSTABLE_OFFSET_COMMIT,
    `group ${groupId} has offsets for ${names} in an open transaction at the source`,
  );
}

/**
 * Returns a group's committed offsets, or a share group's start offsets. The offset is −1 for a partition that a share group
 * knows but has not fetched from. Such a partition starts at `share.auto.offset.reset`, whereas one that is new to the group
 * starts at 0.
 */
export async function groupOffsets(cluster: Cluster, groupId: string, type: string): Promise<SourceGroup['offsets']> {
  if (type !== 'share') {
    return (await fetchOffsets(cluster, groupId)).map(({ topic, partition, offset }) => ({ topic, partition, offset }));
  }
  const offsets = await fetchShareOffsets(cluster, groupId, { isStrict: true });
  return offsets.map(({ topic, partition, startOffset }) => ({ topic, partition, offset: startOffset ?? -1 }));
}

export async function groupConfigs(cluster: Cluster, groupId: string): Promise<SourceGroup['configs']> {
  return Array.from(await groupOverrides(cluster, groupId), ([name, value]) => ({ name, value }));
}
