/**
 * Checks requests that add to a group against the broker's budget for coordinator state (`coordinators/state-budget.ts`).
 */
import type { GroupGrowth, RequestContext as CoordinatorContext } from '@jackdaw/coordinator';
import { ErrorCode } from '@jackdaw/protocol';
import { to } from '../security/access-guard.ts';
import type { BrokerServices } from './broker-services.ts';
import { coordinatorContext } from './group-requests.ts';
import type { RequestError, RequestContext } from './handler.ts';

const describeTopic = to('DESCRIBE', 'TOPIC');

/** Returns an error if the request would exceed the budget, and otherwise null. */
export function checkGroupGrowth(
  broker: BrokerServices,
  { connection }: RequestContext,
  growth: GroupGrowth,
): RequestError | null {
  const { groupId } = growth.request;
  const bytes = broker.groups.growthOf(growth);
  const errorMessage = broker.stateBudget.tryGrow(connection.owner, { kind: 'group', id: groupId, bytes });
  if (errorMessage === null) return null;
  return { errorCode: errorCodes[growth.kind], errorMessage };
}

/** Returns the coordinator's context for a request that can make a group derive state from topic metadata. */
export function growingContext(broker: BrokerServices, context: RequestContext, groupId: string): CoordinatorContext {
  const { access } = context;
  const { owner } = context.connection;
  const mayRead = (topic: string): boolean => access.wouldAllow(describeTopic, topic);
  return {
    ...coordinatorContext(broker, context),
    ...(access.isOpen ? {} : { mayRead }),
    tryGrow: (bytes) => broker.stateBudget.tryGrow(owner, { kind: 'group', id: groupId, bytes }),
  };
}

const errorCodes: Readonly<Record<GroupGrowth['kind'], ErrorCode>> = {
  join: ErrorCode.GROUP_MAX_SIZE_REACHED,
  heartbeat: ErrorCode.GROUP_MAX_SIZE_REACHED,
  streamsHeartbeat: ErrorCode.GROUP_MAX_SIZE_REACHED,
  sync: ErrorCode.POLICY_VIOLATION,
  shareOffsets: ErrorCode.POLICY_VIOLATION,
  commit: ErrorCode.INVALID_COMMIT_OFFSET_SIZE,
  transactionalCommit: ErrorCode.INVALID_COMMIT_OFFSET_SIZE,
};
