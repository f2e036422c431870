/**
 * JoinGroup v0–9: a member enters a classic group; the answer comes when the rebalance is complete.
 *
 * Here only the way to the coordinator is found; everything else is the shard's (`@jackdaw/coordinator`). A broker that
 * does not lead the group's partition answers NOT_COORDINATOR.
 */
import { apis, type JoinGroupResponseDraft } from '@jackdaw/protocol';
import { answerToMember, coordinatorContext, managedShardOf } from './group-requests.ts';
import { to } from '../security/access-guard.ts';
import { defineHandler } from './handler.ts';
import { checkGroupGrowth } from './state-growth.ts';

/** From this version on "no protocol" is null, before it was ''. */
const nullProtocolVersion = 7;

export const joinGroupHandler = defineHandler({
  api: apis.joinGroup,
  access: ({ requires }) => requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
  handle: (broker, request, context) => {
    const shard = managedShardOf(broker, request.groupId);
    if (typeof shard === 'number') return joinGroupError(shard, { memberId: request.memberId, version: context.version });
    const refusal = checkGroupGrowth(broker, context, { kind: 'join', request, clientId: context.clientId });
    if (refusal !== null) return joinGroupError(refusal.errorCode, { memberId: request.memberId, version: context.version });
    // The group keeps the metadata. A view would keep the whole request in memory with it.
    const protocols = request.protocols.map(({ name, metadata }) => ({ name, metadata: new Uint8Array(metadata) }));
    return answerToMember<JoinGroupResponseDraft>(context, (reply) => {
      shard.joinGroup({ ...request, protocols }, coordinatorContext(broker, context), reply);
    });
  },
  refuse: (_request, { errorCode }, { version }) => joinGroupError(errorCode, { memberId: '', version }),
});

function joinGroupError(errorCode: number, { memberId, version }: { memberId: string; version: number }): JoinGroupResponseDraft {
  const protocolName = version >= nullProtocolVersion ? null : '';
  return { errorCode, protocolName, leader: '', memberId, members: [] };
}
