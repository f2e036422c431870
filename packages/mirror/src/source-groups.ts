/**
 * Lists the source's groups that a mirror selects, with their offsets in the mirrored and promoted topics.
 */
import { grouped } from '@jackdaw/base';
import { describeConfigs, fetchOffsets, fetchShareOffsets, listGroups, type Cluster } from '@jackdaw/client';
import { ErrorCode, type DescribeMirrorSourceResponse } from '@jackdaw/protocol';
import { isSelected } from './names.ts';
import {
  fillPage,
  hasWildcard,
  itemError,
  literalNames,
  storedTopics,
  type InventoryContext,
  type InventoryPage,
} from './source-page.ts';

export type SourceGroup = DescribeMirrorSourceResponse['groups'][number];

const groupsPerChunk = 16;

export async function describeSourceGroups(context: InventoryContext): Promise<InventoryPage> {
  const { source, definition, requested } = context;
  const isCopied = (groupId: string): boolean => definition.copiesOffsets && isSelected(groupId, definition.groups);
  const listed = (await listGroups(source)).filter(({ protocolType }) => protocolType !== 'connect');
  const types = new Map(listed.map(({ groupId, type }) => [groupId, type]));
  const copies = grouped(
    context.copies.filter(({ name }) => requested?.has(name) ?? true),
    ({ sourceTopic }) => sourceTopic,
  );
  const describe = async (groupId: string): Promise<SourceGroup[]> => {
    const type = types.get(groupId) ?? '';
    try {
      const offsets = (await groupOffsets(source, groupId, type)).flatMap((one) =>
        (copies.get(one.topic) ?? []).map(({ name }) => ({ ...one, topic: name })),
      );
      if (offsets.length === 0) return [];
      // A source that does not report group types has no group configs either.
      const configs = type === '' ? [] : await groupOverrides(source, groupId);
      return [{ groupId, type, errorCode: ErrorCode.NONE, errorMessage: null, configs, offsets }];
    } catch (error) {
      const failure = itemError(error);
      return failure.errorCode === ErrorCode.GROUP_ID_NOT_FOUND ? [] : [{ groupId, type, ...failure, configs: [], offsets: [] }];
    }
  };
  const selected = new Set([...types.keys(), ...literalNames(definition.groups)].filter(isCopied));
  const { items, nextCursor } = await fillPage(context, selected, {
    chunkSize: groupsPerChunk,
    describe: async (chunk) => (await Promise.all(chunk.map(describe))).flat(),
    entriesOf: ({ offsets }) => offsets.length,
  });
  // ListGroups returns every group to a user who has DESCRIBE on the cluster.
  const mayHide = definition.copiesOffsets && hasWildcard(definition.groups) && (await storedTopics(source, [])) === null;
  const unselectedCount = listed.filter(({ groupId }) => !isCopied(groupId)).length;
  return { isExhaustive: !mayHide, unselectedCount, nextCursor, groups: items };
}

/** Returns a group's committed offsets, or a share group's start offsets. */
export async function groupOffsets(cluster: Cluster, groupId: string, type: string): Promise<SourceGroup['offsets']> {
  if (type !== 'share') {
    return (await fetchOffsets(cluster, groupId)).map(({ topic, partition, offset }) => ({ topic, partition, offset }));
  }
  return (await fetchShareOffsets(cluster, groupId)).flatMap(({ topic, partition, startOffset: offset }) =>
    offset === null ? [] : [{ topic, partition, offset }],
  );
}

/** Returns no configs if they cannot be described. A mirror does not copy them, so they only lead to warnings. */
export async function groupOverrides(cluster: Cluster, groupId: string): Promise<SourceGroup['configs']> {
  const [described] = await describeConfigs(cluster, [{ type: 'group', name: groupId }]);
  return (described?.entries ?? []).flatMap(({ name, value, source }) =>
    source === 'group' && value !== null ? [{ name, value }] : [],
  );
}
