/**
 * Finds offsets by timestamp for ListOffsets (Kafka's UnifiedLog.fetchOffsetByTimestamp).
 *
 * The time index gives the start position. From there, batches are decoded one at a time, subject to a size limit, until a
 * record has a high enough timestamp. A batch is skipped for its max timestamp only if its CRC confirms that field (B3).
 */

import type { BytePosition, LeaderEpoch, Offset } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchBaseTimestamp,
  batchLastOffset,
  batchLeaderEpoch,
  batchMaxTimestamp,
  batchTimestampType,
  CorruptCompressedError,
  CorruptRecordError,
  DecompressedTooLargeError,
  isValidCrc,
  RecordCursor,
  uncompressedRecords,
  type Codecs,
} from '@jackdaw/protocol';
import { batchBuffer } from './batch-buffer.ts';
import { readFully, StorageError } from '../disk/fs.ts';
import { findBatchFrom, viewOf, type FoundBatch, type SegmentView, type WalkedLog } from './header-walk.ts';
import { scanBatches } from '../segment/batch-scanner.ts';
import { isConfirmedByBatch } from '../segment/segment-indexes.ts';
import type { Segment } from '../segment/segment.ts';

/** The default decompression limit per batch in a lookup. */
export const maxLookupInflateBytes = 64 * 1024 * 1024;

export interface TimestampOffset {
  offset: Offset;
  timestamp: number;
  leaderEpoch: LeaderEpoch;
  /**
   * Set if the batch decompresses to more than the lookup's limit. The result is then its first offset and largest timestamp, and
   * the caller may search it with {@link firstMatchIn}.
   */
  unsearched?: { readonly batch: Uint8Array; readonly matches: RecordMatcher };
}

type RecordMatcher = (timestamp: number, offset: Offset) => boolean;

/** A lookup has reached a corrupt batch, which is at or after `offset` in the same segment. */
export class CorruptBatchError extends StorageError {
  readonly offset: Offset;

  constructor(path: string, offset: Offset) {
    super('corrupt', path, `a batch at or after offset ${offset} is damaged`);
    this.offset = offset;
  }
}

/** The parts of a log that a timestamp lookup uses. */
export interface SearchedLog extends WalkedLog {
  readonly codecs: Codecs | null;
}

export interface TimestampQuery {
  timestampMs: number;
  maxOffsetExclusive: Offset;
  maxDecompressedBytes: number;
}

/** The first record at or after the log start whose timestamp is ≥ `timestampMs`, or null. */
export async function findByTimestamp(log: SearchedLog, query: TimestampQuery): Promise<TimestampOffset | null> {
  return await log.segments.consistently(() => searchSegments(log, query));
}

async function searchSegments(log: SearchedLog, query: TimestampQuery): Promise<TimestampOffset | null> {
  for (const segment of [...log.segments.all]) {
    if (
      !segment.isTimestampConfirmed &&
      segment.maxTimestamp.timestamp < query.timestampMs &&
      segment.lastAppendMs >= query.timestampMs
    ) {
      // The segment was last written at or after the target time, so it may hold a match despite its cached max timestamp.
      // Acquiring it loads the time index, which verifies that timestamp against the log.
      await segment.acquire();
      segment.release();
    }
    // Always search a damaged segment, because its max timestamp may not include the batches after the damage.
    const mayMatch = segment.maxTimestamp.timestamp >= query.timestampMs || hasLiveDamage(log, segment);
    if (!mayMatch || segment.sizeBytes === 0) continue;
    const found = await searchSegment(log, segment, query);
    if (found === null) continue;
    return found.offset < query.maxOffsetExclusive ? found : null;
  }
  return null;
}

function hasLiveDamage({ segments }: SearchedLog, segment: Segment): boolean {
  return (
    segment.damagedFrom !== null && segment.baseOffset >= (segments.at(segments.indexFor(segments.startOffset))?.baseOffset ?? 0)
  );
}

async function searchSegment(log: SearchedLog, segment: Segment, query: TimestampQuery): Promise<TimestampOffset | null> {
  const view = viewOf(log, segment);
  const indexes = await segment.acquire();
  try {
    const entry = indexes.times.lookupBefore(query.timestampMs);
    const before = (await isConfirmedByBatch(segment.indexedLog(), indexes, entry)) ? entry : null;
    const from = Math.max(before === null ? segment.baseOffset : before.offset + 1, log.segments.startOffset);
    let position = indexes.positionBefore(from);
    for (;;) {
      const batch = await findBatchReaching(view, { position, offset: from }, query.timestampMs);
      if (batch === null) return null;
      const found = recordIn(log, await readBatch(segment, batch), query.maxDecompressedBytes, (timestamp, offset) => {
        return timestamp >= query.timestampMs && offset >= log.segments.startOffset;
      });
      if (found !== null) return found;
      position = batch.position + batch.sizeBytes;
    }
  } finally {
    segment.release();
  }
}

/**
 * Returns the first batch from `start` on whose max timestamp is at least `timestampMs`, or null. Rejects with CorruptBatchError
 * if a skipped batch fails its CRC check, because its real timestamp may match.
 */
async function findBatchReaching(
  view: SegmentView,
  start: { readonly position: BytePosition; readonly offset: Offset },
  timestampMs: number,
): Promise<FoundBatch | null> {
  const { segment } = view;
  let first: FoundBatch | undefined;
  const found = await findBatchFrom(view, start.position, (batch) => {
    if (batch.lastOffset < start.offset) return false;
    first ??= batch;
    return batch.maxTimestamp >= timestampMs;
  });
  if (first === undefined) return found;
  const skipped = { start: first.position, end: found?.position ?? view.endPosition, verifyCrc: true };
  let nextOffset = first.baseOffset;
  const end = await scanBatches(segment.context.fs, segment.file(), skipped, (bytes, position) => {
    nextOffset = batchLastOffset(bytes, position) + 1;
    return true;
  });
  if (end < skipped.end) throw new CorruptBatchError(segment.path('.log'), nextOffset);
  return found;
}

/** Returns the first record with the log's largest timestamp, or null if no record has a timestamp. */
export async function findMaxTimestamp(log: SearchedLog, maxDecompressedBytes: number): Promise<TimestampOffset | null> {
  let best: Segment | null = null;
  // Segments before the log start stay in the list until they are deleted.
  for (const segment of log.segments.all.slice(log.segments.indexFor(log.segments.startOffset))) {
    if (hasLiveDamage(log, segment)) throw new CorruptBatchError(segment.path('.log'), segment.damagedFrom ?? segment.baseOffset);
    if (segment.maxTimestamp.timestamp > (best?.maxTimestamp.timestamp ?? -1)) best = segment;
  }
  if (best === null) return null;
  const view = viewOf(log, best);
  const indexes = await best.acquire();
  try {
    const { timestamp, offset } = best.maxTimestamp;
    const batch = await findBatchReaching(view, { position: indexes.positionBefore(offset), offset: best.baseOffset }, timestamp);
    if (batch === null) return null;
    const bytes = await readBatch(best, batch);
    const found = recordIn(log, bytes, maxDecompressedBytes, (time) => time === timestamp);
    // Compaction may have removed the record while the batch kept its timestamp.
    return found ?? { offset: batch.lastOffset, timestamp, leaderEpoch: batchLeaderEpoch(bytes, 0) };
  } finally {
    best.release();
  }
}

async function readBatch(segment: Segment, batch: FoundBatch): Promise<Uint8Array> {
  const bytes = await batchBuffer(segment.context.fs, batch.isDamaged ? 0 : batch.sizeBytes);
  const count = await readFully(segment.context.fs, segment.file(), bytes, batch.position);
  if (batch.isDamaged || count < bytes.length || !isValidCrc(bytes, 0)) {
    // If the header is corrupt, its offset may be wrong, so report the segment's base offset instead.
    throw new CorruptBatchError(segment.path('.log'), batch.isDamaged ? segment.baseOffset : batch.baseOffset);
  }
  return bytes;
}

/** Returns the first record in the batch that matches, or null. */
export function recordIn(
  { codecs, segments }: { readonly codecs: Codecs | null; readonly segments: { readonly startOffset: Offset } },
  batch: Uint8Array,
  maxDecompressedBytes: number,
  matches: RecordMatcher,
): TimestampOffset | null {
  try {
    const records = uncompressedRecords(batch, codecs ?? noCodecs, { maxDecompressedBytes });
    return firstMatchIn(batch, records, matches);
  } catch (error) {
    const isUnreadable = error instanceof CorruptCompressedError || error instanceof CorruptRecordError;
    if (!isUnreadable && !(error instanceof DecompressedTooLargeError)) throw error;
    // Fall back to the batch's first offset. A consumer that starts there misses nothing.
    const offset = Math.max(batchBaseOffset(batch, 0), segments.startOffset);
    const first = { offset, timestamp: batchMaxTimestamp(batch, 0), leaderEpoch: batchLeaderEpoch(batch, 0) };
    return isUnreadable ? first : { ...first, unsearched: { batch, matches } };
  }
}

/** Returns the first match among `records`, which are some or all of the batch's uncompressed records. */
export function firstMatchIn(batch: Uint8Array, records: Uint8Array, matches: RecordMatcher): TimestampOffset | null {
  const appendTime = batchTimestampType(batch, 0) === 'LogAppendTime' ? batchMaxTimestamp(batch, 0) : null;
  for (const cursor = new RecordCursor(records); !cursor.isAtEnd();) {
    cursor.advance();
    const offset = batchBaseOffset(batch, 0) + cursor.offsetDelta;
    const timestamp = appendTime ?? batchBaseTimestamp(batch, 0) + cursor.timestampDelta;
    if (matches(timestamp, offset)) return { offset, timestamp, leaderEpoch: batchLeaderEpoch(batch, 0) };
  }
  return null;
}

const noCodecs: Codecs = {
  compress: () => new Uint8Array(0),
  decompress(codec) {
    throw new CorruptCompressedError(codec, 'no compression codecs are configured for this log');
  },
};
