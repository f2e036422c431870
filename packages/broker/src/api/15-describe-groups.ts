/**
 * DescribeGroups v0–6: returns the state and members of classic groups, each from its coordinator shard.
 *
 * v3+ can request authorized operations, which are included for groups without an error. An unknown group is reported as
 * "Dead", and from v6 with GROUP_ID_NOT_FOUND (KIP-1043).
 */
import type { RequestContext as CoordinatorContext } from '@jackdaw/coordinator';
import { apis, isError, type DescribeGroupsRequest, type DescribeGroupsResponseDraft, ErrorCode } from '@jackdaw/protocol';
import { groupOperations } from './shared/authorized-operations.ts';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { coordinatorContext, groupsByShard } from './shared/group-requests.ts';
import { naming } from './dispatch/access-rules.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';

type Group = DescribeGroupsResponseDraft['groups'][number];

export const describeGroupsHandler = defineHandler({
  api: apis.describeGroups,
  access: ({ requiresOfEach }) =>
    requiresOfEach(
      'groups',
      'groups',
      naming(to('DESCRIBE', 'GROUP'), (groupId) => groupId),
    ),
  cost: { pool: 'listings' },
  handle: (broker, request, context) => {
    const groups = describe(broker, request, coordinatorContext(broker, context));
    if (!request.includeAuthorizedOperations) return { groups };
    return {
      groups: groups.map((group) =>
        group.errorCode === ErrorCode.NONE
          ? { ...group, authorizedOperations: groupOperations(context.access, group.groupId) }
          : group,
      ),
    };
  },
  errorResponse: (request, { errorCode }) => ({ groups: request.groups.map((groupId) => groupError(groupId, errorCode)) }),
});

/** Describes groups for a broker's schema registry, which needs to know whether another registry is writing. */
export function describeGroupsForBroker(
  broker: BrokerServices,
  request: DescribeGroupsRequest,
  apiVersion: number,
): Promise<DescribeGroupsResponseDraft> {
  const context = { ...broker.groups.now(), clientId: '', clientHost: '', apiVersion };
  return Promise.resolve({ groups: describe(broker, request, context) });
}

function describe(broker: BrokerServices, { groups }: DescribeGroupsRequest, context: CoordinatorContext): Group[] {
  // Deduplicate the ids, because a group's description can be a thousand times larger than its id.
  return [...groupsByShard(broker, [...new Set(groups)])].flatMap(([shard, groupIds]): Group[] =>
    isError(shard) ? groupIds.map((groupId) => groupError(groupId, shard)) : shard.describeGroups(groupIds, context),
  );
}

function groupError(groupId: string, errorCode: ErrorCode): Group {
  return { groupId, errorCode, groupState: '', protocolType: '', protocolData: '', members: [] };
}
