/**
 * SyncGroup v0–5: the leader of a classic group hands out the assignment, every member waits for its own part.
 *
 * From v5 on a member must say which protocol it takes the group to have: without it INCONSISTENT_GROUP_PROTOCOL, before
 * anything else, as in Kafka. Everything else is the shard's (`@jackdaw/coordinator`).
 */
import { apis, ErrorCode, type SyncGroupResponseDraft } from '@jackdaw/protocol';
import { answerToMember, coordinatorContext, managedShardOf } from './group-requests.ts';
import { to } from '../security/access-guard.ts';
import { defineHandler } from './handler.ts';
import { checkGroupGrowth } from './state-growth.ts';

const protocolVersion = 5;

export const syncGroupHandler = defineHandler({
  api: apis.syncGroup,
  access: ({ requires }) => requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
  handle: (broker, request, context) => {
    const isProtocolMissing = request.protocolType === null || request.protocolName === null;
    if (context.version >= protocolVersion && isProtocolMissing) return syncGroupError(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    const shard = managedShardOf(broker, request.groupId);
    if (typeof shard === 'number') return syncGroupError(shard);
    const refusal = checkGroupGrowth(broker, context, { kind: 'sync', request });
    if (refusal !== null) return syncGroupError(refusal.errorCode);
    // The group keeps the assignments. A view would keep the whole request in memory with them.
    const assignments = request.assignments.map(({ memberId, assignment }) => ({
      memberId,
      assignment: new Uint8Array(assignment),
    }));
    return answerToMember<SyncGroupResponseDraft>(context, (reply) => {
      shard.syncGroup({ ...request, assignments }, coordinatorContext(broker, context), reply);
    });
  },
  refuse: (_request, { errorCode }) => syncGroupError(errorCode),
});

function syncGroupError(errorCode: number): SyncGroupResponseDraft {
  return { errorCode, assignment: new Uint8Array(0) };
}
