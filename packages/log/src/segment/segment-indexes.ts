/**
 * A segment's offset index and time index, with the running state that appends maintain for them.
 *
 * `loadIndexes` reads the files and checks them against the log, and rebuilds missing or invalid indexes from the batch headers
 * (B4). Loading, rebuilding and appending all go through `add`, so they produce the same result.
 */

import { sometimes } from '@jackdaw/base';
import type { BytePosition, Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchMaxTimestamp, batchSizeInBytes } from '@jackdaw/protocol';
import { isPlausible, scanBatches, scanHeadersNow } from './batch-scanner.ts';
import { isValidBatchAt } from './next-batch.ts';
import { offsetIndexSuffix, timeIndexSuffix } from '../files/file-names.ts';
import { readFully, type FileHandle, type Fs } from '../disk/fs.ts';
import { maxRelativeOffset, OffsetIndex, type IndexEntry } from './offset-index.ts';
import { TimeIndex, type TimeIndexEntry } from './time-index.ts';

const headerBytes = 61;
/**
 * An active segment's indexes are in memory, and with `index.interval.bytes=0` they would be a third as large as the segment.
 * After this many entries, the interval is therefore at least Kafka's default.
 */
const maxDenseIndexEntries = 1_024;
const defaultIntervalBytes = 4_096;

export class SegmentIndexes {
  readonly baseOffset: Offset;
  readonly offsets: OffsetIndex;
  readonly times: TimeIndex;
  /** Largest batch timestamp and the last offset of the first batch that has it; −1 when none has one. */
  maxTimestamp = -1;
  maxTimestampOffset: Offset;
  /** Timestamp of the first batch that was added, or null. */
  firstTimestamp: number | null = null;
  /** Offset after the last batch that was added. */
  nextOffset: Offset;
  /** True if a rebuild stopped at damage. Such indexes serve reads of the earlier batches, but are never saved. */
  isPartial = false;
  #bytesSinceEntry = 0;

  constructor(baseOffset: Offset, offsets?: OffsetIndex, times?: TimeIndex) {
    this.baseOffset = baseOffset;
    this.offsets = offsets ?? new OffsetIndex(baseOffset);
    this.times = times ?? new TimeIndex(baseOffset);
    const last = this.times.lastEntry();
    this.maxTimestamp = last?.timestamp ?? -1;
    this.maxTimestampOffset = last?.offset ?? baseOffset;
    this.nextOffset = baseOffset;
  }

  get sizeBytes(): number {
    return this.offsets.capacityBytes + this.times.capacityBytes;
  }

  /**
   * Whether the batch's offsets can follow those already added. This guards against a corrupt base offset, which the CRC misses
   * (B3).
   */
  canAdd(bytes: Uint8Array, position: number): boolean {
    const lastOffset = batchLastOffset(bytes, position);
    return batchBaseOffset(bytes, position) >= this.nextOffset && lastOffset - this.baseOffset <= maxRelativeOffset;
  }

  /** Records a batch, and adds index entries about once per `interval` bytes (Kafka's LogSegment.append). */
  add(bytes: Uint8Array, position: number, at: { filePosition: BytePosition; interval: number }): void {
    const timestamp = batchMaxTimestamp(bytes, position);
    const lastOffset = batchLastOffset(bytes, position);
    this.firstTimestamp ??= timestamp;
    if (timestamp > this.maxTimestamp) {
      this.maxTimestamp = timestamp;
      this.maxTimestampOffset = lastOffset;
    }
    const interval = this.offsets.count < maxDenseIndexEntries ? at.interval : Math.max(at.interval, defaultIntervalBytes);
    if (this.#bytesSinceEntry > interval) {
      this.offsets.append(lastOffset, at.filePosition);
      this.times.maybeAppend(this.maxTimestamp, this.maxTimestampOffset);
      this.#bytesSinceEntry = 0;
    }
    this.#bytesSinceEntry += batchSizeInBytes(bytes, position);
    this.nextOffset = lastOffset + 1;
  }

  /** Appends the max timestamp as the final time index entry. Call this before the index is saved. */
  complete(): void {
    this.times.maybeAppend(this.maxTimestamp, this.maxTimestampOffset);
  }

  isFull(maxIndexBytes: number): boolean {
    return this.offsets.isFull(maxIndexBytes) || this.times.isFull(maxIndexBytes);
  }

  /** Returns the file position at which to start searching for `offset`. */
  positionBefore(offset: Offset): BytePosition {
    return this.offsets.lookup(offset)?.position ?? 0;
  }
}

/** The segment file whose indexes are being loaded. */
export interface IndexedLog {
  fs: Fs;
  file: FileHandle;
  baseOffset: Offset;
  sizeBytes: BytePosition;
  /** `index.interval.bytes`, for a rebuild. */
  interval: number;
  path(suffix: string): string;
}

export interface LoadedIndexes {
  indexes: SegmentIndexes;
  /** True if the index files were unusable and must be rewritten. */
  wereRebuilt: boolean;
}

/** Loads a segment's indexes, or builds them again. `nextOffset` of the result is the end of the segment's batches. */
export async function loadIndexes(log: IndexedLog): Promise<LoadedIndexes> {
  const offsets = OffsetIndex.load(log.baseOffset, await readFile(log, offsetIndexSuffix), log.sizeBytes);
  const times = TimeIndex.load(log.baseOffset, await readFile(log, timeIndexSuffix));
  const indexes = offsets === null || times === null ? null : new SegmentIndexes(log.baseOffset, offsets, times);
  if (indexes === null || !(await agreesWithLog(log, indexes))) return { indexes: await rebuildIndexes(log), wereRebuilt: true };
  if (!(await isConfirmedByBatch(log, indexes, indexes.times.lastEntry())))
    return { indexes: await rebuildIndexes(log), wereRebuilt: true };
  // The validation scan started at the last index entry, if there is one, so it has not seen the first timestamp.
  if (indexes.offsets.count > 0) indexes.firstTimestamp = await firstTimestampOf(log);
  return { indexes, wereRebuilt: false };
}

export async function firstTimestampOf(log: IndexedLog): Promise<number | null> {
  const header = new Uint8Array(headerBytes);
  const count = await readFully(log.fs, log.file, header, 0);
  return count === headerBytes && isPlausible(header, 0) ? batchMaxTimestamp(header, 0) : null;
}

/** Builds both indexes from the batches of the whole segment. */
export async function rebuildIndexes(log: IndexedLog): Promise<SegmentIndexes> {
  sometimes('log: index rebuilt');
  let end = log.sizeBytes;
  for (;;) {
    const { indexes, unconfirmed } = await indexUpTo(log, end);
    if (unconfirmed === null) return indexes;
    end = unconfirmed;
  }
}

/**
 * Indexes the batches before `end`. A batch after an offset gap is doubtful until the next batch confirms it: its base offset
 * may be corrupt, and indexing it would make readers skip records (B3).
 */
async function indexUpTo(
  log: IndexedLog,
  end: BytePosition,
): Promise<{ indexes: SegmentIndexes; unconfirmed: BytePosition | null }> {
  const indexes = new SegmentIndexes(log.baseOffset);
  let gap: BytePosition | null = null;
  // Verify CRCs, because a corrupt max timestamp would otherwise enter the time index and hide its batch from timestamp lookups.
  const range = { start: 0, end, verifyCrc: true };
  const scanned = await scanBatches(log.fs, log.file, range, (bytes, position, filePosition) => {
    if (!indexes.canAdd(bytes, position)) return false;
    gap = batchBaseOffset(bytes, position) > indexes.nextOffset ? filePosition : null;
    indexes.add(bytes, position, { filePosition, interval: log.interval });
    return true;
  });
  indexes.complete();
  indexes.isPartial = scanned < log.sizeBytes;
  return { indexes, unconfirmed: scanned < end ? gap : null };
}

/**
 * Runs cheap consistency checks: the last entry must match its batch, and no later batch may have a timestamp that is missing
 * from the time index, which would indicate a truncated file.
 */
async function agreesWithLog(log: IndexedLog, indexes: SegmentIndexes): Promise<boolean> {
  const last = indexes.offsets.lastEntry();
  if (last !== null && !(await pointsAtBatch(log, last))) return false;
  const indexedTimestamp = indexes.maxTimestamp;
  const start = last?.position ?? 0;
  let isFirst = true;
  const end = await scanBatches(
    log.fs,
    log.file,
    { start, end: log.sizeBytes, verifyCrc: false },
    (bytes, position, filePosition) => {
      if (!indexes.canAdd(bytes, position)) return false;
      // The batch at the last index entry is already indexed.
      const interval = isFirst && last !== null ? Number.POSITIVE_INFINITY : log.interval;
      isFirst = false;
      const entriesBefore = indexes.offsets.count;
      indexes.add(bytes, position, { filePosition, interval });
      return indexes.offsets.count === entriesBefore;
    },
  );
  // The scan stopped early, at an invalid batch or at an entry that is missing from a truncated index.
  if (end !== log.sizeBytes) return false;
  return indexes.maxTimestamp === indexedTimestamp && indexes.times.count > 0 === indexes.maxTimestamp >= 0;
}

/** Whether the batch that a time index entry names has the entry's timestamp. If that batch is damaged, the index is trusted. */
export async function isConfirmedByBatch(
  log: IndexedLog,
  indexes: SegmentIndexes,
  entry: TimeIndexEntry | null,
): Promise<boolean> {
  if (entry === null) return true;
  const start = indexes.positionBefore(entry.offset);
  let isConfirmed = false;
  const position = scanHeadersNow(log.fs, log.file, { start, end: log.sizeBytes }, (bytes, at) => {
    isConfirmed = batchLastOffset(bytes, at) === entry.offset && batchMaxTimestamp(bytes, at) === entry.timestamp;
    return batchLastOffset(bytes, at) < entry.offset;
  });
  return isConfirmed || (position < log.sizeBytes && !(await isValidBatchAt(log, position)));
}

async function pointsAtBatch(log: IndexedLog, entry: IndexEntry): Promise<boolean> {
  const header = new Uint8Array(headerBytes);
  const count = await readFully(log.fs, log.file, header, entry.position);
  return count === headerBytes && isPlausible(header, 0) && batchLastOffset(header, 0) === entry.offset;
}

async function readFile(log: IndexedLog, suffix: string): Promise<Uint8Array> {
  const path = log.path(suffix);
  // Return invalid content for a missing file, to force a rebuild, unless the segment is empty.
  if (log.fs.stat(path) === null) return log.sizeBytes === 0 ? new Uint8Array(0) : new Uint8Array(1);
  const file = log.fs.open(path, 'read');
  try {
    const bytes = new Uint8Array(log.fs.size(file));
    const count = await readFully(log.fs, file, bytes, 0);
    return bytes.subarray(0, count);
  } finally {
    log.fs.close(file);
  }
}
