/**
 * Serves a ShareFetch request: reads the session's partitions, acquires available records for the member, and waits if there
 * are none.
 *
 * Records are acquired last, in the same turn in which the response is built, so a member that has disconnected or exceeded its
 * quota acquires none. Reads return whole log batches, and batches without an acquired record are omitted from the response.
 */
import { Slices, type EventLoop, type Timers } from '@jackdaw/base';
import { ErrorCode, isError, selectRecords } from '@jackdaw/protocol';
import { indexFrom, isDeliveredAlone, lengthOf, logBatches, recordState } from '@jackdaw/share';
import type { AcquiredRecords, LogBatch, OffsetRange } from '@jackdaw/share';
import { readPartition, type PartitionRead } from '../../core/fetch/read-partition.ts';
import type { ReadingBroker } from '../../core/fetch/reading-broker.ts';
import { withinMemory, type ReadGrant } from '../../core/fetch/within-memory.ts';
import { maxKeysPerRead } from './read-keys.ts';
import type { SharePartitionLeader } from './share-partition-leader.ts';
import type { SharePartitions, TopicPartitionId } from './share-partitions.ts';
import type { SessionConnection, ShareSession } from './share-sessions.ts';
import { waitForChange, type Watch } from './wait-for-change.ts';

export interface FetchingBroker extends ReadingBroker, EventLoop {
  readonly timers: Timers;
}

export interface ShareFetchParams {
  readonly session: ShareSession;
  readonly connection: SessionConnection;
  readonly maxWaitMs: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly maxRecords: number;
  readonly batchSize: number;
  readonly isRecordLimit: boolean;
  /** True if the member keeps its locks across a leader change. */
  readonly keepsLocks: boolean;
  readonly isolatesCrashes: boolean;
  readonly mayRead: (topicId: string) => boolean;
  /** Charges the bytes to the member's quota and returns 0, or returns the throttle time if they may not be sent. */
  readonly chargeQuota: (bytes: number) => number;
  /** Refunds charged bytes that were not sent, because the member did not acquire those records. */
  readonly refundQuota: (bytes: number) => void;
}

export interface ShareFetchResult {
  readonly throttleTimeMs: number;
  readonly partitions: readonly SharePartitionResult[];
}

/** The result for a partition that has records or an error. */
export interface SharePartitionResult extends TopicPartitionId {
  readonly errorCode: ErrorCode;
  readonly records: readonly Uint8Array[];
  readonly acquired: readonly AcquiredRecords[];
}

interface Read extends Watch {
  readonly topicPartition: TopicPartitionId;
  readonly fromOffset: number;
  readonly endOffset: number;
  /**
   * Builds the list of batches anew on each call. It is not kept, because a list of tiny batches takes several times the memory
   * that was granted for their data.
   */
  readonly batches: () => readonly LogBatch[];
  /** The number of deliverable records. */
  readonly recordCount: number;
  readonly sizeBytes: number;
}

const noData = { fromOffset: -1, endOffset: -1, batches: (): LogBatch[] => [], recordCount: 0, sizeBytes: 0 } as const;

/**
 * The most that is read from one partition. Share consumers send no per-partition limit and need few records at a time, so this
 * is the ordinary consumer's default.
 */
const maxReadBytes = 1 << 20;
const minReadBytes = 16 << 10;
/** In an ordered partition, the first records of the keys can lie far apart, and each then needs a read of its own. */
const maxReadsPerPartition = 50;

export async function fetchRecords(
  broker: FetchingBroker,
  partitions: SharePartitions,
  params: ShareFetchParams,
): Promise<ShareFetchResult> {
  const deadlineMs = broker.clock.monotonicMs() + Math.max(0, params.maxWaitMs);
  for (;;) {
    const outcome = await tryFetch(broker, partitions, params, deadlineMs);
    if (outcome === null) continue;
    if ('partitions' in outcome) return outcome;
    const leftMs = deadlineMs - broker.clock.monotonicMs();
    await waitForChange(broker.timers, { watches: outcome.watches, leftMs, connection: params.connection });
  }
}

/** Resolves to the response, to what the fetch must wait for, or to null if it should read again at once. */
async function tryFetch(
  broker: FetchingBroker,
  partitions: SharePartitions,
  params: ShareFetchParams,
  deadlineMs: number,
): Promise<ShareFetchResult | { readonly watches: readonly Watch[] } | null> {
  const reads = await readWithinMemory(broker, partitions, params);
  const isDue = broker.clock.monotonicMs() >= deadlineMs;
  // Return nothing if the session or this connection has closed. Check both, because the session may belong to another connection
  // of the same member.
  if (!params.session.isOpen || params.connection.isClosed) return { throttleTimeMs: 0, partitions: [] };
  if (isDue || isEnough(reads, params)) {
    const throttleTimeMs = params.chargeQuota(sizeOf(reads));
    if (throttleTimeMs > 0) return { throttleTimeMs, partitions: [] };
    const results = acquireRecords(reads, params, partitions.configOf(params.session.groupId).deliveryCountLimit);
    params.refundQuota(sizeOf(reads) - sentBytes(results));
    if (results.length > 0 || isDue) return { throttleTimeMs: 0, partitions: results };
    // Other members acquired the records first, or none were deliverable. Read again from the next available offset.
    if (hasMoved(reads, params)) return null;
  }
  return { watches: reads.map(({ source, changes, errorCode, download }) => ({ source, changes, errorCode, download })) };
}

function sizeOf(reads: readonly Read[]): number {
  return reads.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

function sentBytes(results: readonly SharePartitionResult[]): number {
  let bytes = 0;
  for (const { records } of results) for (const { length } of records) bytes += length;
  return bytes;
}

function isEnough(reads: readonly Read[], { minBytes }: ShareFetchParams): boolean {
  return (
    reads.length === 0 || reads.some(({ errorCode }) => errorCode !== ErrorCode.NONE) || sizeOf(reads) >= Math.max(1, minBytes)
  );
}

function hasMoved(reads: readonly Read[], { session, connection }: ShareFetchParams): boolean {
  return reads.some(({ source, fromOffset, sizeBytes }, i) => {
    if (source === reads[i - 1]?.source) return false;
    const next = source?.nextOffset(session.memberId, connection.owner) ?? null;
    return sizeBytes > 0 && next !== null && next !== fromOffset;
  });
}

function readWithinMemory(broker: FetchingBroker, partitions: SharePartitions, params: ShareFetchParams): Promise<Read[]> {
  const { session, connection } = params;
  const maxResponseBytes = Math.min(params.maxBytes, broker.config.view.number('fetch.max.bytes'));
  const requestedBytes = Math.min(maxResponseBytes, maxReadBytes * session.partitions.size);
  const planned = { connection, requestedBytes, partitions: session.partitions.values() };
  return withinMemory(broker, planned, (grant) => readAll(broker, partitions, params, grant));
}

async function readAll(
  broker: FetchingBroker,
  partitions: SharePartitions,
  params: ShareFetchParams,
  grant: ReadGrant,
): Promise<Read[]> {
  const { session } = params;
  const { isolationLevel, isOrdered } = partitions.configOf(session.groupId);
  const isCommittedOnly = isolationLevel.toLowerCase() === 'read_committed';
  let leftBytes = grant.bytes;
  let leftRecords = params.maxRecords;
  const reads: Read[] = [];
  const slices = session.partitions.size < 100 ? null : new Slices('ShareFetch', broker, { owner: params.connection.owner });
  for (const topicPartition of session.partitions.values()) {
    if (slices?.isOver === true) await new Promise<void>(slices.next);
    if (leftRecords <= 0 || !session.isOpen) break;
    if (leftBytes < grant.bytes && grant.isOverdue()) break;
    const source = openForFetch(partitions, topicPartition, params);
    if (source === null || isError(source)) {
      const errorCode = source ?? ErrorCode.NONE;
      reads.push({ topicPartition, errorCode, source: null, changes: 0, ...noData });
    } else {
      // Under a rate limit, read no more than can be acquired, and leave the rest of the fetch to the other partitions.
      let wanted = Math.min(leftRecords, source.allowance(broker.clock.monotonicMs()));
      const options = {
        leftBytes,
        leftRecords: wanted,
        isCommittedOnly,
        isFirst: leftBytes === grant.bytes,
        memberId: session.memberId,
        owner: params.connection.owner,
      };
      let read = await readOne(broker, topicPartition, source, options);
      for (let count = 1; count === 1 || read.sizeBytes > 0; count++) {
        const ready = isOrdered && read.sizeBytes > 0 ? availableAround(source, read) : null;
        leftBytes -= read.sizeBytes;
        const found = Math.min(wanted, ready?.count ?? read.recordCount);
        leftRecords -= found;
        wanted -= found;
        reads.push(read);
        if (ready?.next === undefined || wanted <= 0 || leftBytes <= 0 || count === maxReadsPerPartition) break;
        const limits = { ...options, leftBytes, leftRecords: Math.min(wanted, lengthOf(ready.next)), isFirst: false };
        read = await readAt(broker, { ...read, source, fromOffset: ready.next.firstOffset }, limits);
      }
    }
  }
  return reads;
}

/** Counts the available records in a read, and finds the first range of them that follows it. */
function availableAround(source: SharePartitionLeader, { fromOffset, endOffset }: Read): { count: number; next?: OffsetRange } {
  const runs = source.state?.runs ?? [];
  let count = 0;
  for (const { state, firstOffset, lastOffset } of runs.slice(indexFrom(runs, fromOffset))) {
    if (state !== recordState.available) continue;
    count += Math.max(0, Math.min(lastOffset + 1, endOffset) - firstOffset);
    if (lastOffset >= endOffset) return { count, next: { firstOffset: Math.max(firstOffset, endOffset), lastOffset } };
  }
  return { count };
}

/** Returns the share partition, an error code for the member, or null if the user must wait for its other loads. */
export function openForFetch(
  partitions: SharePartitions,
  topicPartition: TopicPartitionId,
  { session, connection, mayRead, keepsLocks }: ShareFetchParams,
): SharePartitionLeader | ErrorCode | null {
  if (!mayRead(topicPartition.topicId)) return ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  const source = partitions.open(session.groupId, topicPartition, connection.owner);
  if (source === null || isError(source) || !keepsLocks) return source;
  // The error tells a member that has missed the leader change to check in.
  return source.locks.addHolder(session.memberId) ? source : ErrorCode.FENCED_LEADER_EPOCH;
}

interface ReadLimits {
  readonly leftBytes: number;
  readonly leftRecords: number;
  readonly isCommittedOnly: boolean;
  readonly isFirst: boolean;
  readonly memberId: string;
  readonly owner: string;
}

async function readOne(
  broker: FetchingBroker,
  topicPartition: TopicPartitionId,
  source: SharePartitionLeader,
  limits: ReadLimits,
): Promise<Read> {
  const { changes } = source.fetches;
  const keysOffset = source.keys.nextUnread(limits.owner);
  const keys =
    keysOffset === null
      ? null
      : await source.keys.read(keysOffset, () => readLog(broker, source, keysOffset, { ...limits, leftRecords: maxKeysPerRead }));
  const errorCode = source.errorCode || (keys?.errorCode ?? ErrorCode.NONE);
  const fromOffset = source.nextOffset(limits.memberId, limits.owner);
  if (errorCode !== ErrorCode.NONE || fromOffset === null)
    return { topicPartition, errorCode, source, changes, ...noData, download: keys?.download };
  return await readAt(broker, { topicPartition, source, changes, fromOffset }, limits);
}

async function readAt(
  broker: FetchingBroker,
  {
    topicPartition,
    source,
    changes,
    fromOffset,
  }: Pick<Read, 'topicPartition' | 'changes' | 'fromOffset'> & { source: SharePartitionLeader },
  limits: ReadLimits,
): Promise<Read> {
  const { errorCode, download, records, abortedTransactions, sizeBytes } = await readLog(broker, source, fromOffset, limits);
  if (errorCode !== ErrorCode.NONE || download !== undefined)
    return { topicPartition, errorCode, source, changes, ...noData, download };
  const batches = (): LogBatch[] => logBatches(records, abortedTransactions);
  const listed = batches();
  const recordCount = countOf(listed);
  if (recordCount > 0) source.recordBytes = Math.ceil(sizeBytes / recordCount);
  const endOffset = (listed.at(-1)?.lastOffset ?? -1) + 1;
  return { topicPartition, errorCode, source, changes, fromOffset, endOffset, batches, recordCount, sizeBytes };
}

async function readLog(
  broker: FetchingBroker,
  source: SharePartitionLeader,
  fromOffset: number,
  { leftBytes, leftRecords, isCommittedOnly, isFirst, owner }: ReadLimits,
): Promise<PartitionRead> {
  const { replica, leader } = source.leaderPartition;
  const requestedBytes = Math.max(minReadBytes, Math.min(maxReadBytes, leftRecords * source.recordBytes));
  const read = await readPartition(
    broker,
    {
      topic: '',
      topicId: replica.topicId,
      partition: replica.partition,
      fetchOffset: fromOffset,
      maxBytes: requestedBytes,
      currentLeaderEpoch: leader.leaderEpoch,
      lastFetchedEpoch: -1,
      sentHighWatermark: -1,
      sentLogStartOffset: -1,
    },
    { owner, maxBytes: leftBytes, minOneBatch: isFirst, isCommittedOnly },
  );
  if (read.errorCode !== ErrorCode.OFFSET_OUT_OF_RANGE) return read;
  // Either retention deleted the offset, or it is beyond this leader's log end, in which case the fetch waits for more data.
  if (replica.bounds.logStartOffset > fromOffset) source.onLogStart();
  return { ...read, errorCode: ErrorCode.NONE };
}

function countOf(batches: readonly LogBatch[]): number {
  return batches.reduce((sum, { isHidden, firstOffset, lastOffset }) => sum + (isHidden ? 0 : lastOffset - firstOffset + 1), 0);
}

/** Acquires the records for the member and builds the partition results. */
function acquireRecords(reads: readonly Read[], params: ShareFetchParams, deliveryCountLimit: number): SharePartitionResult[] {
  const { session, connection, maxRecords, batchSize, isRecordLimit, isolatesCrashes } = params;
  let left = maxRecords;
  let last: { source: SharePartitionLeader; records: Uint8Array[]; acquired: AcquiredRecords[] } | undefined;
  const results: SharePartitionResult[] = [];
  for (const { topicPartition, source, errorCode, fromOffset, sizeBytes, batches: listBatches } of reads) {
    if (errorCode !== ErrorCode.NONE) {
      results.push({ ...topicPartition, errorCode, records: [], acquired: [] });
      continue;
    }
    if (source === null || sizeBytes === 0 || left <= 0) continue;
    const batches = listBatches();
    const { memberId } = session;
    const acquired = source.acquire(
      {
        memberId,
        fromOffset,
        batches,
        maxRecords: left,
        batchSize,
        isRecordLimit,
        isolatesCrashes,
        hasOtherRecords: left < maxRecords,
      },
      connection.owner,
    );
    for (const { firstOffset, lastOffset } of acquired) left -= lastOffset - firstOffset + 1;
    if (
      acquired.some(({ deliveryCount, postponements = 0 }) => isDeliveredAlone(deliveryCount - postponements, deliveryCountLimit))
    )
      left = 0;
    if (acquired.length === 0) continue;
    const records = recordsOf(batches, acquired, params);
    if (source === last?.source) {
      for (const batch of records) last.records.push(batch);
      for (const range of acquired) last.acquired.push(range);
    } else {
      last = { source, records, acquired };
      results.push({ ...topicPartition, errorCode, records, acquired });
    }
  }
  return results;
}

/**
 * Returns the batches that contain acquired records. Both lists must be in ascending offset order. Jackdaw's own workers fetch a
 * few records at a time, so their batches are cut down to the span that they have acquired.
 */
function recordsOf(
  batches: readonly LogBatch[],
  acquired: readonly AcquiredRecords[],
  { keepsLocks }: ShareFetchParams,
): Uint8Array[] {
  let next = 0;
  return batches.flatMap(({ firstOffset, lastOffset, isHidden, bytes }) => {
    while ((acquired[next]?.lastOffset ?? Infinity) < firstOffset) next++;
    const from = acquired[next]?.firstOffset ?? Infinity;
    if (isHidden || from > lastOffset) return [];
    let last = next;
    while ((acquired[last + 1]?.firstOffset ?? Infinity) <= lastOffset) last++;
    const to = acquired[last]?.lastOffset ?? lastOffset;
    return [keepsLocks && (from > firstOffset || to < lastOffset) ? selectRecords(bytes, from, to) : bytes];
  });
}
