/**
 * StreamsGroupDescribe v0–1: returns the state, topology, members and tasks of streams groups.
 */
import { topicsOfSubtopologies } from '@jackdaw/coordinator';
import { apis, type ErrorCode, type StreamsGroupDescribeResponseDraft } from '@jackdaw/protocol';
import { reasonStreamsGroupsDisabled } from '../core/groups/streams-groups.ts';
import { to } from '../core/security/access-guard.ts';
import { naming } from './dispatch/access-rules.ts';
import { describeGroupsOf, describeTopic } from './shared/described-groups.ts';
import { defineHandler } from './dispatch/handler.ts';

type Group = StreamsGroupDescribeResponseDraft['groups'][number];

export const streamsGroupDescribeHandler = defineHandler({
  api: apis.streamsGroupDescribe,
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
      isServed: reasonStreamsGroupsDisabled(broker.image(), broker.config.view) === null,
      describe: (shard, groupIds, now) => shard.describeStreamsGroups(groupIds, now, request),
      failed: groupError,
      topicsOf: ({ topology }) => topicsOfSubtopologies(topology?.subtopologies ?? []),
    }),
  errorResponse: (request, { errorCode }) => ({
    throttleTimeMs: 0,
    groups: request.groupIds.map((groupId) => groupError(groupId, errorCode)),
  }),
});

function groupError(groupId: string, errorCode: ErrorCode): Group {
  return { groupId, errorCode, groupState: '', groupEpoch: 0, assignmentEpoch: 0, members: [] };
}
