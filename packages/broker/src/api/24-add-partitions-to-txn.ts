/**
 * AddPartitionsToTxn v0–5: adds partitions to a transaction. Clients send one transaction per request. Brokers use v4+ to
 * verify several transactions before they append (KIP-890).
 */
import type { TopicPartition } from '@jackdaw/coordinator';
import { isAuditTopic } from '@jackdaw/metadata';
import {
  ErrorCode,
  isError,
  type AddPartitionsToTxnRequest,
  type AddPartitionsToTxnResponseDraft,
  apis,
} from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { offsetsTopic } from '../core/groups/group-service.ts';
import { defineHandler } from './dispatch/handler.ts';
import { addsPartitionsToTransaction } from './shared/transaction-access.ts';
import { fencedFor } from './shared/transaction-requests.ts';

const firstBatchedVersion = 4;
const firstVersionWithFenced = 2;

type Transaction = AddPartitionsToTxnRequest['transactions'][number];
type TopicResults = NonNullable<AddPartitionsToTxnResponseDraft['resultsByTopicV3AndBelow']>;

export const addPartitionsToTxnHandler = defineHandler({
  api: apis.addPartitionsToTxn,
  access: () => addsPartitionsToTransaction,
  // Only brokers may send the batched versions.
  handle: (broker, request, { version, connection }) =>
    addPartitionsToTransactions(broker, request, version, version < firstBatchedVersion ? connection.owner : undefined),
  errorResponse: (request, { errorCode }, { version }) => {
    if (version >= firstBatchedVersion) return { throttleTimeMs: 0, errorCode };
    return responseOf(
      transactionsOf(request, version).map((one) => resultOf(one, () => errorCode)),
      version,
    );
  },
});

export async function addPartitionsToTransactions(
  broker: BrokerServices,
  request: AddPartitionsToTxnRequest,
  version: number,
  user?: string,
): Promise<AddPartitionsToTxnResponseDraft> {
  const results = transactionsOf(request, version).map(async (transaction) => {
    const partitions = transaction.topics.flatMap(({ name: topic, partitions: indexes }) =>
      indexes.map((partition): TopicPartition => ({ topic, partition })),
    );
    const errors = await add(broker, transaction, partitions, user);
    let next = 0;
    const errorOf = (): number => fencedFor(errors[next++] ?? 0, { version, firstVersion: firstVersionWithFenced });
    return resultOf(transaction, errorOf);
  });
  return responseOf(await Promise.all(results), version);
}

function add(
  broker: BrokerServices,
  { transactionalId, producerId, producerEpoch, verifyOnly: isVerifyOnly }: Transaction,
  partitions: readonly TopicPartition[],
  user: string | undefined,
): Promise<readonly ErrorCode[]> | readonly ErrorCode[] {
  // Ending the transaction would append a marker to the audit topic.
  const isProtected = ({ topic }: TopicPartition): boolean => isAuditTopic(broker.image(), topic);
  if (partitions.some(isProtected)) {
    return partitions.map((one) => (isProtected(one) ? ErrorCode.TOPIC_AUTHORIZATION_FAILED : ErrorCode.OPERATION_NOT_ATTEMPTED));
  }
  const shard = broker.transactions.shardOf(transactionalId);
  if (isError(shard)) return partitions.map(() => shard);
  if (partitions.some(({ topic }) => topic === offsetsTopic)) broker.workarounds.recentlyFenced.onOffsetsArrived(transactionalId);
  const request = { transactionalId, producerId, producerEpoch, partitions, isVerifyOnly, user };
  return new Promise((resolve) => shard.addPartitions(request, broker.transactions.now(), resolve));
}

function transactionsOf(request: AddPartitionsToTxnRequest, version: number): readonly Transaction[] {
  if (version >= firstBatchedVersion) return request.transactions;
  return [
    {
      transactionalId: request.v3AndBelowTransactionalId,
      producerId: request.v3AndBelowProducerId,
      producerEpoch: request.v3AndBelowProducerEpoch,
      verifyOnly: false,
      topics: request.v3AndBelowTopics,
    },
  ];
}

interface Result {
  readonly transactionalId: string;
  readonly topicResults: TopicResults;
}

/** Builds one transaction's result, calling `errorOf` once per partition in request order. */
function resultOf({ transactionalId, topics }: Transaction, errorOf: () => number): Result {
  const topicResults = topics.map(({ name, partitions }) => ({
    name,
    resultsByPartition: partitions.map((partitionIndex) => ({ partitionIndex, partitionErrorCode: errorOf() })),
  }));
  return { transactionalId, topicResults };
}

function responseOf(results: readonly Result[], version: number): AddPartitionsToTxnResponseDraft {
  if (version >= firstBatchedVersion) return { throttleTimeMs: 0, resultsByTransaction: [...results] };
  return { throttleTimeMs: 0, resultsByTopicV3AndBelow: results[0]?.topicResults ?? [] };
}
