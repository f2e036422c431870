/**
 * Finds where the log continues after a damaged batch (B3).
 *
 * A valid CRC does not show that a batch belongs to the log, because a record's value can hold a copy of another log. So the
 * next batch must start where the damaged batch's header or records say that it ends, or else start a confirmed run. A run is
 * a sequence of adjacent batches with consecutive offsets. It is confirmed if it reaches the end of the file, includes an entry
 * of the offset index, or is too long for one batch to hold. A run inside a record stops where the record's value ends.
 */

import type { BytePosition, Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchLastOffsetDelta, batchSizeInBytes } from '@jackdaw/protocol';
import { differsInOneBit } from '../disk/bit-errors.ts';
import { readFully, type FileHandle, type Fs } from '../disk/fs.ts';
import { isPlausible, scanBatches } from './batch-scanner.ts';
import { maxRelativeOffset, type OffsetIndex } from './offset-index.ts';
import { followRecords } from './record-framing.ts';

/** A segment file, or a salvaged copy of its tail. */
export interface BatchFile {
  readonly fs: Fs;
  readonly file: FileHandle;
  /** The offset at which the first batch should start. */
  readonly baseOffset: Offset;
  readonly sizeBytes: BytePosition;
  /** For a copy, the position of its first byte in the original segment, which determines the sector boundaries. Default: 0. */
  readonly originalPosition?: BytePosition;
  /** The segment's offset index from before the damage. */
  readonly offsetIndex?: OffsetIndex | null;
  /** A checkpointed offset at which one of the log's batches ends. */
  readonly syncedOffset?: Offset;
  /** The base offset of the next segment, if there is one. */
  readonly endOffset?: Offset | undefined;
}

export interface NextBatch {
  /** The file position of the next batch, or the size of the file if no batch follows. */
  readonly position: BytePosition;
  /** The first valid batch before `position`, which was skipped because nothing shows that it belongs to the log. */
  readonly firstSkipped: BytePosition | null;
}

interface Run {
  readonly start: BytePosition;
  readonly end: BytePosition;
  /** The position of the run's last batch. */
  readonly last: BytePosition;
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly isConfirmed: boolean;
  readonly hasSyncedOffset: boolean;
}

const headerBytes = 61;
const baseOffsetBytes = 8;
const windowBytes = 1 << 20;
/** The default of `socket.request.max.bytes`, which limits the size of a batch. */
const maxBatchBytes = 100 << 20;
/** The maximum number of CRCs that one search checks to learn whether there is any valid batch. */
const maxCandidates = 1000;

/** `damaged` holds the file's bytes from `position` on, at least a header. */
export async function findNextBatch(source: BatchFile, position: BytePosition, damaged: Uint8Array): Promise<NextBatch> {
  const claimedEnd = position + batchSizeInBytes(damaged, 0);
  if (claimedEnd >= position + headerBytes && claimedEnd <= source.sizeBytes) {
    const header = await readHeader(source, claimedEnd);
    const isConsecutive =
      header.length === headerBytes && isPlausible(header, 0) && startsAt(header, batchLastOffset(damaged, 0) + 1);
    if (isConsecutive || (await isBoundary(source, claimedEnd))) return { position: claimedEnd, firstSkipped: null };
  }
  const { sizeBytes, endsWithRecord } = followRecords(damaged);
  const recordsEnd = position + sizeBytes;
  if (endsWithRecord && (await isBoundary(source, recordsEnd))) return { position: recordsEnd, firstSkipped: null };
  const next = await findConfirmedRun(source, recordsEnd);
  return { position: next, firstSkipped: await findValidBatch({ ...source, sizeBytes: next }, recordsEnd) };
}

/**
 * Returns the start of the first confirmed run, or the size of the file.
 *
 * After a crash the last run may end in a torn write instead. It is accepted if one of its batches ends at the synced offset
 * and no later batch contradicts its offsets.
 */
async function findConfirmedRun(source: BatchFile, from: BytePosition): Promise<BytePosition> {
  let torn: Run | null = null;
  let searchFrom = from;
  for await (const position of candidates(source, from)) {
    if (position < searchFrom) continue;
    const run = await followRun(source, position);
    if (torn !== null && run.baseOffset < torn.endOffset && (await isValidBatchAt(source, position))) torn = null;
    if (run.isConfirmed) return (torn ?? run).start;
    if (torn === null && run.hasSyncedOffset && run.baseOffset > source.baseOffset && (await endsInTornWrite(source, run)))
      torn = run;
    // Continue the search inside the run's last batch. If that is a truncated copy within a record, its length field extends over
    // real batches of the log.
    searchFrom = run.last + 1;
  }
  return torn?.start ?? source.sizeBytes;
}

async function followRun(source: BatchFile, start: BytePosition): Promise<Run> {
  const { fs, file, sizeBytes, offsetIndex, originalPosition = 0 } = source;
  const run = { start, last: start, baseOffset: -1, endOffset: -1, isConfirmed: false, hasSyncedOffset: false };
  let wasCorrupt = false;
  const end = await scanBatches(fs, file, { start, end: sizeBytes, verifyCrc: false }, (bytes, at, position) => {
    if (position === start) run.baseOffset = run.endOffset = batchBaseOffset(bytes, at);
    // One flipped bit in a base offset does not end the run.
    const isCorrupt = batchBaseOffset(bytes, at) !== run.endOffset;
    if (isCorrupt && (wasCorrupt || !differsInOneBit(storedBaseOffset(bytes, at), run.endOffset))) return false;
    wasCorrupt = isCorrupt;
    const lastOffset = run.endOffset + batchLastOffsetDelta(bytes, at);
    const entry = offsetIndex?.lookup(lastOffset);
    run.last = position;
    run.endOffset = lastOffset + 1;
    run.hasSyncedOffset ||= run.endOffset === source.syncedOffset;
    run.isConfirmed =
      (entry?.offset === lastOffset && entry.position === originalPosition + position) || position - start > maxBatchBytes;
    return !run.isConfirmed;
  });
  return { ...run, end, isConfirmed: run.isConfirmed || (end === sizeBytes && (await isValidBatchAt(source, run.last))) };
}

async function endsInTornWrite(source: BatchFile, { last, end, endOffset }: Run): Promise<boolean> {
  if (!(await isValidBatchAt(source, last))) return true;
  const header = await readHeader(source, end);
  return header.length >= baseOffsetBytes && (startsAt(header, endOffset) || header.every((byte) => byte === 0));
}

/** Returns all 64 bits, because a number cannot hold an offset whose high bits are wrong. */
export function storedBaseOffset(bytes: Uint8Array, at: number): bigint {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getBigUint64(at);
}

function startsAt(header: Uint8Array, offset: Offset): boolean {
  return batchBaseOffset(header, 0) === offset;
}

/** The result is shorter than a header at the end of the file. */
async function readHeader({ fs, file, sizeBytes }: BatchFile, position: BytePosition): Promise<Uint8Array> {
  const header = new Uint8Array(Math.min(headerBytes, sizeBytes - position));
  await readFully(fs, file, header, position);
  return header;
}

async function isBoundary(source: BatchFile, position: BytePosition): Promise<boolean> {
  return position === source.sizeBytes || isValidBatchAt(source, position);
}

/** Whether a batch with a valid CRC starts at or after `from`, even inside a record. Also true if the search gives up. */
export async function hasValidBatch(source: BatchFile, from: BytePosition): Promise<boolean> {
  return (await findValidBatch(source, from)) !== null;
}

async function findValidBatch(source: BatchFile, from: BytePosition): Promise<BytePosition | null> {
  let count = 0;
  for await (const position of candidates(source, from)) {
    if ((await isValidBatchAt(source, position)) || ++count === maxCandidates) return position;
  }
  return null;
}

/** Yields the positions of plausible batch headers. Random data contains almost none. */
async function* candidates(
  { fs, file, baseOffset, sizeBytes }: BatchFile,
  from: BytePosition,
): AsyncGenerator<BytePosition, void> {
  const window = new Uint8Array(Math.min(windowBytes, Math.max(0, sizeBytes - from)));
  for (let start = from; sizeBytes - start >= headerBytes;) {
    const filled = await readFully(fs, file, window, start);
    if (filled < headerBytes) return;
    for (let at = 0; at + headerBytes <= filled; at++) {
      if (!isPlausible(window, at) || start + at + batchSizeInBytes(window, at) > sizeBytes) continue;
      const relativeOffset = batchBaseOffset(window, at) - baseOffset;
      if (relativeOffset >= 0 && relativeOffset <= maxRelativeOffset) yield start + at;
    }
    start += filled - headerBytes + 1;
  }
}

/** Whether a batch with a valid CRC starts at `position`. */
export async function isValidBatchAt({ fs, file, sizeBytes }: BatchFile, position: BytePosition): Promise<boolean> {
  let isSound = false;
  await scanBatches(fs, file, { start: position, end: sizeBytes, verifyCrc: true }, () => {
    isSound = true;
    return false;
  });
  return isSound;
}
