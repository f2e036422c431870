/**
 * Applies a member's acknowledgements from a ShareFetch or ShareAcknowledge request. Each partition gets its own result once
 * its acknowledgements have been persisted.
 */
import { Slices, type EventLoop } from '@jackdaw/base';
import { ErrorCode, isError } from '@jackdaw/protocol';
import { parseAcknowledgements, type AcknowledgementBatch } from '@jackdaw/share';
import type { TopicPartitionId } from './share-partitions.ts';
import type { ShareService } from './share-service.ts';
import type { ShareSession } from './share-sessions.ts';

export interface PartitionAcknowledgements extends TopicPartitionId {
  readonly batches: readonly AcknowledgementBatch[];
}

export interface AcknowledgeOptions {
  readonly session: ShareSession;
  readonly mayRead: (topicId: string) => boolean;
  /** True if the request declares that it renews acquisition locks (KIP-1222). */
  readonly mayRenew: boolean;
  readonly loop: EventLoop;
  /** The user to whom the event-loop time of a large request is charged, for fair scheduling. */
  readonly owner: string;
}

export interface AcknowledgeResult extends TopicPartitionId {
  readonly errorCode: ErrorCode;
}

/** A request with fewer acknowledge types than this is applied in one event-loop turn; a larger one yields between partitions. */
const maxTypesPerTurn = 10_000;

export async function acknowledgeAll(
  service: ShareService,
  acknowledgements: readonly PartitionAcknowledgements[],
  options: AcknowledgeOptions,
): Promise<AcknowledgeResult[]> {
  const results: Promise<AcknowledgeResult>[] = [];
  const resultOf = async (one: PartitionAcknowledgements): Promise<AcknowledgeResult> => {
    return { topicId: one.topicId, partition: one.partition, errorCode: await acknowledgeOne(service, one, options) };
  };
  let slices: Slices | undefined;
  let types = 0;
  for (const one of acknowledgements) {
    if (types >= maxTypesPerTurn) {
      slices ??= new Slices('ShareAcknowledge', options.loop, { owner: options.owner });
      await new Promise<void>(slices.next);
      types = 0;
    }
    const result = resultOf(one);
    // A failure is reported by Promise.all below, and must not count as unhandled while this loop yields.
    result.catch(() => {});
    results.push(result);
    for (const { acknowledgeTypes } of one.batches) types += acknowledgeTypes.length;
  }
  return await Promise.all(results);
}

function acknowledgeOne(
  service: ShareService,
  { batches, ...topicPartition }: PartitionAcknowledgements,
  { session, mayRead, mayRenew, owner }: AcknowledgeOptions,
): Promise<ErrorCode> | ErrorCode {
  const ranges = parseAcknowledgements(batches, { mayRenew });
  if (isError(ranges)) return ranges;
  if (!mayRead(topicPartition.topicId)) return ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  const partition = service.partitions.open(session.groupId, topicPartition, owner);
  // The share partition is not loaded, so the member cannot have acquired the records that it acknowledges.
  if (partition === null) return ErrorCode.INVALID_RECORD_STATE;
  if (isError(partition)) return partition;
  const { acknowledgements } = service;
  for (const { firstOffset, lastOffset, type } of ranges) {
    acknowledgements.records[type] = (acknowledgements.records[type] ?? 0) + lastOffset - firstOffset + 1;
  }
  return partition.locks.acknowledge(session.memberId, ranges);
}
