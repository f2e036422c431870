/**
 * Estimates when the segments that were found at startup were created. A file's modification time is that of its last append, so
 * with that alone, every restart would postpone `max.compaction.lag.ms`. Like Kafka, this uses the first batch's timestamp.
 */
import type { LogConfig } from '../log-config.ts';
import { firstTimestampOf } from '../segment/segment-indexes.ts';
import type { SegmentList } from '../segment/segment-list.ts';

export async function estimateCreationTimes(segments: SegmentList, { isCompact }: LogConfig): Promise<void> {
  for (const segment of segments.all) {
    // Only compaction uses a sealed segment's creation time, and reading every sealed segment would slow down the startup.
    if (!segment.isActive && !isCompact) continue;
    const timestamp = segment.isActive
      ? segment.indexes.firstTimestamp
      : await segment.whilePinned(() => firstTimestampOf(segment.indexedLog()));
    if (timestamp !== null && timestamp >= 0) segment.createdMs = Math.min(segment.createdMs, timestamp);
  }
}
