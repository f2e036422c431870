/**
 * The read path: synchronous from the tail cache, or asynchronous from a segment file.
 *
 * Both return whole batches, starting with the one that contains the fetch offset (A27), and exclude any batch that reaches
 * `maxOffset`. Batches read from disk have their CRC verified before they are served (B3).
 */

import { buggify, sometimes } from '@jackdaw/base';
import type { BytePosition, Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchRecordsCount, endOfBatch, isValidCrc } from '@jackdaw/protocol';
import { isPlausible } from '../segment/batch-scanner.ts';
import { readFully } from '../disk/fs.ts';
import { abortedListFor, type AbortedOffsets } from './aborted-list.ts';
import { batchBuffer, maxOrdinaryBatchBytes } from './batch-buffer.ts';
import { findBatch, hasKnownEpoch, headerBytes, isIntact, viewOf, type SegmentView, type WalkedLog } from './header-walk.ts';
import type { AbortedTransaction } from '../segment/transaction-index-file.ts';
import { trimmed, type BufferSource, type ReadBuffers } from './read-buffers.ts';
import type { ReadEnds } from './read-ends.ts';
import type { TailCache } from './tail-cache.ts';
import type { Segment } from '../segment/segment.ts';

/** The parts of a log that a read uses. */
export interface ReadableLog extends WalkedLog {
  readonly tail: TailCache;
  readonly readEnds: ReadEnds;
}

export interface ReadOptions {
  fetchOffset: Offset;
  /** Exclusive: batches that contain an offset ≥ this are not returned. */
  maxOffset: Offset;
  maxBytes: number;
  /** Return the first batch even when it alone is larger than `maxBytes` (KIP-74). */
  minOneBatch: boolean;
  /** A larger first batch is not read from disk; the result has only its `unreadBatchBytes`. Default: no limit. */
  maxFirstBatchBytes?: number | undefined;
  /** Whether to skip leading empty batches, unless only empty ones remain. Default: false. */
  skipsEmptyBatches?: boolean;
  /** Whether this is a single lookup, which neither uses nor evicts the positions cached for consumers. Default: false. */
  isLookup?: boolean;
  /** Whether to include the aborted transactions in the result, for `read_committed`. Default: false. */
  withAborted?: boolean;
  /** A buffer pool for disk reads. The caller returns the buffer after sending the data. By default each read allocates. */
  buffers?: ReadBuffers;
}

type SegmentReadOptions = Omit<ReadOptions, 'buffers'> & { buffers?: BufferSource };

export type ReadResult =
  | {
      kind: 'data';
      /** Whole batches in order, possibly several per chunk. The chunks are shared views and must not be modified. */
      chunks: Uint8Array[];
      sizeBytes: number;
      /** Offset after the last returned record; `fetchOffset` when nothing was returned. */
      nextOffset: Offset;
      /** Base offset of the first returned batch, which may lie below `fetchOffset` (A27). */
      startPositionOffset: Offset;
      /** With `withAborted`: the aborted transactions of the producers in the returned batches (C9). */
      aborted?: readonly AbortedOffsets[];
      /** The size of a first batch that exceeds `maxFirstBatchBytes`. */
      unreadBatchBytes?: number;
    }
  | { kind: 'outOfRange' }
  /** A batch on disk is corrupt. It is not served, and the log records its offset (B3). */
  | { kind: 'corrupt'; baseOffset: Offset };

/** The most that one disk read returns, unless a single batch is larger. Bounds memory use and CRC time. */
export const maxDiskReadBytes = 4 << 20;
/** Smaller reads always search for their first batch, because a speculative read would often end inside it. */
const leastBytesWithoutSearch = 16 << 10;

/** Serves a read without disk I/O if possible. Returns null on a tail cache miss. */
export function readMemory(log: ReadableLog, options: ReadOptions): ReadResult | null {
  const { startOffset, endOffset } = log.segments;
  const { fetchOffset } = options;
  if (fetchOffset < startOffset || fetchOffset > endOffset) return { kind: 'outOfRange' };
  if (fetchOffset >= Math.min(options.maxOffset, endOffset)) return emptyAt(fetchOffset);
  const result = buggify('log: read past the tail cache') ? null : readTail(log, options);
  // A mirror fills its source's offset gaps with empty batches, so the cache can hold them. Only a disk read skips them.
  return result !== null && options.skipsEmptyBatches === true && startsWithEmptyBatch(result) ? null : result;
}

function readTail(log: ReadableLog, options: ReadOptions): ReadResult | null {
  const { tail } = log;
  const firstIndex = tail.indexOf(options.fetchOffset);
  if (firstIndex < 0) return null;
  let index = firstIndex;
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  let nextOffset = options.fetchOffset;
  let startPositionOffset = options.fetchOffset;
  for (let entry = tail.at(index); entry !== undefined; entry = tail.at(++index)) {
    // A truncation inside a cache entry can leave a gap here, which must be read from disk.
    if (chunks.length > 0 && entry.baseOffset !== nextOffset) break;
    const range = selectBatches(entry.bytes, {
      fetchOffset: options.fetchOffset,
      maxOffset: options.maxOffset,
      maxBytes: options.maxBytes - sizeBytes,
      minOneBatch: options.minOneBatch && chunks.length === 0,
    });
    if (range.end === range.start) break;
    if (chunks.length === 0) startPositionOffset = batchBaseOffset(entry.bytes, range.start);
    const isWhole = range.start === 0 && range.end === entry.bytes.length;
    chunks.push(isWhole ? entry.bytes : entry.bytes.subarray(range.start, range.end));
    sizeBytes += range.end - range.start;
    nextOffset = range.nextOffset;
    if (range.end < entry.bytes.length) break;
  }
  const detached = tail.detach(firstIndex, chunks);
  return withAborted(log, options, { kind: 'data', chunks: detached, sizeBytes, nextOffset, startPositionOffset });
}

/** Adds the aborted transactions. Must run in the same turn as the read, before a compaction can remove them from the index. */
function withAborted(log: ReadableLog, options: ReadOptions, result: ReadResult): ReadResult {
  if (options.withAborted !== true || result.kind !== 'data') return result;
  const { fetchOffset } = options;
  const aborted = abortedTransactions(log, { fetchOffset, upperBoundOffset: result.nextOffset });
  return { aborted: aborted.length === 0 ? aborted : abortedListFor(result.chunks, aborted), ...result };
}

const noneAborted: readonly AbortedTransaction[] = [];

/** Aborted transactions that overlap [fetchOffset, upperBoundOffset), in marker order (C9). Throws StorageError. */
export function abortedTransactions(
  { segments }: Pick<WalkedLog, 'segments'>,
  range: { fetchOffset: Offset; upperBoundOffset: Offset },
): readonly AbortedTransaction[] {
  if (range.fetchOffset >= range.upperBoundOffset) return noneAborted;
  const found: AbortedTransaction[] = [];
  for (let index = segments.indexFor(range.fetchOffset); index < segments.count; index++) {
    if (segments.at(index)?.aborted.collect(range, found) === true) break;
  }
  return found.length === 0 ? noneAborted : found;
}

/** Returns the byte range of the batches in `bytes` that satisfy the read's limits. */
function selectBatches(bytes: Uint8Array, options: ReadOptions): { start: number; end: number; nextOffset: Offset } {
  let start = 0;
  while (start < bytes.length && batchLastOffset(bytes, start) < options.fetchOffset) start = endOfBatch(bytes, start);
  let end = start;
  let nextOffset = options.fetchOffset;
  while (end < bytes.length) {
    const batchEnd = endOfBatch(bytes, end);
    const lastOffset = batchLastOffset(bytes, end);
    const isTooMuch = batchEnd - start > options.maxBytes && !(options.minOneBatch && end === start);
    if (isTooMuch || lastOffset >= options.maxOffset) break;
    end = batchEnd;
    nextOffset = lastOffset + 1;
  }
  return { start, end, nextOffset };
}

/** Reads from the segment files. Retries if the log was truncated or had segments deleted or replaced during the read. */
export async function readDisk(log: ReadableLog, options: ReadOptions): Promise<ReadResult> {
  const { segments } = log;
  for (;;) {
    if (options.fetchOffset < segments.startOffset || options.fetchOffset > segments.endOffset) return { kind: 'outOfRange' };
    const { truncations } = segments;
    try {
      let result = await readSegments(log, options);
      if (options.skipsEmptyBatches === true && startsWithEmptyBatch(result))
        result = await skipEmptyBatches(log, options, result);
      if (truncations === segments.truncations) return withAborted(log, options, withoutUnusedBytes(result, options));
      sometimes('log: read retried after a truncation');
    } catch (error) {
      // The file may have been deleted during the read, in which case the read is retried (B14).
      if (truncations === segments.truncations) throw error;
    }
  }
}

/**
 * A disk read can return far less than it read, for example if it stops at `maxOffset` or before a large batch. Callers count
 * only the returned size against their memory limits, so the rest must not stay allocated.
 */
function withoutUnusedBytes(result: ReadResult, { buffers }: ReadOptions): ReadResult {
  if (result.kind === 'data') result.chunks = result.chunks.map((chunk) => trimmed(chunk, buffers));
  return result;
}

function startsWithEmptyBatch(result: ReadResult): result is ReadData {
  const bytes = result.kind === 'data' ? result.chunks[0] : undefined;
  return bytes !== undefined && batchRecordsCount(bytes, 0) === 0;
}

/**
 * Reads past the empty batches that compaction leaves, because a client that receives only those may refetch them forever.
 * Empty batches are returned only if no records follow them.
 */
async function skipEmptyBatches(log: ReadableLog, options: ReadOptions, first: ReadData): Promise<ReadResult> {
  for (let result = first; ;) {
    const found = fromFirstRecord(result);
    if (found !== null) return found;
    sometimes('log: read goes on behind batches without records');
    const next = await readSegments(log, { ...options, fetchOffset: result.nextOffset });
    if (next.kind !== 'data') return next;
    if (next.sizeBytes === 0) return first;
    result = next;
  }
}

type ReadData = Extract<ReadResult, { kind: 'data' }>;

/** Drops the leading empty batches of a disk read, which is always one chunk. Returns null if all batches are empty. */
function fromFirstRecord(result: ReadData): ReadData | null {
  const bytes = result.chunks[0] as Uint8Array;
  let start = 0;
  while (start < bytes.length && batchRecordsCount(bytes, start) === 0) start = endOfBatch(bytes, start);
  if (start === 0) return result;
  if (start === bytes.length) return null;
  const rest = bytes.subarray(start);
  return { ...result, chunks: [rest], sizeBytes: rest.length, startPositionOffset: batchBaseOffset(rest, 0) };
}

/**
 * Reads the segments from the fetch offset, ignoring the log start offset. A concurrent truncation or deletion can cause a
 * stale result or an error, so the caller must check `truncations`.
 */
export async function readSegments(log: ReadableLog, options: SegmentReadOptions): Promise<ReadResult> {
  const { segments } = log;
  for (let index = segments.indexFor(options.fetchOffset); ; index++) {
    const segment = segments.at(index);
    if (segment === undefined) return emptyAt(options.fetchOffset);
    const result = await readSegment(log, segment, options);
    if (result === null) continue;
    if (result.kind !== 'corrupt') return result;
    // The offset in a corrupt header may be wrong. Clamp it, because a repair needs an offset that is in this segment and not
    // beyond the damage.
    return { kind: 'corrupt', baseOffset: Math.max(segment.baseOffset, Math.min(result.baseOffset, options.fetchOffset)) };
  }
}

/** Returns null if the segment has no batch at or after the fetch offset. */
async function readSegment(log: ReadableLog, segment: Segment, options: SegmentReadOptions): Promise<ReadResult | null> {
  const view = viewOf(log, segment);
  const { truncations } = log.segments;
  const { fs } = segment.context;
  const isSequential = options.isLookup !== true;
  const check = (bytes: Uint8Array, position: BytePosition, baseOffset: Offset): ReadResult => {
    const result = checkedBatches(view, { bytes, baseOffset }, options);
    if (isSequential && result.kind === 'data' && result.sizeBytes > 0)
      log.readEnds.add({ segment, offset: result.nextOffset, truncations }, position + result.sizeBytes);
    return result;
  };
  const limitBytes = buggify('log: one batch in each read') ? 0 : Math.min(options.maxBytes, maxDiskReadBytes);
  const indexes = await segment.acquire();
  try {
    const position = isSequential ? log.readEnds.take({ segment, offset: options.fetchOffset, truncations }) : null;
    if (position !== null && position < view.endPosition && limitBytes >= leastBytesWithoutSearch) {
      const bytes = takeBuffer(Math.min(limitBytes, view.endPosition - position), options);
      const count = await readFully(fs, segment.file(), bytes, position);
      const result = check(bytes.subarray(0, count), position, options.fetchOffset);
      // If this read found no data, the batch is too large, follows an offset gap or is corrupt. The search below determines
      // which.
      if (result.kind === 'data') return result;
    }
    const start = await findBatch(view, indexes, options.fetchOffset);
    if (start === null) return null;
    if (start.isDamaged) return { kind: 'corrupt', baseOffset: start.baseOffset };
    if (start.sizeBytes > options.maxBytes && !options.minOneBatch) return emptyAt(options.fetchOffset);
    if (start.sizeBytes > (options.maxFirstBatchBytes ?? Infinity) && start.position + start.sizeBytes <= view.endPosition)
      return { ...emptyAt(options.fetchOffset), unreadBatchBytes: start.sizeBytes };
    // A damaged length must not lead to a large allocation.
    if (start.sizeBytes > maxDiskReadBytes && !(await isIntact(view, start)))
      return { kind: 'corrupt', baseOffset: start.baseOffset };
    const sizeBytes = Math.min(Math.max(start.sizeBytes, limitBytes), view.endPosition - start.position);
    const bytes = start.sizeBytes > maxOrdinaryBatchBytes ? await batchBuffer(fs, sizeBytes) : takeBuffer(sizeBytes, options);
    const count = await readFully(fs, segment.file(), bytes, start.position);
    return check(bytes.subarray(0, count), start.position, start.baseOffset);
  } finally {
    segment.release();
  }
}

function takeBuffer(sizeBytes: number, { buffers }: SegmentReadOptions): Uint8Array {
  return buffers?.take(sizeBytes) ?? Buffer.allocUnsafeSlow(sizeBytes);
}

/**
 * Returns the valid batches at the start of `bytes`, within the read's limits. Stops at an offset gap, which the next read
 * validates.
 */
function checkedBatches(
  view: SegmentView,
  found: { bytes: Uint8Array; baseOffset: Offset },
  options: SegmentReadOptions,
): ReadResult {
  const { bytes } = found;
  let end = 0;
  let nextOffset = found.baseOffset;
  while (bytes.length - end >= headerBytes && batchBaseOffset(bytes, end) === nextOffset && isPlausible(bytes, end)) {
    const batchEnd = endOfBatch(bytes, end);
    if (batchEnd > bytes.length || (end > 0 && batchEnd > options.maxBytes)) break;
    if (!hasKnownEpoch(view.epochs, bytes, end) || !isValidCrc(bytes, end)) break;
    const lastOffset = batchLastOffset(bytes, end);
    if (lastOffset >= options.maxOffset) {
      if (end === 0) return emptyAt(options.fetchOffset);
      break;
    }
    end = batchEnd;
    nextOffset = lastOffset + 1;
  }
  // Batches before a corrupt one are served normally. The corruption is reported only when a read starts at it.
  if (end === 0) return { kind: 'corrupt', baseOffset: found.baseOffset };
  return { kind: 'data', chunks: [bytes.subarray(0, end)], sizeBytes: end, nextOffset, startPositionOffset: found.baseOffset };
}

function emptyAt(fetchOffset: Offset): ReadData {
  return { kind: 'data', chunks: [], sizeBytes: 0, nextOffset: fetchOffset, startPositionOffset: fetchOffset };
}
