/** Measures a range of batches from the offset index and two headers, so that its size is known before it is read. */
import type { BytePosition, Offset } from '@jackdaw/base';
import type { SegmentIndexes } from '../segment/segment-indexes.ts';
import { findBatch, viewOf, type FoundBatch, type WalkedLog } from './header-walk.ts';
import { CorruptBatchError } from './log-lookup.ts';

export interface ExtentQuery {
  readonly fetchOffset: Offset;
  /** Batches that contain this offset or a later one are left out. */
  readonly maxOffset: Offset;
  /** The result may exceed this by one index interval and one batch. */
  readonly maxBytes: number;
}

/** Whole batches of one segment, starting with the one that contains the fetch offset. */
export interface BatchExtent {
  /** The offset after the last measured batch. It is at most the fetch offset if no batch ends below `maxOffset`. */
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  /** The wall-clock time of the segment's last append. */
  readonly lastAppendMs: number;
}

/**
 * Measures the batches that a read from `query.fetchOffset` would cover, without reading their records. Rejects with
 * StorageError.
 */
export function measureExtent(log: WalkedLog, query: ExtentQuery): Promise<BatchExtent> {
  return log.segments.consistently(async () => {
    const segment = log.segments.at(log.segments.indexFor(query.fetchOffset)) ?? log.segments.active;
    const view = viewOf(log, segment);
    const { lastAppendMs } = segment;
    const indexes = await segment.acquire();
    const batchAt = async (offset: Offset): Promise<FoundBatch | null> => {
      const batch = offset < view.endOffset ? await findBatch(view, indexes, offset) : null;
      if (batch?.isDamaged === true) throw new CorruptBatchError(segment.path('.log'), segment.baseOffset);
      return batch;
    };
    try {
      const maxOffset = Math.min(query.maxOffset, view.endOffset);
      const first = await batchAt(query.fetchOffset);
      if (first === null) return { endOffset: maxOffset, sizeBytes: 0, lastAppendMs };
      const limit = lastOffsetWithin(indexes, first.lastOffset + 1, maxOffset, first.position + query.maxBytes);
      const next = await batchAt(limit);
      const endOffset = Math.min(limit, next?.baseOffset ?? limit);
      return { endOffset, sizeBytes: (next?.position ?? view.endPosition) - first.position, lastAppendMs };
    } finally {
      segment.release();
    }
  });
}

/** Returns the highest offset up to `maxOffset` that the index places at or before `position`, but at least `minOffset`. */
function lastOffsetWithin(indexes: SegmentIndexes, minOffset: Offset, maxOffset: Offset, position: BytePosition): Offset {
  let low = Math.min(minOffset, maxOffset);
  for (let high = maxOffset; low < high;) {
    const middle = high - Math.floor((high - low) / 2);
    if (indexes.positionBefore(middle) <= position) low = middle;
    else high = middle - 1;
  }
  return low;
}
