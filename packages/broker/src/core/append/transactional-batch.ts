/** Appends transactional batches, after the coordinator has verified that their partition is in the transaction (KIP-890). */
import { expectDefined } from '@jackdaw/base';
import type { Verification } from '@jackdaw/log';
import { batchBaseSequence, batchProducerEpoch, batchProducerId, ErrorCode, errorName } from '@jackdaw/protocol';
import { firstVersionThatAddsPartitions, produceErrorOf } from '../transactions/verify-transaction.ts';
import type { AppendRequest } from './append-request.ts';
import { ownerOf, writeBatch, type CheckedBatch } from './write-batch.ts';

/** Writes the batch immediately if its transaction is open in this partition. Otherwise queues it for `appendFirstBatches`. */
export function appendTransactional(request: AppendRequest, batch: CheckedBatch): void {
  const { broker, body, version, firstBatches } = request;
  const { leaderPartition, valid, result } = batch;
  // Kafka returns this error for a transactional batch without a transactional id.
  if (body.transactionalId === null) return result.fail(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
  const producerId = batchProducerId(valid.batches, 0);
  const producerEpoch = batchProducerEpoch(valid.batches, 0);
  const isVerifying =
    version >= firstVersionThatAddsPartitions || broker.config.view.boolean('transaction.partition.verification.enable');
  if (!isVerifying || !broker.firstBatches.mustWait({ leaderPartition, producerId, producerEpoch })) {
    return writeBatch(request, batch);
  }
  if (firstBatches.some((other) => other.producerId !== producerId)) return result.fail(ErrorCode.INVALID_PRODUCER_ID_MAPPING);

  const settle = (errorCode: ErrorCode, verification: Verification | undefined): void => {
    const { replica, leader } = leaderPartition;
    if (replica.leader !== leader) return result.fail(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    if (errorCode !== ErrorCode.NONE) {
      const message = `the transaction coordinator returned ${errorName(errorCode)}`;
      return result.fail(produceErrorOf(errorCode, version), message);
    }
    const leaderError = leader.checkAppend(batch.acks);
    return leaderError === ErrorCode.NONE ? writeBatch(request, batch, verification) : result.fail(leaderError);
  };
  firstBatches.push({ leaderPartition, producerId, producerEpoch, baseSequence: batchBaseSequence(valid.batches, 0), settle });
}

/** Verifies the request's queued batches with one call to the coordinator, and writes them. */
export function appendFirstBatches({ broker, body, version, origin, firstBatches }: AppendRequest): Promise<void> {
  const transactionalId = expectDefined(body.transactionalId, 'only a request with a transactional id queues batches');
  const transaction = { transactionalId, mayAdd: version >= firstVersionThatAddsPartitions, owner: ownerOf(origin) };
  return broker.firstBatches.append(broker, transaction, firstBatches);
}
