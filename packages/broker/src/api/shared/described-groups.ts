/**
 * Logic shared by the describe APIs of consumer, share and streams groups. Each group is described by its coordinator shard. If
 * the client may not describe one of a group's topics, the whole group gets an error, because a partial description would look
 * complete.
 */
import type { GroupShard, RequestContext as CoordinatorContext } from '@jackdaw/coordinator';
import { ErrorCode, authorizationErrorFor, isError } from '@jackdaw/protocol';
import { to } from '../../core/security/access-guard.ts';
import { groupOperations } from './authorized-operations.ts';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import { coordinatorContext, groupsByShard } from './group-requests.ts';
import type { RequestContext } from '../dispatch/handler.ts';

interface DescribedGroup {
  readonly groupId: string;
  readonly errorCode: number;
  readonly errorMessage?: string | null | undefined;
  readonly authorizedOperations?: number | undefined;
}

/** The operations that differ between group types. */
export interface GroupDescription<Group extends DescribedGroup> {
  readonly isServed: boolean;
  readonly describe: (shard: GroupShard, groupIds: readonly string[], context: CoordinatorContext) => readonly Group[];
  readonly failed: (groupId: string, errorCode: ErrorCode) => Group;
  readonly topicsOf: (group: Group) => readonly string[];
}

export const describeTopic = to('DESCRIBE', 'TOPIC');

export function describeGroupsOf<Group extends DescribedGroup>(
  { broker, context }: { readonly broker: BrokerServices; readonly context: RequestContext },
  request: { readonly groupIds: readonly string[]; readonly includeAuthorizedOperations: boolean },
  { isServed, describe, failed, topicsOf }: GroupDescription<Group>,
): { throttleTimeMs: number; groups: Group[] } {
  const groupIds = [...new Set(request.groupIds)];
  if (!isServed) {
    return { throttleTimeMs: 0, groups: groupIds.map((groupId) => failed(groupId, ErrorCode.UNSUPPORTED_VERSION)) };
  }
  const nameless = groupIds.filter((groupId) => groupId === '').map((groupId) => failed(groupId, ErrorCode.INVALID_GROUP_ID));
  const named = groupIds.filter((groupId) => groupId !== '');
  const { access } = context;
  const withoutHidden = (group: Group): Group => {
    if (access.isOpen || topicsOf(group).every((topic) => access.allows(describeTopic, topic))) return group;
    const { errorCode } = authorizationErrorFor(describeTopic.resourceType);
    return {
      ...failed(group.groupId, errorCode),
      errorMessage: 'The group has topics that this client is not authorized to describe.',
    };
  };
  const groups = [...groupsByShard(broker, named)]
    .flatMap(([shard, ofShard]) =>
      isError(shard)
        ? ofShard.map((groupId) => failed(groupId, shard))
        : describe(shard, ofShard, coordinatorContext(broker, context)),
    )
    .map(withoutHidden)
    .concat(nameless);
  if (!request.includeAuthorizedOperations) return { throttleTimeMs: 0, groups };
  const withOperations = groups.map((group) =>
    group.errorCode === ErrorCode.NONE ? { ...group, authorizedOperations: groupOperations(access, group.groupId) } : group,
  );
  return { throttleTimeMs: 0, groups: withOperations };
}
