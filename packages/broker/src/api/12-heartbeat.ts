/**
 * Heartbeat v0–4: keeps a classic group member's session alive. REBALANCE_IN_PROGRESS tells the member to rejoin.
 *
 * This handler only routes the request to the coordinator shard (`@jackdaw/coordinator`).
 */
import { apis, isError, type HeartbeatResponseDraft } from '@jackdaw/protocol';
import { coordinatorContext, managedShardOf } from './shared/group-requests.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';

export const heartbeatHandler = defineHandler({
  api: apis.heartbeat,
  access: ({ requires }) => requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
  handle: (broker, request, context) => {
    context.connection.isGroupMember = true;
    const shard = managedShardOf(broker, request.groupId);
    if (isError(shard)) return { errorCode: shard };
    return new Promise<HeartbeatResponseDraft>((resolve) => {
      shard.heartbeat(request, coordinatorContext(broker, context), resolve);
    });
  },
  errorResponse: (_request, { errorCode }) => ({ errorCode }),
});
