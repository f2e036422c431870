/**
 * Compacts a log: of each key only the newest record stays, and a tombstone only for some time (Kafka's Cleaner; B15).
 *
 * First the keys of the new part are collected with their newest offsets, then the log is rewritten up to there, some
 * segments into one at a time, and each such file takes their place when it is on the disk. Readers and appends go on
 * meanwhile; whoever truncates the log or deletes from it ends the compaction, which then begins again another time.
 *
 * Offsets do not change and none is missing afterwards (`CompactedFile`). The last batches of each producer stay as headers,
 * so that whoever has to read them back from the log still knows a retry (C1). For transactions see `CompactedTransactions`.
 */
import { sometimes, type Offset } from '@jackdaw/base';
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
import { CompactedFile, type RewrittenLog } from './compacted-file.ts';
import { CompactedTransactions } from './compacted-transactions.ts';
import { groupSegments, type CompactionRange } from './compaction-range.ts';
import { abortedTransactions, readSegments, type ReadableLog } from '../reading/log-read.ts';
import type { AbortedTransaction } from '../segment/transaction-index.ts';
import { OffsetMap } from './offset-map.ts';
import { replaceSegments, type SwappedLog } from './segment-swap.ts';
import type { Segment } from '../segment/segment.ts';

export interface CompactableLog extends RewrittenLog, SwappedLog, Pick<ReadableLog, 'readEnds'> {}

export interface CompactionOptions {
  readonly codecs: Codecs;
  /** By a clock that no jump ahead has moved: tombstones go by it. */
  readonly nowMs: number;
  /** Keys for which there is memory; where there are more, the rest of the log waits for the next time. */
  readonly maxKeys: number;
  /** Told of each read; what it returns is waited for, and is to end soon after `isWanted` has said false. */
  readonly pace: (bytes: number, isWanted: () => boolean) => Promise<void>;
  /** Asked again and again: false ends the compaction. */
  readonly isWanted: () => boolean;
}

export type CompactionResult =
  | { readonly kind: 'compacted'; readonly bytesBefore: number; readonly bytesAfter: number }
  /** The log was truncated, deleted from or closed meanwhile, or the compaction is not wanted any more. */
  | { readonly kind: 'interrupted' }
  /** A batch is damaged: the log stays as it is. */
  | { readonly kind: 'corrupt'; readonly baseOffset: Offset }
  /** A batch is whole, and its records cannot be read or are too large to be inflated: the log stays as it is. */
  | { readonly kind: 'unreadable'; readonly baseOffset: Offset };

/** Read at once; as much as one turn of the event loop may look through. */
const readBytes = 128 << 10;
const maxDecompressedBytesPerRead = 4 << 20;
/** Bytes that the records of one batch may inflate to in any case: the topic's own limit was perhaps higher when it came. */
const minInflateLimitBytes = 256 << 20;

/** Rejects with StorageError, of kind `noSpace` when the new files have no room: then the log is as it was. */
export async function compactLog(
  log: CompactableLog,
  range: CompactionRange,
  options: CompactionOptions,
): Promise<CompactionResult> {
  const compaction = new Compaction(log, range, options);
  try {
    return await compaction.run();
  } catch (error) {
    if (error instanceof Stop) return error.result;
    // Files may go under a read; the log is another one then.
    if (compaction.isOver) return interrupted;
    throw error;
  }
}

const interrupted: CompactionResult = { kind: 'interrupted' };

/** Leads out of a compaction that cannot go on. */
class Stop extends Error {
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
  /** Keys below it are in the map. */
  #mappedEnd: Offset;
  /** Batches that a retry could repeat. */
  readonly #remembered: ReadonlySet<Offset>;
  readonly #aborted: readonly AbortedTransaction[];
  /** For the new files, which are written in the order of the log. */
  readonly #transactions: CompactedTransactions;
  #truncations: number;
  /** Since the last read. */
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
    this.#newest = new OffsetMap(Math.min(options.maxKeys, range.end - range.firstDirty));
    this.#mappedEnd = range.firstDirty;
    this.#remembered = log.producers.rememberedOffsets();
    const everything = { fetchOffset: segments.first.baseOffset, upperBoundOffset: range.end };
    this.#aborted = abortedTransactions(log, everything);
    this.#transactions = new CompactedTransactions(this.#aborted);
    this.#truncations = segments.truncations;
  }

  get isOver(): boolean {
    const { segments, config } = this.#log;
    return segments.truncations !== this.#truncations || !config.isCompact || !this.#options.isWanted();
  }

  get #inflateLimits(): { maxDecompressedBytes: number } {
    return { maxDecompressedBytes: Math.max(minInflateLimitBytes, this.#log.config.maxDecompressedBytes) };
  }

  async run(): Promise<CompactionResult> {
    const { firstDirty, end } = this.#range;
    const transactions = new CompactedTransactions(this.#aborted);
    const isWhole = await this.#read(firstDirty, end, (batch) => {
      return isControlBatch(batch, 0) || transactions.isAborted(batch) || this.#collectKeys(batch);
    });
    if (isWhole) this.#mappedEnd = end;
    else sometimes('log: more keys than a compaction can hold');
    if (this.#mappedEnd === firstDirty) return interrupted;
    let bytesBefore = 0;
    let bytesAfter = 0;
    for (const group of groupSegments(this.#log, this.#mappedEnd)) {
      for (const { sizeBytes } of group) bytesBefore += sizeBytes;
      bytesAfter += await this.#rewrite(group);
    }
    this.#log.segments.compactedOffset = this.#mappedEnd;
    sometimes('log: compacted');
    return { kind: 'compacted', bytesBefore, bytesAfter };
  }

  /** Shows each batch until `visit` says false; whether it never did. */
  async #read(from: Offset, end: Offset, visit: (batch: Uint8Array) => boolean): Promise<boolean> {
    for (let offset = from; offset < end;) {
      if (this.isOver) throw new Stop(interrupted);
      const limits = { fetchOffset: offset, maxOffset: end, maxBytes: readBytes, minOneBatch: true };
      const result = await readSegments(this.#log, limits);
      if (this.isOver) throw new Stop(interrupted);
      if (result.kind === 'corrupt') throw new Stop(result);
      if (result.kind !== 'data' || result.sizeBytes === 0) return true;
      offset = result.nextOffset;
      this.#decompressedBytes = 0;
      let visitedBytes = 0;
      for (const batch of batchesOf(result.chunks)) {
        // The remaining batches are read again, which yields to the event loop.
        if (this.#decompressedBytes >= maxDecompressedBytesPerRead) {
          offset = batchBaseOffset(batch, 0);
          break;
        }
        if (!this.#opened(batch, () => visit(batch))) return false;
        visitedBytes += batch.length;
      }
      await this.#options.pace(visitedBytes, () => !this.isOver);
    }
    return true;
  }

  /** Records that cannot be read in spite of a right CRC are no damage, which another replica could repair: all have the same. */
  #opened<T>(batch: Uint8Array, work: () => T): T {
    try {
      return work();
    } catch (error) {
      const isUnreadable = error instanceof CorruptCompressedError || error instanceof CorruptRecordError;
      if (!isUnreadable && !(error instanceof DecompressedTooLargeError)) throw error;
      throw new Stop({ kind: 'unreadable', baseOffset: batchBaseOffset(batch, 0) });
    }
  }

  // The keys ------------------------------------------------------------------------------------------------------

  #collectKeys(batch: Uint8Array): boolean {
    const baseOffset = batchBaseOffset(batch, 0);
    const cursor = new RecordCursor(uncompressedRecords(batch, this.#codecs, this.#inflateLimits));
    for (let left = batchRecordsCount(batch, 0); left > 0; left--) {
      cursor.advance();
      const key = cursor.key();
      if (key !== null && !this.#newest.put(key, baseOffset + cursor.offsetDelta)) return false;
    }
    this.#mappedEnd = batchLastOffset(batch, 0) + 1;
    return true;
  }

  // The new files -------------------------------------------------------------------------------------------------

  /** Puts one new segment in the place of `group`; returns its size. */
  async #rewrite(group: readonly Segment[]): Promise<number> {
    const { segments } = this.#log;
    const { fs, directory } = segments.context;
    const first = group[0] as Segment;
    const end = segments.at(segments.indexFor(first.baseOffset) + group.length)?.baseOffset ?? this.#range.end;
    const file = new CompactedFile(this.#log, first.baseOffset);
    try {
      await this.#read(first.baseOffset, end, (batch) => {
        const kept = this.#compacted(batch, file);
        if (kept === null) file.leaveOut(batch);
        else file.add(kept);
        return true;
      });
      await file.finish(end);
      if (this.isOver) throw new Stop(interrupted);
      replaceSegments(this.#log, group, file);
    } catch (error) {
      file.discard();
      throw error;
    }
    this.#truncations = segments.truncations;
    // Before the next file is begun: beside one that is not finished, a start would not believe this one's name.
    await fs.syncDirectory(directory.path);
    return file.sizeBytes;
  }

  /** What stays of a batch, or null. */
  #compacted(batch: Uint8Array, file: CompactedFile): Uint8Array | null {
    const isAborted = this.#transactions.isAborted(batch);
    if (isControlBatch(batch, 0)) return this.#compactedMarker(batch, file);
    const kept = isAborted ? null : filterRecords(batch, this.#filterFor(batch));
    const isRemembered = batchProducerId(batch, 0) >= 0 && this.#remembered.has(batchLastOffset(batch, 0));
    const result = kept ?? (isRemembered ? emptied(batch) : null);
    if (result !== null) this.#transactions.onKept(result);
    return result;
  }

  /** A marker without a transaction is worth keeping only where it is all that is known of its producer (C5). */
  #compactedMarker(batch: Uint8Array, file: CompactedFile): Uint8Array | null {
    if (this.#transactions.onMarker(batch)) {
      const aborted = this.#transactions.abortedBy(batch);
      if (aborted !== undefined) file.aborted.push(aborted);
      return batch;
    }
    if (this.#log.producers.isKnownByMarkerOnly(batchProducerId(batch, 0), batchProducerEpoch(batch, 0))) return batch;
    const isDue = hasDeleteHorizon(batch, 0) && this.#options.nowMs >= batchBaseTimestamp(batch, 0);
    return isDue ? null : filterRecords(batch, { ...this.#filterFor(batch), retains: () => true, mayGo: true });
  }

  #filterFor(batch: Uint8Array): RecordFilter {
    const { nowMs } = this.#options;
    const baseOffset = batchBaseOffset(batch, 0);
    const mayTombstonesGo = hasDeleteHorizon(batch, 0) && nowMs >= batchBaseTimestamp(batch, 0);
    return {
      codecs: this.#codecs,
      limits: this.#inflateLimits,
      deleteHorizonMs: nowMs + this.#log.config.deleteRetentionMs,
      retains: (record) => {
        const offset = baseOffset + record.offsetDelta;
        if (offset >= this.#mappedEnd) return true;
        const key = record.key();
        // One without a key is from before the topic was compacted; nobody could ever replace it.
        if (key === null || this.#newest.get(key) > offset) return false;
        return record.valueLength >= 0 || !mayTombstonesGo;
      },
    };
  }
}

function* batchesOf(chunks: readonly Uint8Array[]): Generator<Uint8Array> {
  for (const chunk of chunks) {
    for (const position of eachBatch(chunk)) yield chunk.subarray(position, position + batchSizeInBytes(chunk, position));
  }
}

/** Offsets, sequence numbers and time of a batch, without its records. */
function emptied(batch: Uint8Array): Uint8Array {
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
