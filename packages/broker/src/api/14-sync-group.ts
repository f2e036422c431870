/**
 * SyncGroup v0–5: the leader of a classic group submits the assignment, and each member waits for its part of it.
 *
 * From v5, the request must name the group's protocol. As in Kafka, INCONSISTENT_GROUP_PROTOCOL is returned before any other
 * check if it does not. The coordinator shard does the rest (`@jackdaw/coordinator`).
 */
import { apis, ErrorCode, isError, type SyncGroupResponseDraft } from '@jackdaw/protocol';
import { awaitGroupResponse, coordinatorContext, managedShardOf } from './shared/group-requests.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { checkGroupGrowth } from './shared/state-growth.ts';

const protocolVersion = 5;

export const syncGroupHandler = defineHandler({
  api: apis.syncGroup,
  access: ({ requires }) => requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
  handle: (broker, request, context) => {
    context.connection.isGroupMember = true;
    const isProtocolMissing = request.protocolType === null || request.protocolName === null;
    if (context.version >= protocolVersion && isProtocolMissing) return syncGroupError(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    const shard = managedShardOf(broker, request.groupId);
    if (isError(shard)) return syncGroupError(shard);
    const error = checkGroupGrowth(broker, context, { kind: 'sync', request });
    if (error !== null) return syncGroupError(error.errorCode);
    // Copy the assignments, because the group retains them and a view would keep the whole request buffer alive.
    const assignments = request.assignments.map(({ memberId, assignment }) => ({
      memberId,
      assignment: new Uint8Array(assignment),
    }));
    const mayHaveKeptGeneration = broker.workarounds.kafkajs.mayHaveKeptGeneration(context.connection, context.version);
    return awaitGroupResponse<SyncGroupResponseDraft>(context, (reply) => {
      shard.syncGroup({ ...request, assignments }, { ...coordinatorContext(broker, context), mayHaveKeptGeneration }, reply);
    });
  },
  errorResponse: (_request, { errorCode }) => syncGroupError(errorCode),
});

function syncGroupError(errorCode: ErrorCode): SyncGroupResponseDraft {
  return { errorCode, assignment: new Uint8Array(0) };
}
