/**
 * AlterShareGroupOffsets and DeleteShareGroupOffsets (API keys 91 and 92): reset or delete the start offsets of an empty share
 * group.
 */
import { apis, ErrorCode, errorName, authorizationErrorFor, isError, queueNames, zeroUuid } from '@jackdaw/protocol';
import type {
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponseDraft,
  DeleteShareGroupOffsetsResponseDraft,
} from '@jackdaw/protocol';
import { hasShareGroups } from '../core/groups/share-groups.ts';
import { to } from '../core/security/access-guard.ts';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { coordinatorContext, managedShardOf } from './shared/group-requests.ts';
import { defineHandler, type RequestContext } from './dispatch/handler.ts';
import { findNeededShareGroups } from './shared/needed-resources.ts';
import { checkGroupGrowth } from './shared/state-growth.ts';

const readTopic = to('READ', 'TOPIC');
const topicAuthorizationError = authorizationErrorFor(readTopic.resourceType);

export const alterShareGroupOffsetsHandler = defineHandler({
  api: apis.alterShareGroupOffsets,
  access: ({ allOf, requires, checkedByHandler }) =>
    allOf(
      requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
      checkedByHandler(readTopic),
    ),
  handle: async (broker, request, context) => {
    const shard = shardOf(broker, request.groupId);
    if (isError(shard)) return offsetsError({ errorCode: shard });
    const { allowed, hidden } = splitByAuthorization(request, context);
    const overLimit = checkGroupGrowth(broker, context, { kind: 'shareOffsets', request: allowed });
    if (overLimit !== null) return offsetsError(overLimit);
    const response = await new Promise<AlterShareGroupOffsetsResponseDraft>((resolve) => {
      shard.alterShareGroupOffsets(allowed, coordinatorContext(broker, context), resolve);
    });
    const rejected = hidden.map(({ topicName, partitions }) => ({
      topicName,
      topicId: broker.image().topicIdsByName.get(topicName) ?? zeroUuid,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...topicAuthorizationError })),
    }));
    return { ...response, responses: [...response.responses, ...rejected] };
  },
  errorResponse: (_request, reason) => offsetsError(reason),
});

/** Sets the start offsets of a share group that is mirrored from another cluster. */
export function alterShareOffsetsForBroker(
  broker: BrokerServices,
  request: AlterShareGroupOffsetsRequest,
  version: number,
): Promise<AlterShareGroupOffsetsResponseDraft> {
  const shard = shardOf(broker, request.groupId);
  if (isError(shard)) return Promise.resolve(offsetsError({ errorCode: shard }));
  const context = coordinatorContext(broker, { version, clientId: '', clientHost: '' });
  return new Promise((resolve) => shard.alterShareGroupOffsets(request, context, resolve));
}

export const deleteShareGroupOffsetsHandler = defineHandler({
  api: apis.deleteShareGroupOffsets,
  access: ({ allOf, requires, checkedByHandler }) =>
    allOf(
      requires(to('DELETE', 'GROUP'), ({ groupId }) => groupId),
      checkedByHandler(readTopic),
    ),
  handle: async (broker, request, context) => {
    const { groupId } = request;
    const { allowed, hidden } = splitByAuthorization(request, context);
    const hasJobTopic = allowed.topics.some(({ topicName }) => topicName === queueNames(groupId).topic);
    const needed = hasJobTopic ? (await findNeededShareGroups(broker, [groupId])).get(groupId) : undefined;
    if (needed !== undefined) return offsetsError(needed);
    const shard = shardOf(broker, groupId);
    if (isError(shard)) return offsetsError({ errorCode: shard });
    const response = await new Promise<DeleteShareGroupOffsetsResponseDraft>((resolve) => {
      shard.deleteShareGroupOffsets(allowed, coordinatorContext(broker, context), resolve);
    });
    // A group-level error has no per-topic results.
    if (response.errorCode !== undefined && response.errorCode !== ErrorCode.NONE) return response;
    const rejected = hidden.map(({ topicName }) => ({ topicName, topicId: zeroUuid, ...topicAuthorizationError }));
    return { ...response, responses: [...response.responses, ...rejected] };
  },
  errorResponse: (_request, reason) => offsetsError(reason),
});

/** Splits the request into its authorized part and the topics that the client may not read. */
function splitByAuthorization<
  Topic extends { readonly topicName: string },
  Request extends { readonly topics: readonly Topic[] },
>(
  request: Request & { readonly topics: readonly Topic[] },
  { access }: RequestContext,
): { readonly allowed: Request; readonly hidden: readonly Topic[] } {
  const mayRead = ({ topicName }: Topic): boolean => access.allows(readTopic, topicName);
  const allowed = { ...request, topics: request.topics.filter(mayRead) };
  return { allowed, hidden: request.topics.filter((topic) => !mayRead(topic)) };
}

function shardOf(broker: BrokerServices, groupId: string): ReturnType<typeof managedShardOf> {
  return hasShareGroups(broker.image()) ? managedShardOf(broker, groupId) : ErrorCode.UNSUPPORTED_VERSION;
}

function offsetsError({
  errorCode,
  errorMessage = null,
}: {
  readonly errorCode: ErrorCode;
  readonly errorMessage?: string | null;
}): {
  throttleTimeMs: number;
  errorCode: ErrorCode;
  errorMessage: string;
  responses: never[];
} {
  return { throttleTimeMs: 0, errorCode, errorMessage: errorMessage ?? errorName(errorCode), responses: [] };
}
