/**
 * LeaveGroup v0–5: removes one member (v0–2) or several (v3+) from a classic group. Administrators use v3+ to remove static
 * members.
 *
 * This handler only routes the request to the coordinator shard (`@jackdaw/coordinator`).
 */
import { apis, isError, type LeaveGroupResponseDraft } from '@jackdaw/protocol';
import { coordinatorContext, managedShardOf } from './shared/group-requests.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';

export const leaveGroupHandler = defineHandler({
  api: apis.leaveGroup,
  access: ({ requires }) => requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
  handle: (broker, request, context) => {
    const shard = managedShardOf(broker, request.groupId);
    if (isError(shard)) return { errorCode: shard };
    return new Promise<LeaveGroupResponseDraft>((resolve) => {
      shard.leaveGroup(request, coordinatorContext(broker, context), resolve);
    });
  },
  errorResponse: (_request, { errorCode }) => ({ errorCode }),
});
