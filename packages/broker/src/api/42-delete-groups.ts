/**
 * DeleteGroups v0–3: deletes empty groups and their committed offsets, each on its coordinator shard. v3's error message is
 * only for failures of Kafka's topology description plug-in, so it is never set.
 */
import type { GroupShard } from '@jackdaw/coordinator';
import { apis, isError, type DeleteGroupsResponseDraft, type ErrorCode } from '@jackdaw/protocol';
import { coordinatorContext, groupsByShard } from './shared/group-requests.ts';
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
    const now = coordinatorContext(broker, context);
    const deleteOf = (shard: GroupShard, groupIds: readonly string[]): Promise<readonly Result[]> =>
      new Promise((resolve) => shard.deleteGroups(groupIds, now, resolve));
    const results = await Promise.all(
      [...groupsByShard(broker, new Set(request.groupsNames))].map(async ([shard, groupIds]) =>
        isError(shard) ? groupErrors(groupIds, shard) : deleteOf(shard, groupIds),
      ),
    );
    return { throttleTimeMs: 0, results: results.flat() };
  },
  errorResponse: (request, { errorCode }) => ({ throttleTimeMs: 0, results: groupErrors(request.groupsNames, errorCode) }),
});

function groupErrors(groupIds: readonly string[], errorCode: ErrorCode): Result[] {
  return groupIds.map((groupId) => ({ groupId, errorCode }));
}
