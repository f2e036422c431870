/**
 * Scans the batch headers of a segment, validating each against its neighbors (B3).
 *
 * A read locates its batch from headers alone, and the CRC does not cover the base offset, the length or the leader epoch. A
 * corrupt header could therefore make a read skip records. So each base offset must follow the previous last offset, each batch
 * must end inside the segment, and its epoch must match the epoch cache. Offset gaps are legitimate only in logs that Kafka
 * compacted. A gap is accepted if the batch before it has a valid CRC and the two batches after it are in order.
 */

import { sometimes, type BytePosition, type Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchLeaderEpoch, batchMaxTimestamp, batchSizeInBytes } from '@jackdaw/protocol';
import { isPlausible, scanBatches } from '../segment/batch-scanner.ts';
import { readFully } from '../disk/fs.ts';
import type { LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import type { LogConfig } from '../log-config.ts';
import type { Segment } from '../segment/segment.ts';
import type { SegmentIndexes } from '../segment/segment-indexes.ts';
import type { SegmentList } from '../segment/segment-list.ts';

export const headerBytes = 61;

/** The parts of a log against which headers are validated. */
export interface WalkedLog {
  readonly config: LogConfig;
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochCache;
}

/** A snapshot of a segment's bounds at the start of a read. Later appends are not included. */
export interface SegmentView {
  segment: Segment;
  endPosition: BytePosition;
  /** The exclusive upper bound of the segment's offsets. */
  endOffset: Offset;
  epochs: LeaderEpochCache;
  /** True for a compacted log, in which a segment's last offsets may be missing. */
  isCompact: boolean;
}

export interface FoundBatch {
  position: BytePosition;
  sizeBytes: number;
  /** For a corrupt batch, the first offset that cannot be trusted. */
  baseOffset: Offset;
  lastOffset: Offset;
  maxTimestamp: number;
  isDamaged: boolean;
}

/** The start position of a scan, and the expected offsets of the batch there. */
interface WalkStart {
  position: BytePosition;
  baseOffset: Offset | null;
  /** The expected last offset, if the position comes from the offset index. */
  lastOffset?: Offset;
}

/** The read size when searching for a batch, which covers an index interval plus a few headers. */
const searchBytes = 16 << 10;

export function viewOf({ segments, epochs, config }: WalkedLog, segment: Segment): SegmentView {
  const next = segments.at(segments.indexFor(segment.baseOffset) + 1);
  const endOffset = next?.baseOffset ?? segments.endOffset;
  return { segment, endPosition: segment.sizeBytes, endOffset, epochs, isCompact: config.isCompact };
}

/** Returns the first batch whose last offset is ≥ `offset`, or null. Rebuilds the indexes if they turn out to be wrong (B4). */
export async function findBatch(view: SegmentView, indexes: SegmentIndexes, offset: Offset): Promise<FoundBatch | null> {
  const matches = (batch: FoundBatch): boolean => batch.lastOffset >= offset;
  const found = await walk(view, startAt(view, indexes.offsets.lookup(offset)), matches);
  if (found !== 'badIndex') return found;
  sometimes('log: wrong index found by a read');
  // The active segment's index is still growing, so scan from the segment's start instead of rebuilding it.
  if (view.segment.isActive) return findBatchFrom(view, 0, matches);
  const rebuilt = await view.segment.rebuildIndexes();
  const again = await walk(view, startAt(view, rebuilt.offsets.lookup(offset)), matches);
  return again === 'badIndex' ? damagedAt(view, 0, view.segment.baseOffset) : again;
}

function startAt(view: SegmentView, entry: { offset: Offset; position: BytePosition } | null): WalkStart {
  if (entry === null) return { position: 0, baseOffset: view.segment.baseOffset };
  return { position: entry.position, baseOffset: null, lastOffset: entry.offset };
}

/** The first batch from `position` on that matches, or the first damaged one; null at the segment's end. */
export async function findBatchFrom(
  view: SegmentView,
  position: BytePosition,
  matches: (batch: FoundBatch) => boolean,
): Promise<FoundBatch | null> {
  const found = await walk(view, { position, baseOffset: position === 0 ? view.segment.baseOffset : null }, matches);
  return found === 'badIndex' ? null : found;
}

/** Scans until `matches` returns true. Returns 'badIndex' if the first batch does not match the index entry. */
async function walk(
  view: SegmentView,
  start: WalkStart,
  matches: (batch: FoundBatch) => boolean,
): Promise<FoundBatch | null | 'badIndex'> {
  const { segment, endPosition, endOffset } = view;
  const window = new Uint8Array(Math.min(searchBytes, Math.max(headerBytes, endPosition - start.position)));
  let expectedOffset = start.baseOffset;
  let previous: FoundBatch | null = null;
  let position = start.position;
  while (position < endPosition) {
    const readLength = Math.min(window.length, endPosition - position);
    const filled = await readFully(segment.context.fs, segment.file(), window.subarray(0, readLength), position);
    let at = 0;
    do {
      const batch = batchAt(view, { bytes: window.subarray(0, filled), at, position: position + at });
      const isExpected = previous !== null || start.lastOffset === undefined || batch.lastOffset === start.lastOffset;
      const isFromIndex = previous === null && start.lastOffset !== undefined;
      if (isFromIndex && (batch.isDamaged || !isExpected)) return 'badIndex';
      const follows = expectedOffset === null || batch.baseOffset >= expectedOffset;
      if (batch.isDamaged || !isExpected || !follows) {
        // The corruption may be in this batch, or in the previous batch's last offset or length.
        if (previous !== null && !(await isIntact(view, previous)))
          return damagedAt(view, previous.position, previous.baseOffset);
        return damagedAt(view, position + at, expectedOffset ?? batch.baseOffset);
      }
      if (expectedOffset !== null && batch.baseOffset > expectedOffset && !(await isTrueGap(view, previous, batch)))
        return damagedAt(view, previous?.position ?? batch.position, previous?.baseOffset ?? expectedOffset);
      if (matches(batch)) return batch;
      previous = batch;
      expectedOffset = batch.lastOffset + 1;
      at += batch.sizeBytes;
    } while (filled - at >= headerBytes);
    position += at;
  }
  if (previous === null || previous.lastOffset + 1 === endOffset) return null;
  // The segment ends before its expected end offset, which is legitimate only after compaction.
  const isGap = view.isCompact && (await isIntact(view, previous));
  if (!isGap) return damagedAt(view, previous.position, previous.baseOffset);
  return null;
}

/** Parses the header at `at` and validates it without reference to its neighbors. */
function batchAt(view: SegmentView, window: { bytes: Uint8Array; at: number; position: BytePosition }): FoundBatch {
  const { bytes, at, position } = window;
  if (bytes.length - at < headerBytes) return damagedAt(view, position, view.segment.baseOffset);
  const sizeBytes = batchSizeInBytes(bytes, at);
  const baseOffset = batchBaseOffset(bytes, at);
  const lastOffset = batchLastOffset(bytes, at);
  const isInside =
    position + sizeBytes <= view.endPosition && baseOffset >= view.segment.baseOffset && lastOffset < view.endOffset;
  const isDamaged = !isPlausible(bytes, at) || !isInside || !hasKnownEpoch(view.epochs, bytes, at);
  return { position, sizeBytes, baseOffset, lastOffset, maxTimestamp: batchMaxTimestamp(bytes, at), isDamaged };
}

/** Whether the batch's leader epoch matches the epoch cache. */
export function hasKnownEpoch(epochs: LeaderEpochCache, bytes: Uint8Array, position: number): boolean {
  const known = epochs.epochForOffset(batchLastOffset(bytes, position));
  return known === null || known === batchLeaderEpoch(bytes, position);
}

/**
 * Whether an offset gap is genuine. A corrupt base offset or length also looks like a gap, but conflicts with a neighboring
 * batch.
 */
async function isTrueGap(view: SegmentView, previous: FoundBatch | null, batch: FoundBatch): Promise<boolean> {
  if (previous !== null && !(await isIntact(view, previous))) return false;
  const position = batch.position + batch.sizeBytes;
  if (position === view.endPosition) return true;
  const header = new Uint8Array(headerBytes);
  const { segment } = view;
  const filled = await readFully(segment.context.fs, segment.file(), header, position);
  const next = batchAt(view, { bytes: header.subarray(0, filled), at: 0, position });
  return !next.isDamaged && next.baseOffset > batch.lastOffset;
}

/** Verifies the batch's CRC. Reads in chunks, so that a corrupt length cannot cause a large allocation. */
export async function isIntact(view: SegmentView, batch: FoundBatch): Promise<boolean> {
  const range = { start: batch.position, end: batch.position + batch.sizeBytes, verifyCrc: true };
  const end = await scanBatches(view.segment.context.fs, view.segment.file(), range, () => true);
  return end === range.end;
}

function damagedAt(view: SegmentView, position: BytePosition, baseOffset: Offset): FoundBatch {
  const from = Math.max(view.segment.baseOffset, Math.min(baseOffset, view.endOffset));
  return { position, sizeBytes: 0, baseOffset: from, lastOffset: from, maxTimestamp: -1, isDamaged: true };
}
