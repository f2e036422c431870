/**
 * Compacts a log, keeping only the latest record for each key and removing expired tombstones (Kafka's Cleaner; B15).
 *
 * The first pass maps each key in the dirty section to its latest offset. The second pass rewrites the log up to the end of
 * that section, one group of segments at a time, and swaps in each new file once it is durable. Reads and appends continue
 * meanwhile. A truncation aborts the compaction, and a later round starts it again. If retention deletes segments, the compaction
 * continues with the remaining ones.
 *
 * Offsets are preserved and stay contiguous (`CompactedFile`). Each producer's latest batches keep at least their headers, so
 * that producer state rebuilt from the log still detects duplicates (C1). For transactions, see `CompactedTransactions`.
 *
 * Where a tombstone or a marker expires, the output shows that (`removal-marks.ts`), because a follower may have missed it.
 * Nothing expires ahead of a follower that is copying the log from its start (`FollowerCopies`; B21).
 */
import { buggify, expectDefined, sometimes, type Clock, type Offset, type Randomness } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchBaseSequence,
  batchBaseTimestamp,
  batchLastOffset,
  batchLeaderEpoch,
  batchMaxTimestamp,
  batchProducerEpoch,
  batchProducerId,
  batchSizeInBytes,
  batchTimestampType,
  CorruptCompressedError,
  CorruptRecordError,
  DecompressedTooLargeError,
  eachBatch,
  encodeBatch,
  filterRecords,
  hasDeleteHorizon,
  isControlBatch,
  isTransactionalBatch,
  RecordCursor,
  uncompressedRecords,
  batchRecordsCount,
  type Codecs,
  type RecordFilter,
} from '@jackdaw/protocol';
import { everyProducerId } from '../producers/producer-entry.ts';
import { CompactedFile, type RewrittenLog } from './compacted-file.ts';
import { CompactedTransactions } from './compacted-transactions.ts';
import { groupSegments, type CompactionRange } from './compaction-range.ts';
import { abortedTransactions, maxDiskReadBytes, readSegments, type ReadableLog, type ReadResult } from '../reading/log-read.ts';
import { ReusedBuffer } from '../reading/read-buffers.ts';
import { OffsetMap } from './offset-map.ts';
import { mayHaveExpired, removalMarks } from './removal-marks.ts';
import { SegmentSwap, type SwappedLog } from './segment-swap.ts';
import type { Segment } from '../segment/segment.ts';

export interface CompactableLog extends RewrittenLog, SwappedLog, Pick<ReadableLog, 'readEnds'> {
  readonly clock: Clock;
}

/** Divides the processing of a read into time slices, so that requests are served in between. */
export interface CompactionSlicer {
  /** Starts a slice, and returns its length in milliseconds. A slice processes at least one batch. */
  beginSlice(): number;
  /** Resolves in a later turn of the event loop. */
  nextTurn(): Promise<void>;
}

export interface CompactionOptions {
  readonly codecs: Codecs;
  /** The time used for tombstone expiry. It comes from a clock that ignores forward jumps. */
  readonly nowMs: number;
  /** The capacity of the offset map. If the log has more keys, the remainder is compacted in a later round. */
  readonly maxKeys: number;
  /** Seeds the offset map's hash. Only a trim (`dropBelow`), which has no map, may omit it. */
  readonly random?: Randomness;
  /** Whether empty batches get removal marks. Default: false. */
  readonly hasRemovalMarks?: boolean;
  /** Without it, each read is processed in one slice. */
  readonly slicer?: CompactionSlicer;
  /**
   * Throttles the compaction. It is awaited after each slice, which processed `bytes` and blocked the event loop for `busyMs`. It
   * must resolve promptly once `isWanted` returns false.
   */
  readonly throttle: (bytes: number, isWanted: () => boolean, busyMs: number) => Promise<void>;
  /** Resolves when memory is available. It is awaited at the start, and after each slice that decompressed several megabytes. */
  readonly waitForMemory?: (() => Promise<void>) | undefined;
  /** Polled during the compaction. Returning false cancels it. */
  readonly shouldContinue: () => boolean;
}

export type CompactionResult =
  | { readonly kind: 'compacted'; readonly bytesBefore: number; readonly bytesAfter: number; readonly mappedKeys: number }
  /** The compaction was cancelled, or the log was truncated or closed. */
  | { readonly kind: 'interrupted' }
  /** A batch is corrupt. The compaction stopped without removing it. */
  | { readonly kind: 'corrupt'; readonly baseOffset: Offset }
  /** A batch has a valid CRC, but its records cannot be decoded or exceed the decompression limit. The compaction stopped. */
  | { readonly kind: 'unreadable'; readonly baseOffset: Offset };

const minReadBytes = 1 << 20;
/** How long an expiry that waits for a follower is postponed, so that an idle log is not rewritten in every round. */
const expiryRetryMs = 60_000;
/** For a single batch, the offset map may exceed `maxKeys` up to the capacity of the default `log.cleaner.dedupe.buffer.size`. */
const maxBatchKeys = 4 << 20;
const maxDecompressedBytesPerSlice = 4 << 20;
/**
 * A lower bound on the decompression limit per batch, even if the topic's limit is smaller. That limit may have been higher when
 * the batch was appended.
 */
const minInflateLimitBytes = 256 << 20;

/** Compacts `range`. Rejects with StorageError; after a `noSpace` error the log is still intact. */
export async function compactLog(
  log: CompactableLog,
  range: CompactionRange,
  options: CompactionOptions,
): Promise<CompactionResult> {
  const compaction = new Compaction(log, range, options);
  try {
    return await compaction.run();
  } catch (error) {
    if (error instanceof CompactionAborted) return error.result;
    // A concurrent truncation or deletion may have removed the file being read.
    if (compaction.isOver) return interrupted;
    throw error;
  }
}

const interrupted: CompactionResult = { kind: 'interrupted' };

/** Thrown to abort a compaction with the given result. */
class CompactionAborted extends Error {
  override readonly name = 'Stop';
  readonly result: CompactionResult;

  constructor(result: CompactionResult) {
    super(result.kind);
    this.result = result;
  }
}

class Compaction {
  readonly #log: CompactableLog;
  readonly #range: CompactionRange;
  readonly #options: CompactionOptions;
  /** Null for a trim. */
  #newest: OffsetMap | null = null;
  /** The offset map contains the keys of all dirty records below this offset. */
  #mappedEnd: Offset;
  #transactions = new CompactedTransactions();
  /** The offset after the last batch of the current group whose tombstones or marker have expired, or 0. */
  #expiredEnd: Offset = 0;
  /** The transactions that the current group's producer snapshot has open, until their markers. Null until the first marker. */
  #openInSnapshot: { readonly offset: Offset; readonly producerIds: Set<number> } | null = null;
  /** The earliest expiry among the tombstones and markers that were kept. */
  #deleteHorizonMs = Infinity;
  /** The expected value of `#changes`. */
  #knownChanges: number;
  #readBytes = minReadBytes;
  readonly #buffers = new ReusedBuffer(maxDiskReadBytes);
  /** The number of bytes decompressed in the current slice. */
  #decompressedBytes = 0;
  readonly #codecs: CompactionOptions['codecs'] = {
    compress: (codec, bytes, level) => this.#options.codecs.compress(codec, bytes, level),
    decompress: (codec, bytes, maxBytes) => {
      const records = this.#options.codecs.decompress(codec, bytes, maxBytes);
      this.#decompressedBytes += records.length;
      return records;
    },
  };

  constructor(log: CompactableLog, range: CompactionRange, options: CompactionOptions) {
    const { segments } = log;
    this.#log = log;
    this.#range = range;
    this.#options = options;
    this.#mappedEnd = segments.hasUnconfirmedCompaction ? segments.first.baseOffset : range.firstDirty;
    this.#knownChanges = this.#changes;
  }

  /** Counts the changes to the log that invalidate the offset map or the segment groups. */
  get #changes(): number {
    const { truncations, retentionDeletions } = this.#log.segments;
    return truncations - retentionDeletions;
  }

  get #offsetMap(): OffsetMap {
    return expectDefined(this.#newest, 'a trim looks up no keys');
  }

  get isOver(): boolean {
    const isAllowed = this.#log.config.isCompact || this.#range.dropBelow !== undefined;
    return this.#changes !== this.#knownChanges || !isAllowed || !this.#options.shouldContinue();
  }

  get #inflateLimits(): { maxDecompressedBytes: number } {
    return { maxDecompressedBytes: Math.max(minInflateLimitBytes, this.#log.config.maxDecompressedBytes) };
  }

  async run(): Promise<CompactionResult> {
    if (this.#range.dropBelow !== undefined) {
      const { first } = this.#log.segments;
      const bytesBefore = first.sizeBytes;
      const bytesAfter = await this.#rewrite([first]);
      return bytesAfter === null ? interrupted : { kind: 'compacted', bytesBefore, bytesAfter, mappedKeys: 0 };
    }
    const start = this.#mappedEnd;
    // The offset maps of earlier compactions may not have been collected yet.
    await this.#options.waitForMemory?.();
    this.#abortIfOver();
    const blockingRecords = await this.#buildOffsetMap(this.#options.maxKeys);
    // Compaction advances by whole batches. If not even the first one fits into the offset map, retry with a larger map.
    if (this.#mappedEnd === start && blockingRecords > 0) await this.#buildOffsetMap(Math.min(blockingRecords, maxBatchKeys));
    if (this.#mappedEnd === start && start < this.#range.end) return interrupted;
    let bytesBefore = 0;
    let bytesAfter = 0;
    let groups = groupSegments(this.#log, this.#mappedEnd);
    for (let group = groups.shift(); group !== undefined; group = groups.shift()) {
      const groupBytes = group.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
      const sizeBytes = await this.#rewrite(group);
      if (sizeBytes === null) {
        // Retention has also deleted all earlier groups, so the rewrite restarts at the log's new first segment.
        groups = groupSegments(this.#log, this.#mappedEnd);
        this.#transactions = new CompactedTransactions();
      } else {
        bytesBefore += groupBytes;
        bytesAfter += sizeBytes;
      }
    }
    this.#log.segments.compactedOffset = this.#mappedEnd;
    this.#log.segments.hasUnconfirmedCompaction = false;
    this.#log.segments.deleteHorizonMs = this.#deleteHorizonMs;
    sometimes('log: compacted');
    return { kind: 'compacted', bytesBefore, bytesAfter, mappedKeys: this.#offsetMap.size };
  }

  /**
   * Visits the batches in the range until `visit` returns false, and skips those that retention deletes meanwhile. Returns true
   * if it reached the end. `file` is the output of `visit`.
   */
  async #read(from: Offset, end: Offset, visit: (batch: Uint8Array) => boolean, file?: CompactedFile): Promise<boolean> {
    for (let offset = from; offset < end;) {
      const result = await this.#log.segments.consistently(() => this.#readAt(offset, end));
      this.#abortIfOver();
      if (result.kind === 'corrupt') throw new CompactionAborted(result);
      if (result.kind !== 'data' || result.sizeBytes === 0) return true;
      this.#transactions.setAborted(abortedTransactions(this.#log, { fetchOffset: offset, upperBoundOffset: result.nextOffset }));
      offset = result.nextOffset;
      if (!(await this.#visitInSlices(result.chunks, visit))) return false;
      // The file may still refer to this read's batches, which the next read overwrites.
      file?.flush();
      await file?.syncIfDue();
    }
    return true;
  }

  #readAt(offset: Offset, end: Offset): Promise<ReadResult> {
    this.#abortIfOver();
    const fetchOffset = Math.max(offset, this.#log.segments.first.baseOffset);
    return readSegments(this.#log, {
      fetchOffset,
      maxOffset: end,
      maxBytes: this.#readBytes,
      minOneBatch: true,
      buffers: this.#buffers,
    });
  }

  /** Visits the batches of one read. Returns false as soon as `visit` does. */
  async #visitInSlices(chunks: readonly Uint8Array[], visit: (batch: Uint8Array) => boolean): Promise<boolean> {
    const { clock } = this.#log;
    const { slicer, throttle, waitForMemory } = this.#options;
    const batches = batchesOf(chunks);
    let next = batches.next();
    for (let isFirstSlice = true; ; isFirstSlice = false) {
      const sliceMs = slicer?.beginSlice() ?? Infinity;
      const startMs = clock.monotonicMs();
      let busyMs = 0;
      let visitedBytes = 0;
      this.#decompressedBytes = 0;
      while (next.done !== true && busyMs < sliceMs && this.#decompressedBytes < maxDecompressedBytesPerSlice) {
        const batch = next.value;
        if (!this.#abortIfUnreadable(batch, visit)) return false;
        visitedBytes += batch.length;
        next = batches.next();
        busyMs = clock.monotonicMs() - startMs;
        if (buggify('log: compaction slice ends early')) break;
      }
      // A read takes a turn of the event loop, however long that is. So read more if the slice had time for it.
      if (!isFirstSlice) this.#readBytes = Math.max(this.#readBytes / 2, minReadBytes);
      else if (2 * busyMs < sliceMs) this.#readBytes = Math.min(2 * this.#readBytes, maxDiskReadBytes);
      if (this.#decompressedBytes >= maxDecompressedBytesPerSlice) await waitForMemory?.();
      await throttle(visitedBytes, () => !this.isOver, busyMs);
      if (next.done === true) return true;
      await slicer?.nextTurn();
      this.#abortIfOver();
    }
  }

  #abortIfOver(): void {
    if (this.isOver) throw new CompactionAborted(interrupted);
  }

  /**
   * Runs `visit` and aborts the compaction if the records cannot be decoded. The CRC is valid, so all replicas have the same
   * bytes and repairing from another replica would not help.
   */
  #abortIfUnreadable(batch: Uint8Array, visit: (batch: Uint8Array) => boolean): boolean {
    try {
      return visit(batch);
    } catch (error) {
      const isUnreadable = error instanceof CorruptCompressedError || error instanceof CorruptRecordError;
      // Running out of memory does not mean that the batch is bad, so treat it as an interruption. A later round tries again.
      if (error instanceof DecompressedTooLargeError && error.reason === 'memory') throw new CompactionAborted(interrupted);
      if (!isUnreadable && !(error instanceof DecompressedTooLargeError)) throw error;
      throw new CompactionAborted({ kind: 'unreadable', baseOffset: batchBaseOffset(batch, 0) });
    }
  }

  // Building the offset map ---------------------------------------------------------------------------------------

  /** Returns the record count of the batch that did not fit, or 0 if the map covers the whole range. */
  async #buildOffsetMap(maxKeys: number): Promise<number> {
    const { end } = this.#range;
    const random = expectDefined(this.#options.random, 'a compaction by key has a source of randomness');
    this.#newest = new OffsetMap(Math.min(maxKeys, end - this.#mappedEnd), this.#range, random);
    let records = 0;
    const isComplete = await this.#read(this.#mappedEnd, end, (batch) => {
      records = batchRecordsCount(batch, 0);
      return isControlBatch(batch, 0) || this.#transactions.isAborted(batch) || this.#collectKeys(batch);
    });
    if (isComplete) this.#mappedEnd = end;
    else sometimes('log: more keys than a compaction can hold');
    return isComplete ? 0 : records;
  }

  /**
   * Adds a batch's keys to the offset map. Returns false if the map is full.
   *
   * The first compaction after startup also passes the batches that the checkpoint marks as already compacted. Only their
   * tombstones are added, so that a wrong checkpoint cannot make a tombstone expire while the value that it deletes remains.
   */
  #collectKeys(batch: Uint8Array): boolean {
    const baseOffset = batchBaseOffset(batch, 0);
    const isClean = batchLastOffset(batch, 0) < this.#range.firstDirty;
    const cursor = new RecordCursor(uncompressedRecords(batch, this.#codecs, this.#inflateLimits));
    const offsetMap = this.#offsetMap;
    for (let left = batchRecordsCount(batch, 0); left > 0; left--) {
      cursor.advance();
      if (isClean && cursor.valueLength >= 0) continue;
      if (cursor.keyLength >= 0 && !offsetMap.put(cursor, baseOffset + cursor.offsetDelta)) return false;
    }
    this.#mappedEnd = batchLastOffset(batch, 0) + 1;
    return true;
  }

  // Rewriting segments --------------------------------------------------------------------------------------------

  /** Replaces `group` with one compacted segment and returns its size. Returns null if retention deletes part of the group. */
  async #rewrite(group: readonly Segment[]): Promise<number | null> {
    const { segments, status } = this.#log;
    const first = group[0] as Segment;
    this.#abortIfOver();
    if (first.isDeleted) return null;
    const end = segments.at(segments.indexFor(first.baseOffset) + group.length)?.baseOffset ?? this.#range.end;
    const file = new CompactedFile(this.#log, first.baseOffset, { hasMarks: this.#options.hasRemovalMarks === true });
    this.#expiredEnd = 0;
    this.#openInSnapshot = null;
    const copy = (batch: Uint8Array): boolean => {
      if (first.isDeleted) return false;
      const isExpiring = this.#isExpiring(batch);
      const kept = this.#compacted(batch, file, isExpiring);
      if (isExpiring && kept !== batch) this.#expiredEnd = batchLastOffset(batch, 0) + 1;
      if (kept === null) file.drop(batch, isExpiring || mayHaveExpired(batch, this.#codecs));
      else file.add(kept);
      if (kept !== null && !isExpiring && hasDeleteHorizon(kept, 0)) this.#noteHorizon(batchBaseTimestamp(kept, 0));
      return true;
    };
    try {
      await this.#read(first.baseOffset, end, copy, file);
      if (!first.isDeleted) await file.finish(end);
      this.#abortIfOver();
      if (first.isDeleted) {
        file.discard();
        return null;
      }
      // A follower has begun to copy the log since these batches were compacted. The next round keeps what it needs.
      if (this.#expiredEnd > this.#expiryLimit) throw new CompactionAborted(interrupted);
      await segments.copies.whileExpiring(this.#expiredEnd, () => new SegmentSwap(this.#log, group, file).finish());
      // The swap itself counts as one change. Any other means that the log was changed during its syncs.
      this.#knownChanges++;
      if (this.#changes !== this.#knownChanges || status.isOver) throw new CompactionAborted(interrupted);
    } catch (error) {
      file.discard();
      throw error;
    }
    return file.sizeBytes;
  }

  #noteHorizon(horizonMs: number): void {
    const { nowMs } = this.#options;
    this.#deleteHorizonMs = Math.min(this.#deleteHorizonMs, horizonMs >= nowMs ? horizonMs : nowMs + expiryRetryMs);
  }

  get #expiryLimit(): Offset {
    return this.#log.segments.copies.expiryLimit(this.#log.clock.monotonicMs());
  }

  /** Whether the batch's tombstones, or its marker, may be removed now. */
  #isExpiring(batch: Uint8Array): boolean {
    if (!hasDeleteHorizon(batch, 0) || this.#options.nowMs < batchBaseTimestamp(batch, 0)) return false;
    const isNeeded = batchLastOffset(batch, 0) >= this.#expiryLimit;
    if (isNeeded) sometimes('log: expiry waits for a follower that is copying');
    return !isNeeded;
  }

  /** Returns the compacted batch, or null if the batch is dropped. */
  #compacted(batch: Uint8Array, file: CompactedFile, isExpiring: boolean): Uint8Array | null {
    const isAborted = this.#transactions.isAborted(batch);
    if (isControlBatch(batch, 0)) return this.#compactedMarker(batch, file, isExpiring);
    const kept = this.#keptRecords(batch, isAborted, isExpiring);
    const isRemembered = this.#log.producers.isRetained(batchProducerId(batch, 0), batchLastOffset(batch, 0));
    const result = kept ?? (isRemembered ? withoutRecords(batch, this.#removalMarkOf(batch, isExpiring)) : null);
    if (result !== null) this.#transactions.onKept(result);
    return result;
  }

  #removalMarkOf(batch: Uint8Array, isExpiring: boolean): number {
    if (this.#options.hasRemovalMarks !== true) return removalMarks.unknown;
    return isExpiring || mayHaveExpired(batch, this.#codecs) ? removalMarks.expired : removalMarks.superseded;
  }

  #keptRecords(batch: Uint8Array, isAborted: boolean, isExpiring: boolean): Uint8Array | null {
    const { dropBelow } = this.#range;
    if (dropBelow !== undefined) return batchLastOffset(batch, 0) < dropBelow ? null : batch;
    if (isAborted || this.#offsetMap.areAllSuperseded(batchBaseOffset(batch, 0), batchLastOffset(batch, 0))) return null;
    return filterRecords(batch, this.#filterFor(batch, isExpiring));
  }

  /**
   * Compacts a transaction marker. A marker whose transaction has no batches left expires, unless it is the only record of its
   * producer's epoch (C5).
   */
  #compactedMarker(batch: Uint8Array, file: CompactedFile, isExpiring: boolean): Uint8Array | null {
    // Always keep the control batch that resets all producer state at the end of a mirrored log. A replica that rebuilds its
    // producer state from the log needs it.
    if (batchProducerId(batch, 0) === everyProducerId) return batch;
    const hasBatches = this.#transactions.onMarker(batch);
    // A trim keeps every marker, because it expires nothing.
    if (this.#range.dropBelow !== undefined || this.#endsTransactionOfSnapshot(batch, file.baseOffset) || hasBatches) {
      const aborted = this.#transactions.abortedBy(batch);
      if (aborted !== undefined) file.aborted.append(aborted);
      return batch;
    }
    if (this.#log.producers.isKnownByMarkerOnly(batchProducerId(batch, 0), batchProducerEpoch(batch, 0))) return batch;
    return isExpiring ? null : filterRecords(batch, { ...this.#filterFor(batch, false), retains: () => true, isExpirable: true });
  }

  /**
   * Whether the producer snapshot at the start of the group has the marker's transaction open. Once retention has deleted the
   * earlier segments, a new replica begins with that snapshot, and without the marker the transaction would never end there.
   */
  #endsTransactionOfSnapshot(marker: Uint8Array, groupOffset: Offset): boolean {
    if (this.#openInSnapshot === null) {
      const { producers, segments, clock } = this.#log;
      const state = producers.emptyCopy();
      const limit = Math.max(groupOffset, segments.startOffset);
      state.readNewestSnapshot(producers.snapshots, { limit, firstOffset: groupOffset, nowMs: clock.wallMs() });
      const producerIds = new Set(state.transactionalProducers().map(({ producerId }) => producerId));
      this.#openInSnapshot = { offset: state.endOffset, producerIds };
    }
    const { offset, producerIds } = this.#openInSnapshot;
    return batchBaseOffset(marker, 0) >= offset && producerIds.delete(batchProducerId(marker, 0));
  }

  #filterFor(batch: Uint8Array, areTombstonesExpired: boolean): RecordFilter {
    const { nowMs } = this.#options;
    const baseOffset = batchBaseOffset(batch, 0);
    return {
      codecs: this.#codecs,
      limits: this.#inflateLimits,
      deleteHorizonMs: nowMs + this.#log.config.deleteRetentionMs,
      retains: (record) => {
        const offset = baseOffset + record.offsetDelta;
        if (offset >= this.#mappedEnd) return true;
        // A record without a key predates the topic's compact policy. Drop it, because no later record can supersede it.
        if (record.keyLength < 0 || this.#offsetMap.isSuperseded(record, offset)) return false;
        return record.valueLength >= 0 || !areTombstonesExpired;
      },
    };
  }
}

function* batchesOf(chunks: readonly Uint8Array[]): Generator<Uint8Array> {
  for (const chunk of chunks) {
    for (const position of eachBatch(chunk)) yield chunk.subarray(position, position + batchSizeInBytes(chunk, position));
  }
}

/** Returns a copy of the batch with its offsets, sequence numbers and timestamp, but no records. */
function withoutRecords(batch: Uint8Array, removalMark: number): Uint8Array {
  return encodeBatch({
    records: [],
    baseTimestamp: removalMark,
    baseOffset: batchBaseOffset(batch, 0),
    lastOffset: batchLastOffset(batch, 0),
    leaderEpoch: batchLeaderEpoch(batch, 0),
    producerId: batchProducerId(batch, 0),
    producerEpoch: batchProducerEpoch(batch, 0),
    baseSequence: batchBaseSequence(batch, 0),
    maxTimestamp: batchMaxTimestamp(batch, 0),
    timestampType: batchTimestampType(batch, 0),
    isTransactional: isTransactionalBatch(batch, 0),
  });
}
