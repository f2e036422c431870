/**
 * Determines from a compacted log's batches where a tombstone or a transaction marker has expired (B21).
 *
 * A replica that has older records must not continue past such a place, because it would keep what the expired record canceled.
 * Removing superseded or aborted records is harmless, so compaction records which of the two it did. The evidence is in the
 * batches themselves, so it survives restarts, and every replica that copies the batches has it.
 *
 * - An empty batch has a mark in its base timestamp, which means nothing else without records. Kafka and 0.8.0 leave it at -1.
 * - A batch that still has records needs no mark. Its tombstones expire together, and its delete horizon shows that it had some.
 */
import type { Offset } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchBaseTimestamp,
  batchLastOffset,
  batchRecordsCount,
  batchSizeInBytes,
  CorruptCompressedError,
  CorruptRecordError,
  DecompressedTooLargeError,
  eachBatch,
  hasDeleteHorizon,
  RecordCursor,
  uncompressedRecords,
  type Codecs,
} from '@jackdaw/protocol';
import type { LogConfig } from '../log-config.ts';
import { maxLookupInflateBytes } from '../reading/log-lookup.ts';
import type { SegmentList } from '../segment/segment-list.ts';

/** The base timestamps of empty batches. These values are stored, and must not change. */
export const removalMarks = {
  /** The batch was not written by a compaction that sets marks. */
  unknown: -1,
  /** The offsets had only superseded or aborted records. */
  superseded: 0,
  /** The offsets may have had a tombstone or a transaction marker that has expired. */
  expired: 1,
} as const;

export interface MarkedLog {
  readonly config: LogConfig;
  readonly segments: SegmentList;
  readonly codecs: Codecs | null;
}

/** Whether the batches of a read from `fetchOffset` may lack a tombstone or a transaction marker that has expired. */
export function mayLackExpiredRecords(log: MarkedLog, fetchOffset: Offset, chunks: readonly Uint8Array[]): boolean {
  // In a log that was never compacted, unmarked empty batches and offset gaps come from a repair or from a mirror's source.
  const isCompacted = log.config.isCompact || log.segments.compactedOffset > 0;
  let nextOffset = fetchOffset;
  for (const chunk of chunks) {
    for (const position of eachBatch(chunk)) {
      const batch = chunk.subarray(position, position + batchSizeInBytes(chunk, position));
      if (isCompacted && batchBaseOffset(batch, 0) > nextOffset) return true;
      nextOffset = batchLastOffset(batch, 0) + 1;
      const isUnmarked = batchRecordsCount(batch, 0) === 0 && batchBaseTimestamp(batch, 0) !== removalMarks.expired;
      if ((isCompacted || !isUnmarked) && mayHaveExpired(batch, log.codecs)) return true;
    }
  }
  return false;
}

/** Whether a tombstone or a transaction marker may have expired from this batch of a compacted log. */
export function mayHaveExpired(batch: Uint8Array, codecs: Codecs | null): boolean {
  const count = batchRecordsCount(batch, 0);
  if (count === 0) return batchBaseTimestamp(batch, 0) !== removalMarks.superseded;
  const isWhole = count === batchLastOffset(batch, 0) - batchBaseOffset(batch, 0) + 1;
  if (isWhole || !hasDeleteHorizon(batch, 0)) return false;
  return codecs === null || !hasReadableTombstone(batch, codecs);
}

function hasReadableTombstone(batch: Uint8Array, codecs: Codecs): boolean {
  try {
    const cursor = new RecordCursor(uncompressedRecords(batch, codecs, { maxDecompressedBytes: maxLookupInflateBytes }));
    for (let left = batchRecordsCount(batch, 0); left > 0; left--) {
      cursor.advance();
      if (cursor.valueLength < 0) return true;
    }
    return false;
  } catch (error) {
    const isUnreadable = error instanceof CorruptCompressedError || error instanceof CorruptRecordError;
    if (isUnreadable || error instanceof DecompressedTooLargeError) return false;
    throw error;
  }
}
