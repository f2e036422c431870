/**
 * AlterShareGroupOffsets and DeleteShareGroupOffsets (API keys 91 and 92): reset or delete the start offsets of an empty share
 * group.
 */
import { apis, ErrorCode, errorName, refusalFor, zeroUuid } from '@jackdaw/protocol';
import type { AlterShareGroupOffsetsResponseDraft, DeleteShareGroupOffsetsResponseDraft } from '@jackdaw/protocol';
import { hasShareGroups } from '../groups/share-groups.ts';
import { to } from '../security/access-guard.ts';
import type { BrokerServices } from './broker-services.ts';
import { coordinatorContext, managedShardOf } from './group-requests.ts';
import { defineHandler, type RequestContext } from './handler.ts';
import { checkGroupGrowth } from './state-growth.ts';

const readTopic = to('READ', 'TOPIC');
const refusal = refusalFor(readTopic.resourceType);

export const alterShareGroupOffsetsHandler = defineHandler({
  api: apis.alterShareGroupOffsets,
  access: ({ inTurn, requires, askedByHandler }) =>
    inTurn(
      requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
      askedByHandler(readTopic),
    ),
  handle: async (broker, request, context) => {
    const shard = shardOf(broker, request.groupId);
    if (typeof shard === 'number') return offsetsError({ errorCode: shard });
    const { allowed, hidden } = byRights(request, context);
    const overLimit = checkGroupGrowth(broker, context, { kind: 'shareOffsets', request: allowed });
    if (overLimit !== null) return offsetsError(overLimit);
    const answer = await new Promise<AlterShareGroupOffsetsResponseDraft>((resolve) => {
      shard.alterShareGroupOffsets(allowed, coordinatorContext(broker, context), resolve);
    });
    const refused = hidden.map(({ topicName, partitions }) => ({
      topicName,
      topicId: broker.image().topicIdsByName.get(topicName) ?? zeroUuid,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...refusal })),
    }));
    return { ...answer, responses: [...answer.responses, ...refused] };
  },
  refuse: (_request, reason) => offsetsError(reason),
});

export const deleteShareGroupOffsetsHandler = defineHandler({
  api: apis.deleteShareGroupOffsets,
  access: ({ inTurn, requires, askedByHandler }) =>
    inTurn(
      requires(to('DELETE', 'GROUP'), ({ groupId }) => groupId),
      askedByHandler(readTopic),
    ),
  handle: async (broker, request, context) => {
    const shard = shardOf(broker, request.groupId);
    if (typeof shard === 'number') return offsetsError({ errorCode: shard });
    const { allowed, hidden } = byRights(request, context);
    const answer = await new Promise<DeleteShareGroupOffsetsResponseDraft>((resolve) => {
      shard.deleteShareGroupOffsets(allowed, coordinatorContext(broker, context), resolve);
    });
    // A group-level error has no per-topic results.
    if (answer.errorCode !== undefined && answer.errorCode !== ErrorCode.NONE) return answer;
    const refused = hidden.map(({ topicName }) => ({ topicName, topicId: zeroUuid, ...refusal }));
    return { ...answer, responses: [...answer.responses, ...refused] };
  },
  refuse: (_request, reason) => offsetsError(reason),
});

/** Splits the request into its authorized part and the topics that the client may not read. */
function byRights<Topic extends { readonly topicName: string }, Request extends { readonly topics: readonly Topic[] }>(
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
  readonly errorCode: number;
  readonly errorMessage?: string | null;
}): {
  throttleTimeMs: number;
  errorCode: number;
  errorMessage: string;
  responses: never[];
} {
  return { throttleTimeMs: 0, errorCode, errorMessage: errorMessage ?? errorName(errorCode), responses: [] };
}
