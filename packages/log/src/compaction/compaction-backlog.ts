/** Measures how much work a log has for the cleaner, taking into account the progress of a running compaction. */
import type { Offset } from '@jackdaw/base';
import { dirtySection, isCompactionDue, type DirtySection, type SegmentedLog } from './compaction-range.ts';

export interface CompactionBacklog extends Pick<DirtySection, 'dirtyRatio' | 'dirtyBytes' | 'overdueMs'> {
  /**
   * The uncompacted bytes, or 0 if the log is not due. The segments that are not eligible yet count too, so that this number
   * rises steadily with appends and falls steadily with compaction.
   */
  readonly pendingBytes: number;
}

export interface CompactionProgress {
  /** The section as it was when the compaction began. */
  readonly section: DirtySection;
  /** The bytes processed so far, in both passes. */
  readBytes: number;
}

/** Returns null if the log has no eligible dirty segment. */
export function compactionBacklog(
  log: SegmentedLog,
  nowMs: number,
  stableOffset: Offset,
  progress: CompactionProgress | null,
): CompactionBacklog | null {
  // Unlike `compactionRange`, include the segments that wait for a sync. All segments do just after they were compacted.
  const section = progress?.section ?? dirtySection(log, nowMs, stableOffset);
  if (section === null) return null;
  const { dirtyRatio, dirtyBytes, cleanBytes, overdueMs, end } = section;
  const laterBytes = log.segments.all.reduce((sum, one) => sum + (one.baseOffset >= end ? one.sizeBytes : 0), 0);
  const bytesToRead = 2 * dirtyBytes + (log.segments.hasUnconfirmedCompaction ? 2 : 1) * cleanBytes;
  const leftFraction = Math.max(0, 1 - (progress?.readBytes ?? 0) / bytesToRead);
  const pendingBytes = isCompactionDue(log.config, section) ? Math.round(dirtyBytes * leftFraction) + laterBytes : 0;
  return { dirtyRatio, dirtyBytes, overdueMs, pendingBytes };
}
