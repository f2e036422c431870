/**
 * Reads one partition for a consumer: applies Kafka's fetch checks, then returns whole batches up to the high watermark.
 *
 * Consumers never see an offset at or above the high watermark (A20), or with read_committed the last stable offset (C8). On a
 * topic with a delivery delay, the reported high watermark is the end of the records whose delay has elapsed. A fetch position
 * that is not in the leader's log is reported either as out of range or as diverged in an earlier leader epoch (KIP-320).
 * Consumers with a rack may be redirected to a follower, which applies the same rules (`nearest-replica.ts`).
 *
 * A replica that does not know the high watermark yet serves the records that it knows to be committed, and reports the ends that
 * it is about to reach (A10). Its own high watermark would make consumers stop early, and so would −1 in tools that test for
 * `offset + 1 >= highWatermark`. An error is no option either: kafka-go passes OFFSET_NOT_AVAILABLE to the application, old Java
 * clients throw, and @platformatic/kafka gives up after three retries of any error.
 *
 * Only the leader serves offsets below the local log start offset. It never waits for the object store here: the result is empty
 * until the records have been downloaded, and is never OFFSET_OUT_OF_RANGE because the store is unavailable (H4, H5).
 */
import { sometimes } from '@jackdaw/base';
import type { AbortedOffsets, ReadOptions, ReadResult } from '@jackdaw/log';
import { batchPrefixOf, ErrorCode, isError } from '@jackdaw/protocol';
import type { ReadingBroker } from './reading-broker.ts';
import { findLeaderPartitionInEpoch } from '../replica/epoch-lookup.ts';
import { findTopic } from '../replica/topic-lookup.ts';
import { mayBeBehindConsumer } from '../replica/isolated-leader.ts';
import type { Partition } from '../replica/partition.ts';
import type { PartitionEnds } from '../replica/partition-bounds.ts';
import { authorizeDelayedRead, type DelayedReader } from './delayed-records.ts';
import type { FetchPartition } from './fetch-partitions.ts';
import { followedPartition, nearestReplica, type ConsumerLocation, type ReadablePartition } from './nearest-replica.ts';

export interface PartitionRead {
  readonly errorCode: ErrorCode;
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  /** If set, the response carries these ends instead of the two above, which still limit what is read. */
  readonly pendingEnds: PartitionEnds | null;
  readonly logStartOffset: number;
  readonly diverging: { readonly epoch: number; readonly endOffset: number } | null;
  readonly records: readonly Uint8Array[];
  readonly sizeBytes: number;
  /** True if readable data remains, because the read hit a size limit or the end of a segment. */
  readonly hasMore: boolean;
  /** The replica to watch for new data, or null if waiting cannot help. */
  readonly replica: Partition | null;
  /** The aborted transactions that a read_committed consumer must skip (C9). Null for read_uncommitted. */
  readonly abortedTransactions: readonly AbortedOffsets[] | null;
  /** The broker that the consumer should read from instead, or −1. If it is set, no records are returned. */
  readonly preferredReadReplica: number;
  /** Set if the first batch exceeds `maxFirstBatchBytes`. The records are then only its offset and length. */
  readonly unreadBatchBytes?: number;
  /** Set if the records are in the object store and not here yet. `whenReady` is null if the store is unavailable. */
  readonly download?: { readonly whenReady: Promise<void> | null };
}

export interface ReadLimits {
  /** The user whose fair share of the disk this read uses. */
  readonly owner: string;
  readonly maxBytes: number;
  /** True while the fetch has no data yet, so that the first batch may exceed `maxBytes` (KIP-74). */
  readonly minOneBatch: boolean;
  /** If the first batch is larger than this, only its offset and length are returned. */
  readonly maxFirstBatchBytes?: number | undefined;
  /** True for read_committed, which stops at the first open transaction. */
  readonly isCommittedOnly: boolean;
  /** Absent for clients that do not support follower fetching. */
  readonly consumer?: ConsumerLocation | undefined;
  readonly delayedReader?: DelayedReader;
}

export function readPartition(
  broker: ReadingBroker,
  requested: FetchPartition,
  limits: ReadLimits,
): PartitionRead | Promise<PartitionRead> {
  const topic = findTopic(broker.image(), { name: requested.topic, id: requested.topicId });
  if (isError(topic)) return failed(topic);
  const leaderPartition = findLeaderPartitionInEpoch(broker, topic, requested);
  const { consumer } = limits;
  if (isError(leaderPartition)) {
    const mayFollow = leaderPartition === ErrorCode.NOT_LEADER_OR_FOLLOWER && consumer !== undefined;
    const followed = mayFollow ? followedPartition(broker, topic, requested) : null;
    return followed === null ? failed(leaderPartition) : readFrom(broker, followed, requested, limits);
  }
  const { leader, replica } = leaderPartition;
  const nearest =
    consumer === undefined || consumer.rack === '' || limits.delayedReader
      ? null
      : nearestReplica(broker, leaderPartition, { ...consumer, fetchOffset: requested.fetchOffset });
  const readable = { replica, role: leader };
  if (nearest === null) return readFrom(broker, readable, requested, limits);
  const bounds = boundsOf(replica, limits);
  if (bounds === null) return failed(ErrorCode.OFFSET_NOT_AVAILABLE);
  return { ...emptyRead(bounds, null), preferredReadReplica: nearest };
}

function readFrom(
  broker: ReadingBroker,
  readable: ReadablePartition,
  requested: FetchPartition,
  limits: ReadLimits,
): PartitionRead | Promise<PartitionRead> {
  const { replica } = readable;
  const error = authorizeDelayedRead(limits.delayedReader ?? null, replica);
  if (error !== ErrorCode.NONE) return failed(error);
  const bounds = boundsOf(replica, limits);
  if (bounds === null) return failed(ErrorCode.OFFSET_NOT_AVAILABLE);
  const maxOffset = limits.isCommittedOnly ? bounds.lastStableOffset : bounds.highWatermark;
  if (requested.lastFetchedEpoch >= 0) {
    const end = replica.reader.endOffsetForEpoch(requested.lastFetchedEpoch);
    if (end.leaderEpoch < 0) {
      return failed(
        mayBeBehindConsumer(broker, replica.leader) ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.OFFSET_OUT_OF_RANGE,
      );
    }
    if (end.leaderEpoch < requested.lastFetchedEpoch || end.endOffset < requested.fetchOffset) {
      return emptyRead(bounds, { epoch: end.leaderEpoch, endOffset: end.endOffset });
    }
  }
  // This leader may be stale. OFFSET_OUT_OF_RANGE would make the consumer reset its offset and re-read or skip records (A26).
  const isAhead = requested.fetchOffset > replica.bounds.logEndOffset;
  if (isAhead && mayBeBehindConsumer(broker, replica.leader)) {
    return failed(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }
  if (requested.fetchOffset < replica.bounds.logStartOffset || isAhead) {
    sometimes('broker: consumer fetch is out of range');
    return failed(isNotReplicatedYet(replica, requested) ? ErrorCode.OFFSET_NOT_AVAILABLE : ErrorCode.OFFSET_OUT_OF_RANGE);
  }
  const maxBytes = Math.max(0, Math.min(requested.maxBytes, limits.maxBytes));
  // The fetch's first batch is returned even if it does not fit, or a consumer with a small limit would be stuck (KIP-74).
  if (requested.fetchOffset >= maxOffset || (maxBytes === 0 && !limits.minOneBatch)) {
    return emptyRead(bounds, null);
  }
  if (broker.topicConfigs.of(replica.topicName).isRestoreIncomplete) return downloading(bounds, null);
  const convert = (read: ReadResult | ErrorCode): PartitionRead => {
    if (isError(read)) return failed(read);
    if (read.kind === 'outOfRange') {
      // The records may have moved to the tier during the read. The fetch then reads again.
      if (replica.bounds.isRemote(requested.fetchOffset)) return downloading(bounds, Promise.resolve());
      return failed(ErrorCode.OFFSET_OUT_OF_RANGE);
    }
    if (read.kind === 'corrupt') {
      sometimes('broker: damaged batch found for a consumer');
      return failed(ErrorCode.KAFKA_STORAGE_ERROR);
    }
    const firstBytes = read.unreadBatchBytes ?? read.sizeBytes;
    if (firstBytes <= (limits.maxFirstBatchBytes ?? Infinity)) return dataRead(bounds, read, maxOffset);
    const prefix = batchPrefixOf(requested.fetchOffset, firstBytes);
    const unread = { ...read, chunks: [prefix], sizeBytes: prefix.length, nextOffset: requested.fetchOffset };
    return { ...dataRead(bounds, unread, maxOffset), unreadBatchBytes: firstBytes };
  };
  let options: ReadOptions = {
    fetchOffset: requested.fetchOffset,
    maxOffset,
    maxBytes,
    minOneBatch: limits.minOneBatch,
    maxFirstBatchBytes: limits.maxFirstBatchBytes,
    skipsEmptyBatches: true,
    withAborted: limits.isCommittedOnly,
    buffers: broker.responseMemory.buffers,
  };
  const { reader, remote } = replica;
  if (remote !== null && replica.bounds.isRemote(requested.fetchOffset)) {
    if (replica.leader === null) return failed(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    const read = remote.read(options, limits.owner);
    if (read.kind === 'data') return convert(read);
    if (read.kind === 'corrupt') return failed(ErrorCode.KAFKA_STORAGE_ERROR);
    if (read.kind !== 'local') return downloading(bounds, read.kind === 'pending' ? read.whenReady : null);
    options = { ...options, fetchOffset: replica.bounds.localLogStartOffset };
  }
  const result = reader.needsDisk(options, broker.readAhead)
    ? broker.diskReads.run(limits.owner, maxBytes, () => reader.read(readable.role, options, broker.readAhead))
    : reader.read(readable.role, options, broker.readAhead);
  return result instanceof Promise ? result.then(convert) : convert(result);
}

/**
 * Whether the offset exists on the leader but has not reached this follower yet. The consumer must retry instead of resetting.
 */
function isNotReplicatedYet({ follower, bounds, leaderEndOffset }: Partition, { fetchOffset }: FetchPartition): boolean {
  return follower !== null && fetchOffset > bounds.logEndOffset && fetchOffset <= leaderEndOffset;
}

const noRecords: readonly Uint8Array[] = [];
const noneAborted: readonly AbortedOffsets[] = [];

type Bounds = Pick<
  PartitionRead,
  'highWatermark' | 'lastStableOffset' | 'pendingEnds' | 'logStartOffset' | 'replica' | 'abortedTransactions'
>;

/** Returns the readable range. Returns null on a topic with a delivery delay until that range is known, shortly after startup. */
function boundsOf(replica: Partition, { isCommittedOnly, delayedReader = null }: ReadLimits): Bounds | null {
  const { bounds } = replica;
  const highWatermark = bounds.highWatermarkFor(delayedReader !== null);
  const lastStableOffset = bounds.lastStableOffsetFor(delayedReader !== null);
  if (highWatermark === null || lastStableOffset === null) return null;
  const abortedTransactions = isCommittedOnly ? noneAborted : null;
  const pendingEnds = bounds.pendingEndsFor(delayedReader !== null);
  return {
    highWatermark,
    lastStableOffset,
    pendingEnds,
    logStartOffset: bounds.reportedLogStartOffset,
    replica,
    abortedTransactions,
  };
}

function dataRead(bounds: Bounds, read: Extract<ReadResult, { kind: 'data' }>, maxOffset: number): PartitionRead {
  const { chunks: records, sizeBytes, nextOffset, aborted } = read;
  return {
    errorCode: ErrorCode.NONE,
    highWatermark: bounds.highWatermark,
    lastStableOffset: bounds.lastStableOffset,
    pendingEnds: bounds.pendingEnds,
    logStartOffset: bounds.logStartOffset,
    diverging: null,
    records,
    sizeBytes,
    hasMore: sizeBytes > 0 && nextOffset < maxOffset,
    replica: bounds.replica,
    abortedTransactions: aborted ?? bounds.abortedTransactions,
    preferredReadReplica: -1,
  };
}

function downloading(bounds: Bounds, whenReady: Promise<void> | null): PartitionRead {
  return { ...emptyRead(bounds, null), download: { whenReady } };
}

/** Builds an empty result. This is a hot path, so all results list their fields in the same order to share one object shape. */
function emptyRead(
  { highWatermark, lastStableOffset, pendingEnds, logStartOffset, replica, abortedTransactions }: Bounds,
  diverging: PartitionRead['diverging'],
): PartitionRead {
  return {
    errorCode: ErrorCode.NONE,
    highWatermark,
    lastStableOffset,
    pendingEnds,
    logStartOffset,
    diverging,
    records: noRecords,
    sizeBytes: 0,
    hasMore: false,
    replica,
    abortedTransactions,
    preferredReadReplica: -1,
  };
}

/** Returns the ends to send to the consumer. */
export function reportedEnds(read: PartitionRead): PartitionEnds {
  return read.pendingEnds ?? read;
}

/** Builds the result for a partition that failed with `errorCode`. */
export function failed(errorCode: ErrorCode): PartitionRead {
  return {
    errorCode,
    highWatermark: -1,
    lastStableOffset: -1,
    pendingEnds: null,
    logStartOffset: -1,
    diverging: null,
    records: noRecords,
    sizeBytes: 0,
    hasMore: false,
    replica: null,
    abortedTransactions: null,
    preferredReadReplica: -1,
  };
}
