/**
 * ShareAcknowledge v1–2: a share group member acknowledges records without fetching more (KIP-932).
 *
 * Each partition gets its own result once the acknowledgements are persisted. The final epoch closes the session and releases
 * the member's remaining records.
 */
import { apis, ErrorCode, isError, type ShareAcknowledgeResponseDraft } from '@jackdaw/protocol';
import { hasShareGroups } from '../core/groups/share-groups.ts';
import { acknowledgeAll } from '../features/share/acknowledge.ts';
import { finalEpoch } from '../features/share/share-sessions.ts';
import { defineHandler } from './dispatch/handler.ts';
import { byTopic, partitionsOf, readableTopics, readGroup, readTopic } from '../features/share/api/share-requests.ts';

export const shareAcknowledgeHandler = defineHandler({
  api: apis.shareAcknowledge,
  access: ({ allOf, requires, checkedByHandler }) =>
    allOf(
      requires(readGroup, ({ groupId }) => groupId ?? ''),
      checkedByHandler(readTopic),
    ),
  handle: async (broker, request, context) => {
    if (!hasShareGroups(broker.image())) return failed({ errorCode: ErrorCode.UNSUPPORTED_VERSION });
    const { shares } = broker.features;
    const { groupId, memberId, shareSessionEpoch: epoch, isRenewAck: mayRenew } = request;
    const isNamed = groupId !== null && memberId !== null && memberId !== '';
    if (!isNamed) return failed({ errorCode: ErrorCode.INVALID_REQUEST });
    const session = shares.sessions.forAcknowledge({ groupId, memberId, epoch }, context.connection.owner);
    if (isError(session)) return failed({ errorCode: session });
    const mayRead = readableTopics(broker, context);
    const options = { session, mayRead, mayRenew, loop: broker, owner: context.connection.owner };
    const results = await acknowledgeAll(shares, partitionsOf(request.topics), options);
    if (epoch === finalEpoch) shares.sessions.close(session);
    const toPartition = (index: number, currentLeader: { leaderId: number; leaderEpoch: number }) => {
      const { partition: partitionIndex, errorCode } = results[index] as (typeof results)[number];
      return { partitionIndex, errorCode, currentLeader };
    };
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      acquisitionLockTimeoutMs: shares.partitions.configOf(groupId).recordLockDurationMs,
      ...byTopic(broker, results, { context, toPartition }),
    };
  },
  errorResponse: (_request, error) => failed(error),
});

function failed(error: { readonly errorCode: ErrorCode; readonly errorMessage?: string | null }): ShareAcknowledgeResponseDraft {
  const { errorCode, errorMessage = null } = error;
  return { throttleTimeMs: 0, errorCode, errorMessage, acquisitionLockTimeoutMs: 0, responses: [], nodeEndpoints: [] };
}
