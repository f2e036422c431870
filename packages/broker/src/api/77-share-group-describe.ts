/**
 * ShareGroupDescribe v1: state, members and assignments of share groups.
 */
import { apis, type ErrorCode, type ShareGroupDescribeResponseDraft } from '@jackdaw/protocol';
import { hasShareGroups } from '../core/groups/share-groups.ts';
import { to } from '../core/security/access-guard.ts';
import { naming } from './dispatch/access-rules.ts';
import { describeGroupsOf, describeTopic } from './shared/described-groups.ts';
import { defineHandler } from './dispatch/handler.ts';

type Group = ShareGroupDescribeResponseDraft['groups'][number];

export const shareGroupDescribeHandler = defineHandler({
  api: apis.shareGroupDescribe,
  access: ({ allOf, requiresOfEach, checkedByHandler }) =>
    allOf(
      requiresOfEach(
        'groupIds',
        'groups',
        naming(to('DESCRIBE', 'GROUP'), (groupId) => groupId),
      ),
      checkedByHandler(describeTopic),
    ),
  cost: { pool: 'listings' },
  handle: (broker, request, context) =>
    describeGroupsOf<Group>({ broker, context }, request, {
      isServed: hasShareGroups(broker.image()),
      describe: (shard, groupIds, now) => shard.describeShareGroups(groupIds, now),
      failed: groupError,
      topicsOf: ({ members }) => [
        ...new Set(members.flatMap(({ assignment }) => assignment.topicPartitions.map(({ topicName }) => topicName))),
      ],
    }),
  errorResponse: (request, { errorCode }) => ({
    throttleTimeMs: 0,
    groups: request.groupIds.map((groupId) => groupError(groupId, errorCode)),
  }),
});

function groupError(groupId: string, errorCode: ErrorCode): Group {
  return { groupId, errorCode, groupState: '', groupEpoch: 0, assignmentEpoch: 0, assignorName: '', members: [] };
}
