/**
 * Estimates when the segments that were found at startup were created. A file's modification time is that of its last append, so
 * with that alone, every restart would postpone `max.compaction.lag.ms`. Like Kafka, this uses the first batch's timestamp.
 *
 * Only compaction uses a sealed segment's creation time, and recovery does not know which topics are compacted. The cleaner
 * therefore reads those timestamps when it first examines a log.
 */
import { firstTimestampOf } from '../segment/segment-indexes.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import type { Segment } from '../segment/segment.ts';

export function estimateCreationTimes({ all, active }: SegmentList): void {
  for (const segment of all) segment.isFirstTimestampUnread = true;
  applyFirstTimestamp(active, active.indexes.firstTimestamp);
}

/** Stops early once `isOver` returns true. Rejects with StorageError. */
export async function readCreationTimes({ all }: SegmentList, isOver: () => boolean): Promise<void> {
  for (const segment of all.filter(({ isFirstTimestampUnread }) => isFirstTimestampUnread)) {
    if (isOver()) return;
    if (!segment.isDeleted) applyFirstTimestamp(segment, await segment.whilePinned(() => firstTimestampOf(segment.indexedLog())));
  }
}

function applyFirstTimestamp(segment: Segment, timestamp: number | null): void {
  if (timestamp !== null && timestamp >= 0) segment.createdMs = Math.min(segment.createdMs, timestamp);
  segment.isFirstTimestampUnread = false;
}
