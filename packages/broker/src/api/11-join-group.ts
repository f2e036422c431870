/**
 * JoinGroup v0–9: a member joins a classic group. The response is sent when the join phase of the rebalance completes.
 *
 * This handler only routes the request to the coordinator shard (`@jackdaw/coordinator`). A broker that does not lead the
 * group's partition returns NOT_COORDINATOR.
 */
import { apis, ErrorCode, isError, type JoinGroupResponseDraft } from '@jackdaw/protocol';
import { awaitGroupResponse, managedShardOf } from './shared/group-requests.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { checkGroupGrowth, growingContext } from './shared/state-growth.ts';

/** From this version on, a missing protocol name is encoded as null instead of ''. */
const nullProtocolVersion = 7;

export const joinGroupHandler = defineHandler({
  api: apis.joinGroup,
  access: ({ requires }) => requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
  handle: (broker, request, context) => {
    const shard = managedShardOf(broker, request.groupId);
    if (isError(shard)) return joinGroupError(shard, { memberId: request.memberId, version: context.version });
    const isLoading = !broker.groups.isLoaded(broker.groups.partitionOf(request.groupId) ?? -1);
    if (isLoading && broker.workarounds.kafkajs.shouldHideLoading(context.connection, context.version)) {
      return joinGroupError(ErrorCode.NOT_COORDINATOR, { memberId: request.memberId, version: context.version });
    }
    const error = checkGroupGrowth(broker, context, { kind: 'join', request, clientId: context.clientId });
    if (error !== null) return joinGroupError(error.errorCode, { memberId: request.memberId, version: context.version });
    // Copy the metadata, because the group retains it and a view would keep the whole request buffer alive.
    const protocols = request.protocols.map(({ name, metadata }) => ({ name, metadata: new Uint8Array(metadata) }));
    const shouldKeepGeneration = (): boolean =>
      broker.workarounds.kafkajs.shouldKeepGeneration(context.connection, context.version);
    return awaitGroupResponse<JoinGroupResponseDraft>(context, (reply) => {
      shard.joinGroup(
        { ...request, protocols },
        { ...growingContext(broker, context, request.groupId), shouldKeepGeneration },
        reply,
      );
    });
  },
  errorResponse: (_request, { errorCode }, { version }) => joinGroupError(errorCode, { memberId: '', version }),
});

function joinGroupError(
  errorCode: ErrorCode,
  { memberId, version }: { memberId: string; version: number },
): JoinGroupResponseDraft {
  const protocolName = version >= nullProtocolVersion ? null : '';
  return { errorCode, protocolName, leader: '', memberId, members: [] };
}
