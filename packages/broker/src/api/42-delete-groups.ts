/**
 * DeleteGroups v0–3: deletes empty groups and their committed offsets, each on its coordinator shard. A queue's group is
 * rejected while the queue has jobs.
 */
import type { GroupShard, RequestContext } from '@jackdaw/coordinator';
import { apis, isError, type DeleteGroupsResponseDraft, type ErrorCode } from '@jackdaw/protocol';
import { coordinatorContext, groupsByShard } from './shared/group-requests.ts';
import { findNeededShareGroups } from './shared/needed-resources.ts';
import { naming } from './dispatch/access-rules.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';

type Result = DeleteGroupsResponseDraft['results'][number];

export const deleteGroupsHandler = defineHandler({
  api: apis.deleteGroups,
  access: ({ requiresOfEach }) =>
    requiresOfEach(
      'groupsNames',
      'results',
      naming(to('DELETE', 'GROUP'), (groupId) => groupId),
    ),
  handle: async (broker, request, context) => {
    const requested = new Set(request.groupsNames);
    const shareGroupIds = [...groupsByShard(broker, requested)].flatMap(([shard, groupIds]) =>
      isError(shard) ? [] : groupIds.filter((groupId) => hasSharePositions(shard, groupId, coordinatorContext(broker, context))),
    );
    const needed = await findNeededShareGroups(broker, shareGroupIds);
    for (const groupId of needed.keys()) requested.delete(groupId);
    const now = coordinatorContext(broker, context);
    const deleteOf = (shard: GroupShard, groupIds: readonly string[]): Promise<readonly Result[]> =>
      new Promise((resolve) => shard.deleteGroups(groupIds, now, resolve));
    const results = await Promise.all(
      [...groupsByShard(broker, requested)].map(async ([shard, groupIds]) =>
        isError(shard) ? groupErrors(groupIds, shard) : deleteOf(shard, groupIds),
      ),
    );
    return {
      throttleTimeMs: 0,
      results: [...results.flat(), ...Array.from(needed, ([groupId, error]) => ({ groupId, ...error }))],
    };
  },
  errorResponse: (request, { errorCode }) => ({ throttleTimeMs: 0, results: groupErrors(request.groupsNames, errorCode) }),
});

function hasSharePositions(shard: GroupShard, groupId: string, context: RequestContext): boolean {
  const partitions = shard.sharePartitions(groupId, context);
  return !isError(partitions) && partitions.size > 0;
}

function groupErrors(groupIds: readonly string[], errorCode: ErrorCode): Result[] {
  return groupIds.map((groupId) => ({ groupId, errorCode }));
}
