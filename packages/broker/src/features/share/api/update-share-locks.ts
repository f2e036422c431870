/**
 * UpdateShareLocks v0, which is Jackdaw-specific: a member acknowledges or renews records without a share session, and regains
 * the locks that it held under an earlier leader. Each partition gets its results once the acknowledgements are persisted.
 */
import { maxMemberIdLength } from '@jackdaw/coordinator';
import { apis, ErrorCode, isError, limitErrorDetails, maxRequestedLockMs } from '@jackdaw/protocol';
import type { ShareLockResult, UpdateShareLocksRequest, UpdateShareLocksResponseDraft } from '@jackdaw/protocol';
import { acknowledgeType, maxDeliveryCount, type LockUpdate } from '@jackdaw/share';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import { defineHandler, type RequestContext } from '../../../api/dispatch/handler.ts';
import { hasShareGroups } from '../../../core/groups/share-groups.ts';
import type { LeaderHint } from '../../../core/replica/topic-lookup.ts';
import { startInSlices } from '../../../runtime/time/start-in-slices.ts';
import type { TopicPartitionId } from '../share-partitions.ts';
import { byTopic, readableTopics, readGroup, readTopic } from './share-requests.ts';

type Records = UpdateShareLocksRequest['topics'][number]['partitions'][number]['records'];

interface PartitionResult extends TopicPartitionId {
  readonly errorCode: ErrorCode;
  readonly results: readonly ShareLockResult[];
}

const maxErrorMessageLength = 2_000;
/** The most locks that a member can hold in a partition: the highest lock limit for retries, and one whole producer batch. */
const maxRecordsPerPartition = 30_000;

export const updateShareLocksHandler = defineHandler({
  api: apis.updateShareLocks,
  access: ({ allOf, requires, checkedByHandler }) =>
    allOf(
      requires(readGroup, ({ groupId }) => groupId),
      checkedByHandler(readTopic),
    ),
  handle: async (broker, request, context) => {
    if (!hasShareGroups(broker.image())) {
      return failed({ errorCode: ErrorCode.UNSUPPORTED_VERSION, errorMessage: 'UpdateShareLocks needs share.version 1.' });
    }
    const { sessions, partitions } = broker.features.shares;
    const { groupId, memberId, previousMemberId } = request;
    const { owner } = context.connection;
    for (const id of [groupId, memberId]) {
      if (id.length > 0 && id.length <= maxMemberIdLength) continue;
      const errorMessage = `A group or member id must have 1 to ${maxMemberIdLength} characters, not ${id.length}.`;
      return failed({ errorCode: ErrorCode.INVALID_REQUEST, errorMessage });
    }
    if ([memberId, previousMemberId ?? memberId].some((id) => (sessions.ownerOf(groupId, id) ?? owner) !== owner)) {
      return failed({ errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED, errorMessage: 'The member belongs to another user.' });
    }
    const all = request.topics.flatMap(({ topicId, partitions: ofTopic }) =>
      ofTopic.map(({ partitionIndex: partition, records }) => ({ topicId, partition, records })),
    );
    const updated = await startInSlices(
      { work: 'UpdateShareLocks', loop: broker },
      all,
      async ({ records, ...topicPartition }) => {
        const outcome = await updatePartition(broker, { request, context }, topicPartition, records);
        return isError(outcome)
          ? { ...topicPartition, errorCode: outcome, results: [] }
          : { ...topicPartition, errorCode: ErrorCode.NONE, results: outcome };
      },
    );
    const toPartition = (index: number, currentLeader: LeaderHint) => {
      const { partition: partitionIndex, errorCode, results } = updated[index] as PartitionResult;
      return { partitionIndex, errorCode, errorMessage: messages.get(errorCode) ?? null, currentLeader, results };
    };
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      acquisitionLockTimeoutMs: partitions.configOf(groupId).recordLockDurationMs,
      ...byTopic(broker, updated, { context, toPartition }),
    };
  },
  errorResponse: (_request, error) => failed(error),
});

const messages: ReadonlyMap<ErrorCode, string> = new Map([
  [ErrorCode.INVALID_RECORD_STATE, 'The group does not allow locks to be renewed. Set share.renew.acknowledge.enable=true.'],
]);

async function updatePartition(
  broker: BrokerServices,
  { request, context }: { readonly request: UpdateShareLocksRequest; readonly context: RequestContext },
  topicPartition: TopicPartitionId,
  records: Records,
): Promise<readonly ShareLockResult[] | ErrorCode> {
  const { partitions, sessions, acknowledgements } = broker.features.shares;
  const { groupId, memberId, previousMemberId, isCheckIn } = request;
  const { owner } = context.connection;
  if (!readableTopics(broker, context)(topicPartition.topicId)) return ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  const { longestBackoffMs, isRenewEnabled } = partitions.configOf(groupId);
  const updates = toUpdates(records, longestBackoffMs);
  if (updates === null) return ErrorCode.INVALID_REQUEST;
  const isRenewal = !isCheckIn && previousMemberId === null && updates.some(({ type }) => type === acknowledgeType.renew);
  if (isRenewal && !isRenewEnabled) return ErrorCode.INVALID_RECORD_STATE;
  const partition = partitions.open(groupId, topicPartition, owner) ?? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  if (isError(partition)) return partition;
  if (isCheckIn) sessions.onCheckIn(groupId, memberId, topicPartition);
  for (const { type } of updates) acknowledgements.records[type] = (acknowledgements.records[type] ?? 0) + 1;
  return await partition.locks.update({ memberId, previousMemberId, updates, isCheckIn }, owner);
}

/** Returns null if the records are malformed. */
function toUpdates(records: Records, longestBackoffMs: number): LockUpdate[] | null {
  if (records.length > maxRecordsPerPartition) return null;
  const updates: LockUpdate[] = [];
  for (const record of records) {
    const { offset, deliveryCount, acknowledgeType: type, releaseDelayMs, deliveryCountLimit, errorMessage } = record;
    const isKnownType = type >= acknowledgeType.accept && type <= acknowledgeType.renew;
    const isAscending = offset > (updates.at(-1)?.offset ?? -1);
    if (!isKnownType || !isAscending || deliveryCount < 1 || deliveryCount > maxDeliveryCount) return null;
    updates.push({
      offset,
      deliveryCount,
      type,
      releaseDelayMs: releaseDelayMs < 0 ? undefined : Math.min(releaseDelayMs, longestBackoffMs),
      deliveryCountLimit: deliveryCountLimit < 1 ? undefined : Math.min(deliveryCountLimit, maxDeliveryCount),
      errorMessage: errorMessage?.slice(0, maxErrorMessageLength),
      errorDetails: record.errorDetails === null ? undefined : limitErrorDetails(record.errorDetails),
      isPostponed: record.isPostponed,
      mayBeBystander: record.mayBeBystander,
      lockMs: record.lockMs < 1 ? undefined : Math.min(record.lockMs, maxRequestedLockMs),
    });
  }
  return updates;
}

function failed(error: { readonly errorCode: ErrorCode; readonly errorMessage?: string | null }): UpdateShareLocksResponseDraft {
  const { errorCode, errorMessage = null } = error;
  return { throttleTimeMs: 0, errorCode, errorMessage, acquisitionLockTimeoutMs: 0, responses: [], nodeEndpoints: [] };
}
