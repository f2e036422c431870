/**
 * ShareGroupHeartbeat v1: a member joins, stays in or leaves a share group, and receives its assignment.
 *
 * The client needs DESCRIBE on every subscribed topic, or the whole request is rejected.
 */
import { apis, ErrorCode, authorizationErrorFor, isError, type ShareGroupHeartbeatResponseDraft } from '@jackdaw/protocol';
import { hasShareGroups } from '../core/groups/share-groups.ts';
import { to } from '../core/security/access-guard.ts';
import { describeTopic } from './shared/described-groups.ts';
import { defineHandler } from './dispatch/handler.ts';
import { checkGroupGrowth, growingContext } from './shared/state-growth.ts';

const unsupported = { errorCode: ErrorCode.UNSUPPORTED_VERSION };

export const shareGroupHeartbeatHandler = defineHandler({
  api: apis.shareGroupHeartbeat,
  access: ({ allOf, requires, checkedByHandler }) =>
    allOf(
      requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
      checkedByHandler(describeTopic),
    ),
  handle: (broker, request, context) => {
    const { access } = context;
    if (!hasShareGroups(broker.image())) return heartbeatError(unsupported);
    const mayDescribe = (topic: string): boolean => access.allows(describeTopic, topic);
    if (request.subscribedTopicNames?.every(mayDescribe) === false)
      return heartbeatError(authorizationErrorFor(describeTopic.resourceType));
    const shard = broker.groups.shardOf(request.groupId);
    if (isError(shard)) return heartbeatError({ errorCode: shard });
    const error = checkGroupGrowth(broker, context, { kind: 'heartbeat', request, clientId: context.clientId });
    if (error !== null) return heartbeatError(error);
    return new Promise<ShareGroupHeartbeatResponseDraft>((resolve) => {
      shard.shareGroupHeartbeat(request, growingContext(broker, context, request.groupId), resolve);
    });
  },
  errorResponse: (_request, error) => heartbeatError(error),
});

interface HeartbeatFailure {
  readonly errorCode: ErrorCode;
  readonly errorMessage?: string | null;
}

function heartbeatError({ errorCode, errorMessage = null }: HeartbeatFailure): ShareGroupHeartbeatResponseDraft {
  return { throttleTimeMs: 0, errorCode, errorMessage, memberEpoch: 0, heartbeatIntervalMs: 0 };
}
