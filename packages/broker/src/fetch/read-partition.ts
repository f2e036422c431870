/**
 * Reads one partition for a consumer: all checks of Kafka's fetch, then whole batches up to the high watermark.
 *
 * Consumers never see an offset at or above the high watermark (A20), those of read_committed none at or above the last stable
 * offset (C8). Where records are delivered later, what they are told is the end of those that are old enough. A position that the
 * leader's log does not contain is told apart: out of range, or diverged from this log in an earlier leader epoch (KIP-320).
 * Consumers with a rack may be sent to a follower, which serves them by the same rules (`nearest-replica.ts`).
 */
import { sometimes } from '@jackdaw/base';
import type { AbortedTransaction, ReadResult } from '@jackdaw/log';
import { ErrorCode } from '@jackdaw/protocol';
import type { ReadingBroker } from './reading-broker.ts';
import { findLedPartitionInEpoch } from '../replica/epoch-lookup.ts';
import { findTopic } from '../replica/topic-lookup.ts';
import { mayMissRecords } from '../replica/cut-off.ts';
import type { Partition } from '../replica/partition.ts';
import { refusalOfDelayed, type DelayedReader } from './delayed-records.ts';
import type { FetchPartition } from './fetch-sessions.ts';
import { followedPartition, nearestReplica, type ConsumerPlace, type ReadablePartition } from './nearest-replica.ts';

export interface PartitionRead {
  readonly errorCode: number;
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly logStartOffset: number;
  readonly diverging: { readonly epoch: number; readonly endOffset: number } | null;
  readonly records: readonly Uint8Array[];
  readonly sizeBytes: number;
  /** Some of what may be read was left out: by a limit of the consumer's or ours, or because a segment ends there. */
  readonly hasMore: boolean;
  /** The partition to wait for; null when waiting cannot help. */
  readonly hosted: Partition | null;
  /** For read_committed: what of the records the consumer has to leave out (C9). Else null. */
  readonly abortedTransactions: readonly AbortedTransaction[] | null;
  /** The broker from which the consumer should read instead; −1: none. Nothing is read then. */
  readonly preferredReadReplica: number;
}

export interface ReadBudget {
  readonly maxBytes: number;
  /** No partition of this fetch has data yet: the first batch may exceed the budget (KIP-74). */
  readonly minOneBatch: boolean;
  /** read_committed: nothing of a transaction that is open. */
  readonly isCommittedOnly: boolean;
  /** Absent of clients that only know leaders. */
  readonly consumer?: ConsumerPlace | undefined;
  readonly delayedReader?: DelayedReader;
}

export function readPartition(
  broker: ReadingBroker,
  wanted: FetchPartition,
  budget: ReadBudget,
): PartitionRead | Promise<PartitionRead> {
  const topic = findTopic(broker.image(), { name: wanted.topic, id: wanted.topicId });
  if (typeof topic === 'number') return failed(topic);
  const led = findLedPartitionInEpoch(broker, topic, wanted);
  const { consumer } = budget;
  if (typeof led === 'number') {
    const mayFollow = led === ErrorCode.NOT_LEADER_OR_FOLLOWER && consumer !== undefined;
    const followed = mayFollow ? followedPartition(broker, topic, wanted) : null;
    return followed === null ? failed(led) : readFrom(broker, followed, { wanted, budget });
  }
  const { leader, log, hosted } = led;
  const nearest =
    consumer === undefined || budget.delayedReader
      ? null
      : nearestReplica(broker, led, { ...consumer, fetchOffset: wanted.fetchOffset });
  const readable = { hosted, log, role: leader };
  if (nearest === null) return readFrom(broker, readable, { wanted, budget });
  const bounds = boundsOf(readable, budget);
  if (bounds === null) return failed(ErrorCode.OFFSET_NOT_AVAILABLE);
  return { ...nothingRead(bounds, null), preferredReadReplica: nearest };
}

function readFrom(
  broker: ReadingBroker,
  readable: ReadablePartition,
  { wanted, budget }: { readonly wanted: FetchPartition; readonly budget: ReadBudget },
): PartitionRead | Promise<PartitionRead> {
  const { log, hosted } = readable;
  const refusal = refusalOfDelayed(budget.delayedReader ?? null, hosted);
  if (refusal !== ErrorCode.NONE) return failed(refusal);
  const bounds = boundsOf(readable, budget);
  if (bounds === null) return failed(ErrorCode.OFFSET_NOT_AVAILABLE);
  const maxOffset = budget.isCommittedOnly ? bounds.lastStableOffset : bounds.highWatermark;
  if (wanted.lastFetchedEpoch >= 0) {
    const end = log.endOffsetForEpoch(wanted.lastFetchedEpoch);
    if (end.leaderEpoch < 0) return failed(ErrorCode.OFFSET_OUT_OF_RANGE);
    if (end.leaderEpoch < wanted.lastFetchedEpoch || end.endOffset < wanted.fetchOffset) {
      return nothingRead(bounds, { epoch: end.leaderEpoch, endOffset: end.endOffset });
    }
  }
  // Who is told that it is outside the log starts again at one end of it, and reads everything twice, or misses some (A26).
  const isAhead = wanted.fetchOffset > log.logEndOffset;
  if (isAhead && hosted.leader !== null && mayMissRecords(broker, hosted.leader)) {
    return failed(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }
  if (wanted.fetchOffset < log.logStartOffset || isAhead) {
    sometimes('broker: consumer asks outside the log');
    return failed(isOnItsWay(hosted, wanted) ? ErrorCode.OFFSET_NOT_AVAILABLE : ErrorCode.OFFSET_OUT_OF_RANGE);
  }
  const maxBytes = Math.max(0, Math.min(wanted.maxBytes, budget.maxBytes));
  // Without room there is still the first batch of the fetch, or a consumer with a small limit would never move (KIP-74).
  if (wanted.fetchOffset >= maxOffset || (maxBytes === 0 && !budget.minOneBatch)) {
    return nothingRead(bounds, null);
  }
  const convert = (read: ReadResult | number): PartitionRead => {
    if (typeof read === 'number') return failed(read);
    if (read.kind === 'outOfRange') return failed(ErrorCode.OFFSET_OUT_OF_RANGE);
    if (read.kind === 'corrupt') {
      sometimes('broker: damaged batch found for a consumer');
      // The offset in a damaged header may be wrong; the one that was asked for lies in the batch.
      broker.replicas.onCorrupt(hosted, Math.min(read.baseOffset, wanted.fetchOffset));
      return failed(ErrorCode.KAFKA_STORAGE_ERROR);
    }
    return dataRead(bounds, read, maxOffset);
  };
  const options = {
    fetchOffset: wanted.fetchOffset,
    maxOffset,
    maxBytes,
    minOneBatch: budget.minOneBatch,
    skipsEmptyBatches: true,
    withAborted: budget.isCommittedOnly,
    buffers: broker.responseMemory.buffers,
  };
  const result = hosted.read(readable.role, (open) => broker.readAhead.read(open, options));
  return result instanceof Promise ? result.then(convert) : convert(result);
}

/** A follower that is a moment behind: the leader has the offset, so the consumer must not start again somewhere else. */
function isOnItsWay({ follower, log, leaderEndOffset }: Partition, { fetchOffset }: FetchPartition): boolean {
  if (follower === null || follower === undefined || log === null) return false;
  return fetchOffset > log.logEndOffset && fetchOffset <= leaderEndOffset;
}

const noRecords: readonly Uint8Array[] = [];
const noneAborted: readonly AbortedTransaction[] = [];

type Bounds = Pick<PartitionRead, 'highWatermark' | 'lastStableOffset' | 'logStartOffset' | 'hosted' | 'abortedTransactions'>;

/** Null for a moment after a start, where records are delivered later: nobody knows yet which ones may be read. */
function boundsOf({ log, role, hosted }: ReadablePartition, { isCommittedOnly, delayedReader }: ReadBudget): Bounds | null {
  const highWatermark = delayedReader ? role.highWatermark : hosted.readableUpTo(role.highWatermark);
  if (highWatermark === null) return null;
  const lastStableOffset = Math.min(log.lastStableOffset(role.highWatermark), highWatermark);
  const abortedTransactions = isCommittedOnly ? noneAborted : null;
  return { highWatermark, lastStableOffset, logStartOffset: log.logStartOffset, hosted, abortedTransactions };
}

function dataRead(bounds: Bounds, read: Extract<ReadResult, { kind: 'data' }>, maxOffset: number): PartitionRead {
  const { chunks: records, sizeBytes, nextOffset, aborted } = read;
  return {
    errorCode: ErrorCode.NONE,
    highWatermark: bounds.highWatermark,
    lastStableOffset: bounds.lastStableOffset,
    logStartOffset: bounds.logStartOffset,
    diverging: null,
    records,
    sizeBytes,
    hasMore: sizeBytes > 0 && nextOffset < maxOffset,
    hosted: bounds.hosted,
    abortedTransactions: aborted ?? bounds.abortedTransactions,
    preferredReadReplica: -1,
  };
}

/** All that is returned here is written out in one order of fields: a read is made for each partition of each fetch. */
function nothingRead(
  { highWatermark, lastStableOffset, logStartOffset, hosted, abortedTransactions }: Bounds,
  diverging: PartitionRead['diverging'],
): PartitionRead {
  return {
    errorCode: ErrorCode.NONE,
    highWatermark,
    lastStableOffset,
    logStartOffset,
    diverging,
    records: noRecords,
    sizeBytes: 0,
    hasMore: false,
    hosted,
    abortedTransactions,
    preferredReadReplica: -1,
  };
}

/** A partition of which nothing is read. */
export function failed(errorCode: number): PartitionRead {
  return {
    errorCode,
    highWatermark: -1,
    lastStableOffset: -1,
    logStartOffset: -1,
    diverging: null,
    records: noRecords,
    sizeBytes: 0,
    hasMore: false,
    hosted: null,
    abortedTransactions: null,
    preferredReadReplica: -1,
  };
}
