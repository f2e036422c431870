/**
 * ConsumerGroupHeartbeat v0–1: a member joins, stays in or leaves a KIP-848 consumer group, and receives its assignment.
 *
 * The client needs DESCRIBE on every topic that it subscribes to by name, or the whole request is rejected. A regular
 * expression matches only topics that the member may describe.
 *
 * A heartbeat with a new regular expression runs in the pattern scheduler, where it compiles the expression and begins to match.
 * All further matching runs there in the background, and a later heartbeat applies the result.
 */
import {
  apis,
  ErrorCode,
  authorizationErrorFor,
  isError,
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponseDraft,
} from '@jackdaw/protocol';
import { hasConsumerGroups } from '../core/groups/consumer-groups.ts';
import { to } from '../core/security/access-guard.ts';
import { tooManyPatternsMessage } from '../runtime/time/pattern-scheduler.ts';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { defineHandler, type RequestContext } from './dispatch/handler.ts';
import { checkGroupGrowth, growingContext } from './shared/state-growth.ts';

const readGroup = to('READ', 'GROUP');
const describeTopic = to('DESCRIBE', 'TOPIC');

export const consumerGroupHeartbeatHandler = defineHandler({
  api: apis.consumerGroupHeartbeat,
  access: ({ allOf, requires, checkedByHandler }) =>
    allOf(
      requires(readGroup, ({ groupId }) => groupId),
      checkedByHandler(describeTopic),
    ),
  handle: async (broker, request, context) => {
    const { access } = context;
    context.connection.isGroupMember = true;
    if (!hasConsumerGroups(broker.image(), broker.config.view))
      return heartbeatError({ errorCode: ErrorCode.UNSUPPORTED_VERSION });
    const hidden = request.subscribedTopicNames?.filter((topic) => !access.allows(describeTopic, topic)) ?? [];
    if (hidden.length > 0) return heartbeatError(authorizationErrorFor(describeTopic.resourceType));
    const shard = broker.groups.shardOf(request.groupId);
    if (isError(shard)) return heartbeatError({ errorCode: shard });
    const pattern = request.subscribedTopicRegex ?? '';
    if (pattern === '' || !shard.isNewPattern(request.groupId, pattern)) return heartbeat(broker, request, context, true);
    const { connection } = context;
    const outcome = await broker.patterns.run(
      { next: () => ({ done: true, value: heartbeat(broker, request, context, false) }) },
      { owner: connection.owner, isCancelled: () => connection.isClosed },
    );
    if (outcome.kind === 'done') return outcome.value;
    // The pattern scheduler did not run the heartbeat. Clients retry after this error without looking for another coordinator.
    return heartbeatError({ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, errorMessage: tooManyPatternsMessage });
  },
  errorResponse: (_request, error) => heartbeatError(error),
});

async function heartbeat(
  broker: BrokerServices,
  request: ConsumerGroupHeartbeatRequest,
  context: RequestContext,
  defersMatching: boolean,
): Promise<ConsumerGroupHeartbeatResponseDraft> {
  const { connection } = context;
  const shard = broker.groups.shardOf(request.groupId);
  if (isError(shard)) return heartbeatError({ errorCode: shard });
  const error = checkGroupGrowth(broker, context, { kind: 'heartbeat', request, clientId: context.clientId });
  if (error !== null) return heartbeatError(error);
  const call = { ...growingContext(broker, context, request.groupId), defersMatching };
  const response = await new Promise<ConsumerGroupHeartbeatResponseDraft>((resolve) => {
    shard.consumerGroupHeartbeat(request, call, resolve);
  });
  if (response.errorCode === ErrorCode.NONE && shard.isMatching(request.groupId)) {
    const { groupId } = request;
    const next = () => ({ done: !shard.continueMatching(groupId), value: undefined });
    // Continue matching the group's regular expressions in the background. If the queue is full, a later heartbeat tries again.
    broker.patterns.runInBackground({ next }, connection.owner, groupId);
  }
  return response;
}

function heartbeatError({
  errorCode,
  errorMessage = null,
}: {
  readonly errorCode: ErrorCode;
  readonly errorMessage?: string | null;
}): ConsumerGroupHeartbeatResponseDraft {
  return { throttleTimeMs: 0, errorCode, errorMessage, memberEpoch: 0, heartbeatIntervalMs: 0 };
}
