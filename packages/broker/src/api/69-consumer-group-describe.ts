/**
 * ConsumerGroupDescribe v0–1: returns the state, members and assignments of KIP-848 consumer groups.
 */
import { apis, type ConsumerGroupDescribeResponseDraft, type ErrorCode } from '@jackdaw/protocol';
import { hasConsumerGroups } from '../core/groups/consumer-groups.ts';
import { to } from '../core/security/access-guard.ts';
import { naming } from './dispatch/access-rules.ts';
import { describeGroupsOf, describeTopic } from './shared/described-groups.ts';
import { defineHandler } from './dispatch/handler.ts';

type Group = ConsumerGroupDescribeResponseDraft['groups'][number];

export const consumerGroupDescribeHandler = defineHandler({
  api: apis.consumerGroupDescribe,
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
      isServed: hasConsumerGroups(broker.image(), broker.config.view),
      describe: (shard, groupIds, now) => shard.describeConsumerGroups(groupIds, now),
      failed: groupError,
      topicsOf: ({ members }) => [
        ...new Set(
          members
            .flatMap(({ assignment, targetAssignment }) => [assignment, targetAssignment])
            .flatMap(({ topicPartitions }) => topicPartitions.map(({ topicName }) => topicName)),
        ),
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
