/**
 * Lists the source's groups that a mirror selects, with their offsets in the mirrored and promoted topics.
 */
import { abridged, expectDefined } from '@jackdaw/base';
import { fetchOffsets, fetchShareOffsets, KafkaError, partitionsWithPendingOffsets, type Cluster } from '@jackdaw/client';
import { ErrorCode, type DescribeMirrorSourceResponse } from '@jackdaw/protocol';
import { groupOverrides } from './group-configs.ts';
import { groupSelectionOf, listSelectedGroups } from './group-listing.ts';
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
    const group = expectDefined(selected.get(groupId), 'only selected groups are described');
    const { type } = group;
    try {
      const all = await groupOffsets(source, groupId, type);
      const offsets = all.flatMap((one) => (copies.get(one.topic) ?? []).map(({ name }) => ({ ...one, topic: name })));
      const application = await applications.describe(group, all);
      if (offsets.length === 0 && application === null) return [];
      if (type !== 'share') await expectStableOffsets(source, groupId, copies);
      // A source that does not report group types has no group configs either. The mirror's status reports unreadable ones.
      const configs = type === '' ? [] : await groupConfigs(source, groupId).catch(() => []);
      return [{ ...group, ...(application ?? noApplication), errorCode: ErrorCode.NONE, errorMessage: null, configs, offsets }];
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
