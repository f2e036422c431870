/**
 * StreamsGroupTopologyDescriptionUpdate v0: a member of a streams group sends the application's processing graph (KIP-1331).
 */
import { apis, ErrorCode, isError } from '@jackdaw/protocol';
import { reasonStreamsGroupsDisabled } from '../core/groups/streams-groups.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { growingContext } from './shared/state-growth.ts';

export const streamsGroupTopologyDescriptionUpdateHandler = defineHandler({
  api: apis.streamsGroupTopologyDescriptionUpdate,
  access: ({ requires }) => requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
  handle: (broker, request, context) => {
    const disabled = reasonStreamsGroupsDisabled(broker.image(), broker.config.view);
    if (disabled !== null) return { throttleTimeMs: 0, errorCode: ErrorCode.UNSUPPORTED_VERSION, errorMessage: disabled };
    const shard = broker.groups.shardOf(request.groupId);
    if (isError(shard)) return { throttleTimeMs: 0, errorCode: shard };
    const error = shard.updateTopologyDescription(request, growingContext(broker, context, request.groupId));
    if (error === null) return { throttleTimeMs: 0, errorCode: ErrorCode.NONE };
    return { throttleTimeMs: 0, errorCode: error.errorCode, errorMessage: error.errorMessage === '' ? null : error.errorMessage };
  },
  errorResponse: (_request, { errorCode, errorMessage }) => ({ throttleTimeMs: 0, errorCode, errorMessage }),
});
