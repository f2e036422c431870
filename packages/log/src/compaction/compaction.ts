/**
 * Compacts a log, keeping only the latest record for each key and removing expired tombstones (Kafka's Cleaner; B15).
 *
 * The first pass maps each key in the dirty section to its latest offset. The second pass rewrites the log up to the end of
 * that section, one group of segments at a time, and swaps in each new file once it is durable. Reads and appends continue
 * meanwhile. A truncation or a segment deletion aborts the compaction, and a later round starts it again.
 *
 * Offsets are preserved and stay contiguous (`CompactedFile`). Each producer's latest batches keep at least their headers, so
 * that producer state rebuilt from the log still detects duplicates (C1). For transactions, see `CompactedTransactions`.
 */
import { sometimes, type Clock, type Offset } from '@jackdaw/base';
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
import { abortedTransactions, readSegments, type ReadableLog } from '../reading/log-read.ts';
import { OffsetMap } from './offset-map.ts';
import { SegmentSwap, type SwappedLog } from './segment-swap.ts';
import type { Segment } from '../segment/segment.ts';

export interface CompactableLog extends RewrittenLog, SwappedLog, Pick<ReadableLog, 'readEnds'> {
  readonly clock: Clock;
}

export interface CompactionOptions {
  readonly codecs: Codecs;
  /** The time used for tombstone expiry. It comes from a clock that ignores forward jumps. */
  readonly nowMs: number;
  /** The capacity of the offset map. If the log has more keys, the remainder is compacted in a later round. */
  readonly maxKeys: number;
  /**
   * Throttles the compaction. It is awaited after each read, whose processing blocked the event loop for `busyMs`. It must
   * resolve promptly once `isWanted` returns false.
   */
  readonly throttle: (bytes: number, isWanted: () => boolean, busyMs: number) => Promise<void>;
  /** Resolves when memory for batches is available. It is awaited after each read that decompressed to several megabytes. */
  readonly waitForMemory?: (() => Promise<void>) | undefined;
  /** Polled during the compaction. Returning false cancels it. */
  readonly shouldContinue: () => boolean;
}

export type CompactionResult =
  | { readonly kind: 'compacted'; readonly bytesBefore: number; readonly bytesAfter: number }
  /** The compaction was cancelled, or the log was truncated, closed or had segments deleted. */
  | { readonly kind: 'interrupted' }
  /** A batch is corrupt. The compaction stopped without removing it. */
  | { readonly kind: 'corrupt'; readonly baseOffset: Offset }
  /** A batch has a valid CRC, but its records cannot be decoded or exceed the decompression limit. The compaction stopped. */
  | { readonly kind: 'unreadable'; readonly baseOffset: Offset };

/** The size of one read, small enough to process in a single event-loop turn. */
const readBytes = 128 << 10;
const maxDecompressedBytesPerRead = 4 << 20;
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
  readonly #newest: OffsetMap;
  /** The offset map contains the keys of all dirty records below this offset. */
  #mappedEnd: Offset;
  readonly #transactions = new CompactedTransactions();
  #truncations: number;
  /** The number of bytes decompressed since the last read. */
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
    this.#newest = new OffsetMap(Math.min(options.maxKeys, range.end - this.#mappedEnd));
    this.#truncations = segments.truncations;
  }

  get isOver(): boolean {
    const { segments, config } = this.#log;
    const isAllowed = config.isCompact || this.#range.dropBelow !== undefined;
    return segments.truncations !== this.#truncations || !isAllowed || !this.#options.shouldContinue();
  }

  get #inflateLimits(): { maxDecompressedBytes: number } {
    return { maxDecompressedBytes: Math.max(minInflateLimitBytes, this.#log.config.maxDecompressedBytes) };
  }

  async run(): Promise<CompactionResult> {
    const { end, dropBelow } = this.#range;
    if (dropBelow !== undefined) {
      const { first } = this.#log.segments;
      return { kind: 'compacted', bytesBefore: first.sizeBytes, bytesAfter: await this.#rewrite([first]) };
    }
    const start = this.#mappedEnd;
    const isComplete = await this.#read(start, end, (batch) => {
      return isControlBatch(batch, 0) || this.#transactions.isAborted(batch) || this.#collectKeys(batch);
    });
    if (isComplete) this.#mappedEnd = end;
    else sometimes('log: more keys than a compaction can hold');
    if (this.#mappedEnd === start) return interrupted;
    let bytesBefore = 0;
    let bytesAfter = 0;
    for (const group of groupSegments(this.#log, this.#mappedEnd)) {
      for (const { sizeBytes } of group) bytesBefore += sizeBytes;
      bytesAfter += await this.#rewrite(group);
    }
    this.#log.segments.compactedOffset = this.#mappedEnd;
    this.#log.segments.hasUnconfirmedCompaction = false;
    sometimes('log: compacted');
    return { kind: 'compacted', bytesBefore, bytesAfter };
  }

  /** Visits the batches in the range until `visit` returns false. Returns true if every batch was visited. */
  async #read(from: Offset, end: Offset, visit: (batch: Uint8Array) => boolean): Promise<boolean> {
    for (let offset = from; offset < end;) {
      if (this.isOver) throw new CompactionAborted(interrupted);
      const limits = { fetchOffset: offset, maxOffset: end, maxBytes: readBytes, minOneBatch: true };
      const result = await readSegments(this.#log, limits);
      if (this.isOver) throw new CompactionAborted(interrupted);
      if (result.kind === 'corrupt') throw new CompactionAborted(result);
      if (result.kind !== 'data' || result.sizeBytes === 0) return true;
      this.#transactions.setAborted(abortedTransactions(this.#log, { fetchOffset: offset, upperBoundOffset: result.nextOffset }));
      offset = result.nextOffset;
      this.#decompressedBytes = 0;
      let visitedBytes = 0;
      const startMs = this.#log.clock.monotonicMs();
      for (const batch of batchesOf(result.chunks)) {
        // Stop once this read has decompressed too much. The next read starts at this batch, after yielding to the event loop.
        if (this.#decompressedBytes >= maxDecompressedBytesPerRead) {
          offset = batchBaseOffset(batch, 0);
          break;
        }
        if (!this.#abortIfUnreadable(batch, () => visit(batch))) return false;
        visitedBytes += batch.length;
      }
      const busyMs = this.#log.clock.monotonicMs() - startMs;
      if (this.#decompressedBytes >= maxDecompressedBytesPerRead) await this.#options.waitForMemory?.();
      await this.#options.throttle(visitedBytes, () => !this.isOver, busyMs);
    }
    return true;
  }

  /**
   * Runs `work` and aborts the compaction if the records cannot be decoded. The CRC is valid, so all replicas have the same
   * bytes and repairing from another replica would not help.
   */
  #abortIfUnreadable<T>(batch: Uint8Array, work: () => T): T {
    try {
      return work();
    } catch (error) {
      const isUnreadable = error instanceof CorruptCompressedError || error instanceof CorruptRecordError;
      // Running out of memory does not mean that the batch is bad, so treat it as an interruption. A later round tries again.
      if (error instanceof DecompressedTooLargeError && error.reason === 'memory') throw new CompactionAborted(interrupted);
      if (!isUnreadable && !(error instanceof DecompressedTooLargeError)) throw error;
      throw new CompactionAborted({ kind: 'unreadable', baseOffset: batchBaseOffset(batch, 0) });
    }
  }

  // Building the offset map ---------------------------------------------------------------------------------------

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
    for (let left = batchRecordsCount(batch, 0); left > 0; left--) {
      cursor.advance();
      if (isClean && cursor.valueLength >= 0) continue;
      const key = cursor.key();
      if (key !== null && !this.#newest.put(key, baseOffset + cursor.offsetDelta)) return false;
    }
    this.#mappedEnd = batchLastOffset(batch, 0) + 1;
    return true;
  }

  // Rewriting segments --------------------------------------------------------------------------------------------

  /** Replaces `group` with one compacted segment and returns that segment's size. */
  async #rewrite(group: readonly Segment[]): Promise<number> {
    const { segments, status } = this.#log;
    const first = group[0] as Segment;
    const end = segments.at(segments.indexFor(first.baseOffset) + group.length)?.baseOffset ?? this.#range.end;
    const file = new CompactedFile(this.#log, first.baseOffset);
    try {
      await this.#read(first.baseOffset, end, (batch) => {
        const kept = this.#compacted(batch, file);
        if (kept === null) file.drop(batch);
        else file.add(kept);
        return true;
      });
      await file.finish(end);
      if (this.isOver) throw new CompactionAborted(interrupted);
      await new SegmentSwap(this.#log, group, file).finish();
      // The swap itself counts as one deletion. Any other means that the log was changed during its syncs.
      this.#truncations++;
      if (segments.truncations !== this.#truncations || status.isOver) throw new CompactionAborted(interrupted);
    } catch (error) {
      file.discard();
      throw error;
    }
    return file.sizeBytes;
  }

  /** Returns the compacted batch, or null if the batch is dropped. */
  #compacted(batch: Uint8Array, file: CompactedFile): Uint8Array | null {
    const isAborted = this.#transactions.isAborted(batch);
    if (isControlBatch(batch, 0)) return this.#compactedMarker(batch, file);
    const kept = this.#keptRecords(batch, isAborted);
    const isRemembered = this.#log.producers.isRetained(batchProducerId(batch, 0), batchLastOffset(batch, 0));
    const result = kept ?? (isRemembered ? withoutRecords(batch) : null);
    if (result !== null) this.#transactions.onKept(result);
    return result;
  }

  #keptRecords(batch: Uint8Array, isAborted: boolean): Uint8Array | null {
    const { dropBelow } = this.#range;
    if (dropBelow !== undefined) return batchLastOffset(batch, 0) < dropBelow ? null : batch;
    return isAborted ? null : filterRecords(batch, this.#filterFor(batch));
  }

  /**
   * Compacts a transaction marker. A marker whose transaction has no batches left expires, unless it is the only record of its
   * producer's epoch (C5).
   */
  #compactedMarker(batch: Uint8Array, file: CompactedFile): Uint8Array | null {
    // Always keep the control batch that resets all producer state at the end of a mirrored log. A replica that rebuilds its
    // producer state from the log needs it.
    if (batchProducerId(batch, 0) === everyProducerId) return batch;
    // A trim keeps every marker, because the producer snapshot at the segment's start may have the transaction open.
    if (this.#transactions.onMarker(batch) || this.#range.dropBelow !== undefined) {
      const aborted = this.#transactions.abortedBy(batch);
      if (aborted !== undefined) file.aborted.append(aborted);
      return batch;
    }
    if (this.#log.producers.isKnownByMarkerOnly(batchProducerId(batch, 0), batchProducerEpoch(batch, 0))) return batch;
    const isDue = hasDeleteHorizon(batch, 0) && this.#options.nowMs >= batchBaseTimestamp(batch, 0);
    return isDue ? null : filterRecords(batch, { ...this.#filterFor(batch), retains: () => true, isExpirable: true });
  }

  #filterFor(batch: Uint8Array): RecordFilter {
    const { nowMs } = this.#options;
    const baseOffset = batchBaseOffset(batch, 0);
    const areTombstonesExpired = hasDeleteHorizon(batch, 0) && nowMs >= batchBaseTimestamp(batch, 0);
    return {
      codecs: this.#codecs,
      limits: this.#inflateLimits,
      deleteHorizonMs: nowMs + this.#log.config.deleteRetentionMs,
      retains: (record) => {
        const offset = baseOffset + record.offsetDelta;
        if (offset >= this.#mappedEnd) return true;
        const key = record.key();
        // A record without a key predates the topic's compact policy. Drop it, because no later record can supersede it.
        if (key === null || this.#newest.get(key) > offset) return false;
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
function withoutRecords(batch: Uint8Array): Uint8Array {
  return encodeBatch({
    records: [],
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
