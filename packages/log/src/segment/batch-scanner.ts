/**
 * Scans the batches of a segment file, holding at most one chunk in memory.
 *
 * Recovery, index rebuilds and producer state replay all use this scan. It stops at the first bytes that cannot be a batch and,
 * with `verifyCrc`, at the first CRC mismatch. A batch larger than a chunk is checksummed incrementally, so a corrupt length
 * never causes a large allocation. Each chunk is read asynchronously.
 */

import type { BytePosition } from '@jackdaw/base';
import {
  batchCrc,
  batchLastOffsetDelta,
  batchMagic,
  batchSizeInBytes,
  crc32c,
  isControlBatch,
  isTransactionalBatch,
} from '@jackdaw/protocol';
import { readFully, type FileHandle, type Fs } from '../disk/fs.ts';

const headerBytes = 61;
const crcStartBytes = 21;
/** The buffer size of one scan. A control batch is read whole and must fit. */
const chunkBytes = 1 << 20;

export interface ScanRange {
  start: BytePosition;
  /** The exclusive end position, normally the file size. */
  end: BytePosition;
  verifyCrc: boolean;
}

/**
 * Called for each batch. `bytes` holds the header at `position`, plus the records for a control batch, and is valid only during
 * the call. Return false to stop before this batch.
 */
export type BatchVisitor = (bytes: Uint8Array, position: number, filePosition: BytePosition) => boolean | undefined;

/**
 * Visits each batch in the range. Returns the position after the last accepted batch, which is `range.end` if all were
 * accepted.
 */
export async function scanBatches(fs: Fs, file: FileHandle, range: ScanRange, visit: BatchVisitor): Promise<BytePosition> {
  if (range.start >= range.end) return range.start;
  const window = new FileWindow(fs, file, range.end);
  try {
    return await walkWindow(window, range, visit);
  } finally {
    window.release();
  }
}

async function walkWindow(window: FileWindow, range: ScanRange, visit: BatchVisitor): Promise<BytePosition> {
  let position = range.start;
  while (position < range.end) {
    if (!(await window.ensure(position, headerBytes))) return position;
    const sizeBytes = batchSizeInBytes(window.bytes, position - window.start);
    if (!isPlausible(window.bytes, position - window.start) || position + sizeBytes > range.end) return position;
    if (range.verifyCrc && !(await hasValidCrc(window, position, sizeBytes))) return position;
    // Checksumming a large batch may have moved the window past the header.
    if (!(await window.ensure(position, headerBytes))) return position;
    if (isControlBatch(window.bytes, position - window.start) && !(await window.ensure(position, sizeBytes))) return position;
    if (visit(window.bytes, position - window.start, position) === false) return position;
    position += sizeBytes;
  }
  return position;
}

/** Whether the bytes look like a batch header: magic 2, a size of at least a header, and a non-negative offset delta. */
export function isPlausible(bytes: Uint8Array, position: number): boolean {
  return (
    batchMagic(bytes, position) === 2 &&
    batchSizeInBytes(bytes, position) >= headerBytes &&
    batchLastOffsetDelta(bytes, position) >= 0
  );
}

async function hasValidCrc(window: FileWindow, start: BytePosition, sizeBytes: number): Promise<boolean> {
  const expected = batchCrc(window.bytes, start - window.start);
  const end = start + sizeBytes;
  let sum = 0;
  for (let position = start + crcStartBytes; position < end;) {
    if (!(await window.ensure(position, 1))) return false;
    const from = position - window.start;
    const to = Math.min(end - window.start, window.filled);
    sum = crc32c(window.bytes, from, to, sum);
    position = window.start + to;
  }
  return sum === expected;
}

/** Buffers reused between scans, so that opening many logs does not allocate and zero a chunk for each. */
const spareChunks: Uint8Array[] = [];
const maxSpareChunks = 8;

/** A sliding read buffer over a file. */
class FileWindow {
  readonly bytes: Uint8Array;
  /** File position of the first byte in `bytes`. */
  start: BytePosition = 0;
  /** How many of `bytes` are valid. */
  filled = 0;
  readonly #fs: Fs;
  readonly #file: FileHandle;
  readonly #end: BytePosition;

  constructor(fs: Fs, file: FileHandle, end: BytePosition) {
    this.#fs = fs;
    this.#file = file;
    this.#end = end;
    this.bytes = spareChunks.pop() ?? new Uint8Array(chunkBytes);
  }

  /** Returns the buffer for reuse. `bytes` must not be accessed afterwards. */
  release(): void {
    if (spareChunks.length < maxSpareChunks) spareChunks.push(this.bytes);
  }

  /** Makes `count` bytes at `position` available; false when the file or the chunk is too short for them. */
  async ensure(position: BytePosition, count: number): Promise<boolean> {
    if (position >= this.start && position + count <= this.start + this.filled) return true;
    if (count > this.bytes.length || position + count > this.#end) return false;
    this.start = position;
    const readLength = Math.min(this.bytes.length, this.#end - position);
    this.filled = await readFully(this.#fs, this.#file, this.bytes.subarray(0, readLength), position);
    return this.filled >= count;
  }
}

/** The read size of the synchronous scan. */
const windowBytes = 64 << 10;

/**
 * Like `scanBatches`, but synchronous and without CRC checks. Use it only for short ranges, such as from the last index entry
 * or producer snapshot. For a control batch that does not fit the window, only the header is available.
 */
export function scanHeadersNow(
  fs: Fs,
  file: FileHandle,
  range: { start: BytePosition; end: BytePosition },
  visit: BatchVisitor,
): BytePosition {
  const window = new Uint8Array(Math.max(0, Math.min(windowBytes, range.end - range.start)));
  let windowStart = 0;
  let filled = 0;
  let position = range.start;
  while (range.end - position >= headerBytes) {
    const needed = Math.min(range.end - position, controlBatchBytes);
    if (position < windowStart || position + needed > windowStart + filled) {
      windowStart = position;
      filled = fs.readSmall(file, window.subarray(0, Math.min(windowBytes, range.end - position)), position);
      if (filled < headerBytes) return position;
    }
    const at = position - windowStart;
    const sizeBytes = batchSizeInBytes(window, at);
    if (!isPlausible(window, at) || position + sizeBytes > range.end) return position;
    if (visit(window, at, position) === false) return position;
    position += sizeBytes;
  }
  // Less than `range.end` if the file ends inside a header.
  return Math.min(position, range.end);
}

/**
 * Whether a batch's transaction flags can be trusted. Verifies the CRC of transactional and control batches only. A flipped bit
 * could otherwise open a transaction that never ends, and block `read_committed` consumers (B3).
 */
export function hasTrustedFlags(
  log: { fs: Fs; file: FileHandle },
  batch: { bytes: Uint8Array; position: number },
  at: BytePosition,
): boolean {
  const { bytes, position } = batch;
  if (!isTransactionalBatch(bytes, position) && !isControlBatch(bytes, position)) return true;
  return hasValidCrcNow(log, batch, at);
}

/**
 * Synchronously verifies the CRC of the batch at file position `at`, given its header. Blocks the event loop, so use it
 * sparingly.
 */
export function hasValidCrcNow(
  log: { fs: Fs; file: FileHandle },
  { bytes, position }: { bytes: Uint8Array; position: number },
  at: BytePosition,
): boolean {
  const end = at + batchSizeInBytes(bytes, position);
  const chunk = new Uint8Array(Math.min(windowBytes, end - at));
  let sum = 0;
  for (let next = at + crcStartBytes; next < end;) {
    const count = log.fs.readSmall(log.file, chunk.subarray(0, Math.min(chunk.length, end - next)), next);
    if (count === 0) return false;
    sum = crc32c(chunk, 0, count, sum);
    next += count;
  }
  return sum === batchCrc(bytes, position);
}

/** Large enough for a transaction marker, whose record the synchronous scan also reads. */
const controlBatchBytes = 256;
