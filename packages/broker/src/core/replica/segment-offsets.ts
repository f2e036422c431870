/**
 * Implements ListOffsets v0, like `legacyFetchOffsetsBefore` in Kafka 3.9. It returns the base offsets of the segments up to a
 * timestamp, newest first, preceded by the log end offset if that is in range.
 *
 * A segment's timestamp is the time of its last append. Offsets above the high watermark are replaced by the high watermark.
 */
import { expectDefined } from '@jackdaw/base';
import type { ListOffsetsRequest } from '@jackdaw/protocol';
import type { LeaderPartition } from './topic-lookup.ts';

const latestTimestamp = -1;
const earliestTimestamp = -2;

type OffsetQuery = Pick<ListOffsetsRequest['topics'][number]['partitions'][number], 'timestamp' | 'maxNumOffsets'>;

/** Returns null if the result depends on a high watermark or a manifest that a new leader has not established yet. */
export function segmentOffsets({ replica, leader }: LeaderPartition, requested: OffsetQuery, nowMs: number): number[] | null {
  const log = expectDefined(replica.log, 'a leader has an open log');
  const points = log.segmentTimes.map(({ baseOffset, lastAppendMs }) => {
    return { offset: Math.max(baseOffset, log.logStartOffset), timeMs: lastAppendMs };
  });
  const startOffset = replica.bounds.reportedLogStartOffset;
  if (startOffset < 0 && requested.timestamp !== latestTimestamp) return null;
  // The tiered records count as one segment that is older than any timestamp.
  if (startOffset >= 0 && startOffset < log.logStartOffset) points.unshift({ offset: startOffset, timeMs: 0 });
  if (log.logEndOffset > log.activeSegmentBaseOffset) points.push({ offset: log.logEndOffset, timeMs: nowMs });
  const count = countUntil(points, requested.timestamp);
  const offsets = points.slice(Math.max(0, count - Math.max(0, requested.maxNumOffsets)), count).map(({ offset }) => offset);
  const end = replica.bounds.visibleEndOffset;
  if (end !== null && offsets.every((offset) => offset <= end)) return offsets.toReversed();
  if (end === null || !leader.isHighWatermarkReady) return null;
  return [end, ...offsets.filter((offset) => offset <= end).toReversed()];
}

function countUntil(points: readonly { readonly timeMs: number }[], timestamp: number): number {
  if (timestamp === latestTimestamp) return points.length;
  if (timestamp === earliestTimestamp) return 1;
  return points.findLastIndex(({ timeMs }) => timeMs <= timestamp) + 1;
}
