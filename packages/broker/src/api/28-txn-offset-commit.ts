/**
 * TxnOffsetCommit v0–6: commits a group's offsets as part of a transaction. v6 identifies topics by id.
 *
 * A transaction's first commit to a `__consumer_offsets` partition is verified like any other first batch. From v5, the broker
 * also adds the partition to the transaction (KIP-890).
 */
import { apis, ErrorCode, isError, toErrorCode } from '@jackdaw/protocol';
import type { TxnOffsetCommitRequest, TxnOffsetCommitResponseDraft } from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { offsetsTopic } from '../core/groups/group-service.ts';
import { to } from '../core/security/access-guard.ts';
import { verifyTransaction } from '../core/transactions/verify-transaction.ts';
import { naming } from './dispatch/access-rules.ts';
import { coordinatorContext } from './shared/group-requests.ts';
import { defineHandler } from './dispatch/handler.ts';
import { topicNameOf } from '../core/replica/topic-lookup.ts';
import { checkGroupGrowth } from './shared/state-growth.ts';

const firstVersionWithAbortable = 4;
const firstVersionThatAdds = 5;
/** Older producers treat COORDINATOR_LOAD_IN_PROGRESS as fatal. */
const firstVersionWithLoading = 2;

export const txnOffsetCommitHandler = defineHandler({
  api: apis.txnOffsetCommit,
  access: ({ requires, requiresOfEach, allOf }) =>
    allOf(
      allOf(
        requires(to('WRITE', 'TRANSACTIONAL_ID'), ({ transactionalId }) => transactionalId),
        requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
      ),
      requiresOfEach('topics', 'topics', naming(to('READ', 'TOPIC'), topicNameOf)),
    ),
  handle: async (broker, request, context) => {
    const { version } = context;
    const rejection = await maybeVerifyTransaction(broker, request, version, context.connection.owner);
    if (rejection !== ErrorCode.NONE) return offsetsError(request, errorFor(rejection, version));
    const shard = broker.groups.shardOf(request.groupId);
    if (isError(shard)) return offsetsError(request, errorFor(shard, version));
    const overLimit = checkGroupGrowth(broker, context, { kind: 'transactionalCommit', request });
    if (overLimit !== null) return offsetsError(request, overLimit.errorCode);
    return await new Promise<TxnOffsetCommitResponseDraft>((resolve) => {
      const { connection } = context;
      const { connectedAtMs } = connection;
      shard.transactionalCommit(request, { ...coordinatorContext(broker, context), connection, connectedAtMs }, (response) => {
        for (const { partitions } of response.topics) {
          for (const partition of partitions) partition.errorCode = errorFor(toErrorCode(partition.errorCode), version);
        }
        resolve(response);
      });
    });
  },
  errorResponse: (request, { errorCode }) => offsetsError(request, errorCode),
});

/**
 * Verifies that the offsets partition is in the transaction, or adds it, and returns an error code. The caller must append in
 * the same event-loop turn (C7).
 */
async function maybeVerifyTransaction(
  broker: BrokerServices,
  request: TxnOffsetCommitRequest,
  version: number,
  owner: string,
): Promise<ErrorCode> {
  const { transactionalId, producerId, producerEpoch, groupId } = request;
  const partition = broker.groups.partitionOf(groupId);
  const producers = broker.groups.producersOf(groupId);
  if (partition === null || producers === null) return ErrorCode.NOT_COORDINATOR;
  if (producers.hasOpenTransaction(producerId, producerEpoch)) return ErrorCode.NONE;
  if (!broker.producerAdmission.admitsOffsetCommit(request, owner, producers, producerId)) {
    return ErrorCode.COORDINATOR_NOT_AVAILABLE;
  }
  const mayAdd = version >= firstVersionThatAdds;
  if (!mayAdd && !broker.config.view.boolean('transaction.partition.verification.enable')) return ErrorCode.NONE;
  const attempt = { producerId, producerEpoch, baseSequence: 0, supportsEpochBump: mayAdd, owner };
  const partitions = [{ topic: offsetsTopic, partition }];
  for (;;) {
    const verification = producers.beginVerification(attempt);
    const [error = ErrorCode.NONE] = await verifyTransaction(broker, {
      transactionalId,
      producerId,
      producerEpoch,
      partitions,
      mayAdd,
    });
    if (error !== ErrorCode.NONE) return error;
    if (!verification.isOver || producers.hasOpenTransaction(producerId, producerEpoch)) return ErrorCode.NONE;
    // A transaction marker was written during the verification. It may belong to the previous transaction, so verify again if
    // this version may add the partition, and fail otherwise (see `transactions/first-batches.ts`).
    if (!mayAdd) return ErrorCode.INVALID_TXN_STATE;
  }
}

function errorFor(errorCode: ErrorCode, version: number): ErrorCode {
  switch (errorCode) {
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode.CONCURRENT_TRANSACTIONS:
    case ErrorCode.NETWORK_EXCEPTION:
      return version < firstVersionWithLoading ? ErrorCode.COORDINATOR_NOT_AVAILABLE : ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    case ErrorCode.PRODUCER_FENCED:
      return ErrorCode.INVALID_PRODUCER_EPOCH;
    case ErrorCode.TRANSACTION_ABORTABLE:
      return version < firstVersionWithAbortable ? ErrorCode.INVALID_TXN_STATE : errorCode;
    default:
      return errorCode;
  }
}

function offsetsError({ topics }: TxnOffsetCommitRequest, errorCode: ErrorCode): TxnOffsetCommitResponseDraft {
  const results = topics.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  }));
  return { throttleTimeMs: 0, topics: results };
}
