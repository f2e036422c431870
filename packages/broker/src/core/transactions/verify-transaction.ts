/**
 * Checks with the coordinator, before a transaction's first batch in a partition, that the partition is part of the
 * transaction. For newer clients it adds the partition instead (KIP-890, C7). Without this, a late batch could open a
 * transaction that never ends.
 */
import type { ProducerIdentity, TopicPartition } from '@jackdaw/coordinator';
import { internalTopics } from '@jackdaw/metadata';
import { ErrorCode, toErrorCode } from '@jackdaw/protocol';
import type { TransactionalBroker } from './transactional-broker.ts';
import { peerApis } from '../peers/peer-apis.ts';
import { PeerError } from '../peers/peer-client.ts';
import { topicsOf } from './marker-sender.ts';

export interface VerificationRequest extends ProducerIdentity {
  readonly transactionalId: string;
  readonly partitions: readonly TopicPartition[];
  /** True if the broker should add the partitions on the client's behalf, and false to only verify them. */
  readonly mayAdd: boolean;
}

/** Returns the coordinator's error code for each partition, in order. */
export async function verifyTransaction(broker: TransactionalBroker, params: VerificationRequest): Promise<readonly ErrorCode[]> {
  const { transactionalId, producerId, producerEpoch, partitions, mayAdd } = params;
  const all = (errorCode: ErrorCode): ErrorCode[] => partitions.map(() => errorCode);
  const partition = broker.transactions.partitionOf(transactionalId);
  const topic = broker.image().topicByName(internalTopics.transactionState);
  const leader = partition === null ? -1 : (topic?.partitions.get(partition)?.leader ?? -1);
  if (leader < 0) return all(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  const topics = topicsOf(partitions).map(({ name, partitionIndexes }) => ({ name, partitions: partitionIndexes }));
  const request = { transactions: [{ transactionalId, producerId, producerEpoch, verifyOnly: !mayAdd, topics }] };
  const timeoutMs = broker.config.view.number('request.timeout.ms');
  try {
    const response = await broker.peers.call(leader, peerApis.addPartitionsToTxn, { request, timeoutMs });
    if (response.errorCode !== ErrorCode.NONE) return all(toErrorCode(response.errorCode));
    const errors = new Map<string, ErrorCode>();
    for (const { name, resultsByPartition } of response.resultsByTransaction[0]?.topicResults ?? []) {
      for (const { partitionIndex, partitionErrorCode } of resultsByPartition) {
        errors.set(`${partitionIndex}-${name}`, toErrorCode(partitionErrorCode));
      }
    }
    return partitions.map((one) => errors.get(`${one.partition}-${one.topic}`) ?? ErrorCode.UNKNOWN_SERVER_ERROR);
  } catch (error) {
    if (!(error instanceof PeerError)) throw error;
    return all(ErrorCode.NETWORK_EXCEPTION);
  }
}

/** Producers understand TRANSACTION_ABORTABLE from this version of Produce on. */
const firstVersionWithAbortable = 11;
/** From this version of Produce on, the broker adds partitions to the transaction on the producer's behalf. */
export const firstVersionThatAddsPartitions = 12;

/** Maps a coordinator error to one that producers understand in this version of the Produce response. */
export function produceErrorOf(errorCode: ErrorCode, version: number): ErrorCode {
  switch (errorCode) {
    case ErrorCode.PRODUCER_FENCED:
      return ErrorCode.INVALID_PRODUCER_EPOCH;
    case ErrorCode.TRANSACTION_ABORTABLE:
      return version >= firstVersionWithAbortable ? errorCode : ErrorCode.INVALID_TXN_STATE;
    case ErrorCode.CONCURRENT_TRANSACTIONS:
      return version >= firstVersionThatAddsPartitions ? errorCode : ErrorCode.NOT_ENOUGH_REPLICAS;
    case ErrorCode.NETWORK_EXCEPTION:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.NOT_COORDINATOR:
    case ErrorCode.OPERATION_NOT_ATTEMPTED:
      // Every client retries this error, without refreshing its metadata.
      return ErrorCode.NOT_ENOUGH_REPLICAS;
    default:
      return errorCode;
  }
}
