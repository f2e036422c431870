/**
 * Checks requests that add to a group against the pool `coordinatorState` (`StateMemory` in `@jackdaw/coordinator`).
 */
import { memoryFullError, type GroupGrowth, type RequestContext as CoordinatorContext } from '@jackdaw/coordinator';
import { ErrorCode } from '@jackdaw/protocol';
import { to } from '../../core/security/access-guard.ts';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import { coordinatorContext } from './group-requests.ts';
import type { RequestError, RequestContext } from '../dispatch/handler.ts';

const describeTopic = to('DESCRIBE', 'TOPIC');

/** Returns an error if the request would exceed the pool, and otherwise null. */
export function checkGroupGrowth(
  broker: BrokerServices,
  { connection }: RequestContext,
  growth: GroupGrowth,
): RequestError | null {
  const { groupId } = growth.request;
  const bytes = broker.groups.growthOf(growth);
  const errorMessage = broker.groups.tryGrow(groupId, connection.owner, bytes);
  if (errorMessage === null) return null;
  return { errorCode: errorCodes[growth.kind] ?? memoryFullError, errorMessage };
}

/** Returns the coordinator's context for a request that can make a group derive state from topic metadata. */
export function growingContext(broker: BrokerServices, context: RequestContext, groupId: string): CoordinatorContext {
  const { access } = context;
  const { owner } = context.connection;
  const mayRead = (topic: string): boolean => access.wouldAllow(describeTopic, topic);
  return {
    ...coordinatorContext(broker, context),
    ...(access.isOpen ? {} : { mayRead }),
    tryGrow: (bytes) => broker.groups.tryGrow(groupId, owner, bytes),
  };
}

const errorCodes: Partial<Record<GroupGrowth['kind'], ErrorCode>> = {
  // Kafka never returns COORDINATOR_LOAD_IN_PROGRESS for a SyncGroup, so use an error that makes the member rejoin.
  sync: ErrorCode.REBALANCE_IN_PROGRESS,
  // This request comes from an administrator, so use a non-retriable error, whose message the tool then shows.
  shareOffsets: ErrorCode.POLICY_VIOLATION,
};
