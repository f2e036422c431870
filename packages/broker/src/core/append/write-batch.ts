/** The last step of an append: writes a checked batch to the log, and registers the wait for its replication. */
import { noOwner } from '@jackdaw/base';
import type { Verification } from '@jackdaw/log';
import { ErrorCode, type ValidBatches } from '@jackdaw/protocol';
import type { AppendOptions } from '../replica/partition.ts';
import type { LeaderPartition } from '../replica/topic-lookup.ts';
import type { AppendOrigin } from './append-check.ts';
import { acksAll, type AppendRequest } from './append-request.ts';
import type { PartitionResult } from './append-result.ts';
import type { ReplicationWait } from './when-replicated.ts';

/** A batch that has passed validation and the topic's checks. */
export interface CheckedBatch {
  readonly leaderPartition: LeaderPartition;
  /** The request's `effectiveAcks` for this topic. */
  readonly acks: number;
  /** The batches that the checks supplied, which go immediately before the records. */
  readonly controlBatches: readonly Uint8Array[];
  readonly valid: ValidBatches;
  readonly result: PartitionResult;
}

export function writeBatch({ broker, origin, waits }: AppendRequest, batch: CheckedBatch, verification?: Verification): void {
  const { leaderPartition, acks, controlBatches, valid, result } = batch;
  const { replica, leader } = leaderPartition;
  const options: AppendOptions = { owner: ownerOf(origin) };
  if (verification !== undefined) options.verification = verification;
  if (controlBatches.length > 0) options.prefix = Buffer.concat(controlBatches);
  const appended = replica.append(leader, valid.batches, options);
  if (appended.kind === 'error') return result.fail(appended.error, appended.message);
  if (appended.kind === 'appended') {
    const traffic = broker.traffic.of(replica.topicName);
    traffic.messagesIn += valid.recordsCount;
    traffic.bytesIn += valid.batches.length;
    if (acks !== acksAll) replica.acksOneEndOffset = appended.lastOffset + 1;
    if (acks !== acksAll && leader.maximalIsr.size > 1) broker.tails.onReceived(replica);
  }
  result.baseOffset = appended.baseOffset;
  result.lastOffset = appended.lastOffset;
  // For a duplicate, return the original batch's max timestamp, even if the topic uses CreateTime.
  result.logAppendTimeMs = appended.kind === 'duplicate' ? appended.timestamp : valid.logAppendTimeMs;
  result.logStartOffset = replica.remote === null ? appended.logStartOffset : replica.bounds.reportedLogStartOffset;
  if (acks === acksAll) waits.push({ leader, requiredOffset: appended.lastOffset + 1, onSettled: failOnError(result) });
  else if (acks === 1 && leader.maximalIsr.size === 1 && !leader.isUnderMinIsr) waits.push(localWait(leader, result));
}

/**
 * In Kafka, a leader that is the only in-sync replica shows a record to consumers once it has acknowledged it. Here the high
 * watermark waits for the fsync, so the acknowledgement must too. As in Kafka, neither a timeout nor a leader change fails an
 * acks=1 batch that has been appended.
 */
function localWait(leader: LeaderPartition['leader'], result: PartitionResult): ReplicationWait {
  return {
    leader: { whenReplicated: (offset, complete) => leader.whenDurable(offset, complete) },
    requiredOffset: result.lastOffset + 1,
    onSettled: (error) => {
      if (error === ErrorCode.KAFKA_STORAGE_ERROR) result.fail(error);
    },
  };
}

/** The user who is charged for the producer state that a batch creates. */
export function ownerOf(origin: AppendOrigin): string {
  return origin.kind === 'client' ? origin.connection.owner : noOwner;
}

/** A separate function, so that the waiting callback does not keep the records in memory. */
export function failOnError(result: PartitionResult): (error: ErrorCode) => void {
  return (error) => {
    if (error !== ErrorCode.NONE) result.fail(error);
  };
}
