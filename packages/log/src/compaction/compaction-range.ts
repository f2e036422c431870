/**
 * Determines which part of a log can be compacted, and how dirty that part is (Kafka's LogCleanerManager).
 *
 * The range consists of whole segments and excludes the active one. It ends at the cleanup limit, the oldest open transaction
 * or the first unsynced data, whichever comes first, so it never includes records that could still be truncated or aborted
 * (B15).
 */
import type { Offset } from '@jackdaw/base';
import type { LogConfig } from '../log-config.ts';
import { maxRelativeOffset } from '../segment/offset-index.ts';
import type { Segment } from '../segment/segment.ts';
import { maxSegmentsPerRemoval, type SegmentList } from '../segment/segment-list.ts';

export interface SegmentedLog {
  readonly config: LogConfig;
  readonly segments: SegmentList;
}

export interface CompactionRange {
  /** The first offset that has not been compacted yet. The offset map is built from here. */
  readonly firstDirty: Offset;
  /** The exclusive end of the range, which is always the base offset of a segment. */
  readonly end: Offset;
  /** The dirty ratio, from 0 to 1: the fraction of the bytes below `end` that have not been compacted. */
  readonly dirtyRatio: number;
  /** True if records have been left uncompacted, or tombstones unexpired, for longer than `max.compaction.lag.ms`. */
  readonly isOverdue: boolean;
  /** If set, keys are ignored, and only the first segment's records below this offset are removed (segment-trim.ts). */
  readonly dropBelow?: Offset;
}

/** A range with the sizes of its parts. */
export interface DirtySection extends CompactionRange {
  readonly cleanBytes: number;
  readonly dirtyBytes: number;
  /** The time by which the oldest dirty segment exceeds `max.compaction.lag.ms`, or 0. */
  readonly overdueMs: number;
}

/** Returns null if there is nothing to compact. `stableOffset` is the first offset that could still be truncated or aborted. */
export function compactionRange(log: SegmentedLog, nowMs: number, stableOffset: Offset): CompactionRange | null {
  const unsynced = log.segments.all.find((segment) => segment.hasUnsavedIndexes || segment.hasUnsyncedTruncation);
  return dirtySection(log, nowMs, Math.min(stableOffset, unsynced?.baseOffset ?? Infinity));
}

export function isCompactionDue(config: LogConfig, { dirtyRatio, isOverdue }: CompactionRange): boolean {
  return isOverdue || dirtyRatio > config.minCleanableDirtyRatio;
}

/**
 * Measures the sealed segments below `limit` that `min.compaction.lag.ms` does not protect. Returns null if none is dirty, unless
 * their tombstones are overdue.
 */
export function dirtySection({ segments, config }: SegmentedLog, nowMs: number, limit: Offset): DirtySection | null {
  if (!config.isCompact) return null;
  const { compactedOffset } = segments;
  const first = segments.first.baseOffset;
  const isKnown = compactedOffset > first && compactedOffset <= segments.active.baseOffset;
  const firstDirty = isKnown ? compactedOffset : first;
  let end = first;
  let cleanBytes = 0;
  let dirtyBytes = 0;
  let overdueMs = 0;
  for (const [index, segment] of segments.all.entries()) {
    const next = segments.at(index + 1);
    if (next === undefined || next.baseOffset > limit) break;
    // A compaction whose offset map was full ends within a segment.
    const isDirty = next.baseOffset > firstDirty;
    if (isDirty && isTooNew(segment, config, nowMs)) break;
    end = next.baseOffset;
    if (isDirty) dirtyBytes += segment.sizeBytes;
    else cleanBytes += segment.sizeBytes;
    if (isDirty) overdueMs = Math.max(overdueMs, nowMs - segment.createdMs - config.maxCompactionLagMs);
  }
  // Without new records, no other compaction would remove the tombstones, and their keys would stay forever.
  const hasOverdueTombstones = isKnown && end >= firstDirty && nowMs - segments.deleteHorizonMs > config.maxCompactionLagMs;
  if (dirtyBytes === 0 && !(hasOverdueTombstones && cleanBytes > 0)) return null;
  const dirtyRatio = dirtyBytes / (cleanBytes + dirtyBytes);
  return { firstDirty, end, dirtyRatio, isOverdue: overdueMs > 0 || hasOverdueTombstones, cleanBytes, dirtyBytes, overdueMs };
}

function isTooNew(segment: Segment, { minCompactionLagMs }: LogConfig, nowMs: number): boolean {
  return minCompactionLagMs > 0 && nowMs - segment.agesFrom(nowMs) < minCompactionLagMs;
}

/** Groups adjacent segments below `end` so that each group fits into one segment (Kafka's Cleaner.groupSegmentsBySize). */
export function groupSegments({ segments, config }: SegmentedLog, end: Offset): Segment[][] {
  const groups: Segment[][] = [];
  let sizeBytes = 0;
  for (const [index, segment] of segments.all.entries()) {
    const next = segments.at(index + 1);
    if (next === undefined || segment.baseOffset >= end) break;
    const group = groups.at(-1);
    const isRoom = sizeBytes + segment.sizeBytes <= config.segmentBytes && (group?.length ?? 0) < maxSegmentsPerRemoval;
    if (group !== undefined && isRoom && next.baseOffset - (group[0] as Segment).baseOffset <= maxRelativeOffset) {
      group.push(segment);
      sizeBytes += segment.sizeBytes;
    } else {
      groups.push([segment]);
      sizeBytes = segment.sizeBytes;
    }
  }
  return groups;
}
