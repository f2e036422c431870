/**
 * ShareFetch v1–2: a share group member acquires records, and acknowledges earlier ones (KIP-932).
 *
 * Acknowledgements are processed first, so that the same request can acquire the records that they release. A request that
 * renews locks (KIP-1222) or closes the session fetches no records.
 */
import { maxMemberIdLength } from '@jackdaw/coordinator';
import { apis, ErrorCode, isError, type ShareFetchRequest, type ShareFetchResponseDraft } from '@jackdaw/protocol';
import { hasShareGroups } from '../core/groups/share-groups.ts';
import { acknowledgeAll, type AcknowledgeResult } from '../features/share/acknowledge.ts';
import { awaitRecords } from '../features/share/await-records.ts';
import { fetchRecords, type SharePartitionResult, type ShareFetchResult } from '../features/share/fetch-records.ts';
import { holdRecords } from '../features/share/hold-records.ts';
import { finalEpoch, moveToEnd, type ShareSession } from '../features/share/share-sessions.ts';
import { shortFetchWaitMs } from '../features/usage/usage-service.ts';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { defineHandler, type RequestContext } from './dispatch/handler.ts';
import { byTopic, partitionsOf, readableTopics, readGroup, readTopic } from '../features/share/api/share-requests.ts';

/** The `record_limit` acquire mode. The only other mode, `batch_optimized`, is 0. */
const recordLimitMode = 1;

export const shareFetchHandler = defineHandler({
  api: apis.shareFetch,
  access: ({ allOf, requires, checkedByHandler }) =>
    allOf(
      requires(readGroup, ({ groupId }) => groupId ?? ''),
      checkedByHandler(readTopic),
    ),
  cost: { pool: 'fetches', impliedElements: ({ features }, request) => features.shares.sessions.partitionCountOf(request) },
  handle: async (broker, request, context) => {
    if (!hasShareGroups(broker.image())) return failed({ errorCode: ErrorCode.UNSUPPORTED_VERSION });
    const session = sessionOf(broker, request, context);
    if (session === ErrorCode.SHARE_SESSION_LIMIT_REACHED)
      return failed({ errorCode: session, errorMessage: limitMessage(broker) });
    if (isError(session)) return failed({ errorCode: session });
    const acknowledgements = partitionsOf(request.topics).filter(({ batches }) => batches.length > 0);
    const mayRead = readableTopics(broker, context);
    const options = { session, mayRead, mayRenew: request.isRenewAck, loop: broker, owner: context.connection.owner };
    const acknowledging = acknowledgeAll(broker.features.shares, acknowledgements, options);
    const skipsFetch = request.isRenewAck || request.shareSessionEpoch === finalEpoch;
    const fetching = skipsFetch ? emptyResult : fetchFor(broker, { request, session, context, acknowledging });
    const [acknowledged, fetched] = await Promise.all([acknowledging, fetching]);
    if (request.shareSessionEpoch === finalEpoch) broker.features.shares.sessions.close(session);
    return toResponse(broker, { session, context, acknowledged, fetched });
  },
  errorResponse: (_request, error) => failed(error),
});

const emptyResult: ShareFetchResult = { throttleTimeMs: 0, partitions: [] };

function limitMessage({ features, limits }: BrokerServices): string {
  const { sessions } = features.shares;
  const usage = `This broker has ${sessions.size} share sessions with ${sessions.partitionCount} partitions`;
  const remedy = 'Close consumers, subscribe to fewer topics, or raise group.share.max.share.sessions.';
  return `${usage}. ${remedy} ${limits.explain('shareSessionMemory')}`;
}

function sessionOf(broker: BrokerServices, request: ShareFetchRequest, context: RequestContext): ShareSession | ErrorCode {
  const { groupId, memberId, isRenewAck, maxBytes, minBytes, maxRecords, maxWaitMs, shareSessionEpoch: epoch } = request;
  if (groupId === null || memberId === null || memberId === '') return ErrorCode.INVALID_REQUEST;
  if (groupId.length > maxMemberIdLength || memberId.length > maxMemberIdLength) return ErrorCode.INVALID_REQUEST;
  // Kafka returns this error for an unknown acquire mode.
  if (request.shareAcquireMode < 0 || request.shareAcquireMode > recordLimitMode) return ErrorCode.UNKNOWN_SERVER_ERROR;
  if (isRenewAck && (maxBytes !== 0 || minBytes !== 0 || maxRecords !== 0 || maxWaitMs !== 0)) return ErrorCode.INVALID_REQUEST;
  const added = partitionsOf(request.topics);
  // A new session has no records to acknowledge.
  if (epoch === 0 && added.some(({ batches }) => batches.length > 0)) return ErrorCode.INVALID_REQUEST;
  const forgotten = request.forgottenTopicsData.flatMap(({ topicId, partitions }) =>
    partitions.map((partition) => ({ topicId, partition })),
  );
  const topicPartitions = added.map(({ topicId, partition }) => ({ topicId, partition }));
  return broker.features.shares.sessions.forFetch(
    { groupId, memberId, epoch },
    { added: topicPartitions, forgotten },
    context.connection,
  );
}

interface Fetch {
  readonly request: ShareFetchRequest;
  readonly session: ShareSession;
  readonly context: RequestContext;
  readonly acknowledging: Promise<unknown>;
}

async function fetchFor(broker: BrokerServices, { request, session, context, acknowledging }: Fetch): Promise<ShareFetchResult> {
  const { minBytes, maxBytes, maxRecords, batchSize } = request;
  const maxWaitMs = broker.admission.limitFetchWait(request.maxWaitMs, context.connection.login);
  const { quota, connection } = context;
  const { usage } = broker.features;
  const mayRead = readableTopics(broker, context);
  const fetching = (request.isWaitOnly ? awaitRecords : fetchRecords)(broker, broker.features.shares.partitions, {
    session,
    connection,
    maxWaitMs,
    minBytes,
    maxRecords,
    batchSize,
    maxBytes: Math.min(maxBytes, quota?.maxFetchBytes ?? Infinity),
    isRecordLimit: request.shareAcquireMode === recordLimitMode,
    keepsLocks: request.keepsLocks,
    isolatesCrashes: request.isolatesCrashes,
    mayRead: (topicId) => {
      const isAllowed = mayRead(topicId);
      if (isAllowed) usage.onRead(connection, { topicId }, 0, broker.clock.monotonicMs());
      return isAllowed;
    },
    chargeQuota: (bytes) => quota?.recordFetch(() => bytes) ?? 0,
    refundQuota: (bytes) => quota?.refundFetch(bytes),
  });
  const result = await (maxWaitMs <= shortFetchWaitMs ? fetching : usage.whileWaiting(context, session.partitions, fetching));
  moveToEnd(
    session,
    result.partitions.filter(({ acquired }) => acquired.length > 0),
  );
  const chunks = result.partitions.flatMap(({ records }) => records);
  return (await holdRecords(broker.responseMemory, connection, chunks, acknowledging)) ? result : emptyResult;
}

interface Outcome {
  readonly session: ShareSession;
  readonly context: RequestContext;
  readonly acknowledged: readonly AcknowledgeResult[];
  readonly fetched: ShareFetchResult;
}

/** Builds the response, merging the fetch result and the acknowledgement result of each partition. */
function toResponse(broker: BrokerServices, { session, context, acknowledged, fetched }: Outcome): ShareFetchResponseDraft {
  const parts = new Map<string, { read: SharePartitionResult; acknowledgeErrorCode: ErrorCode }>();
  for (const read of fetched.partitions) parts.set(`${read.topicId}-${read.partition}`, { read, acknowledgeErrorCode: 0 });
  for (const { topicId, partition, errorCode: acknowledgeErrorCode } of acknowledged) {
    const key = `${topicId}-${partition}`;
    const read = parts.get(key)?.read ?? { topicId, partition, errorCode: 0, records: [], acquired: [] };
    parts.set(key, { read, acknowledgeErrorCode });
  }
  const all = [...parts.values()];
  const topicPartitions = all.map(({ read, acknowledgeErrorCode }) => ({
    ...read,
    errorCode: read.errorCode || acknowledgeErrorCode,
  }));
  const toPartition = (index: number, currentLeader: { leaderId: number; leaderEpoch: number }) => {
    const { read, acknowledgeErrorCode } = all[index] as (typeof all)[number];
    const { partition: partitionIndex, errorCode, records, acquired: acquiredRecords } = read;
    return { partitionIndex, errorCode, acknowledgeErrorCode, currentLeader, records, acquiredRecords };
  };
  for (const { topicId, records } of fetched.partitions) {
    const topicName = broker.image().topicsById.get(topicId)?.name;
    if (topicName === undefined) continue;
    const traffic = broker.traffic.of(topicName);
    traffic.fetchRequests++;
    const bytes = records.reduce((sum, { length }) => sum + length, 0);
    traffic.bytesOut += bytes;
    if (bytes > 0) broker.features.usage.onRead(context.connection, { topicId }, bytes, context.receivedMs);
  }
  return {
    throttleTimeMs: fetched.throttleTimeMs,
    errorCode: ErrorCode.NONE,
    acquisitionLockTimeoutMs: broker.features.shares.partitions.configOf(session.groupId).recordLockDurationMs,
    ...byTopic(broker, topicPartitions, { context, toPartition }),
  };
}

function failed(error: { readonly errorCode: ErrorCode; readonly errorMessage?: string | null }): ShareFetchResponseDraft {
  const { errorCode, errorMessage = null } = error;
  return { throttleTimeMs: 0, errorCode, errorMessage, acquisitionLockTimeoutMs: 0, responses: [], nodeEndpoints: [] };
}
