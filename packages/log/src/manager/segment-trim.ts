/**
 * Frees the deleted or expired part of a log's first segment by rewriting the rest. Only a full disk needs this (B10): retention
 * deletes whole segments, and a log that takes no writes never grows past the one that it has to keep.
 *
 * The log start offset is raised as by DeleteRecords. Once that is durable, a compaction drops the batches below it.
 */
import type { Offset } from '@jackdaw/base';
import { excessBytesOf, type RetentionLimits } from '../partition/log-retention.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import { findBatchFrom, viewOf } from '../reading/header-walk.ts';
import type { Segment } from '../segment/segment.ts';
import type { CompactionOptions, CompactionResult } from '../compaction/compaction.ts';

export interface TrimOptions extends RetentionLimits, Pick<CompactionOptions, 'codecs' | 'shouldContinue'> {
  /** Checkpoints the raised log start offset. */
  readonly checkpointStart: () => Promise<void>;
}

/** A rewrite must free at least this much, and at least as much as it copies. */
const minFreedBytes = 1 << 20;

/** Resolves to null if there is nothing worth freeing yet. Rejects with StorageError, for example if the rest has no room. */
export async function trimFirstSegment(log: PartitionLog, options: TrimOptions): Promise<CompactionResult | null> {
  const { current } = log;
  const { segments, status } = current;
  const { first, truncations } = segments;
  const { endOffset } = viewOf(current, first);
  const isUnchanged = (): boolean =>
    !status.isOver && !status.isClosing && !current.isMoving && log.current === current && segments.truncations === truncations;
  // Like any compaction, leave records that a leader change or an abort could still remove. A tier uploads segments as is.
  if (first.sizeBytes < minFreedBytes || endOffset > log.lastStableOffset(options.cleanupLimit)) return null;
  if (!isUnchanged() || log.config.isTiered === true || segments.hasUnconfirmedStart) return null;
  const startOffset = Math.max(
    log.logStartOffset,
    await firstUnexpired(log, endOffset, options),
    await firstWithinBytes(log, options),
  );
  if (!isUnchanged() || startOffset <= first.baseOffset) return null;
  const freedBytes = await positionBefore(first, startOffset);
  if (!isUnchanged() || freedBytes < Math.max(minFreedBytes, first.sizeBytes / 2)) return null;
  if (viewOf(current, first).endOffset !== endOffset) return null;
  current.expectRoom(first.sizeBytes - freedBytes, true);
  if (first.isActive) log.roll(options.nowMs);
  log.advanceLogStartOffset(startOffset, endOffset);
  // Sync even if the records are durable, because the rolled segment's indexes and the next one's snapshot must be too.
  await log.syncOnce();
  await options.checkpointStart();
  if (!isUnchanged() || log.durableStartOffset < startOffset || first.hasUnsavedIndexes || first.hasUnsyncedTruncation)
    return null;
  const range = { firstDirty: endOffset, end: endOffset, dirtyRatio: 1, isOverdue: false, dropBelow: startOffset };
  return await log.upkeep.compact(range, { ...options, maxKeys: 0, throttle: () => Promise.resolve() });
}

/** Returns the first offset that `retention.ms` keeps, or 0 if the first segment's timestamps do not determine it. */
async function firstUnexpired(log: PartitionLog, endOffset: Offset, { nowMs, expiryLimit }: RetentionLimits): Promise<Offset> {
  const { isDelete, retentionMs, arrivalResolutionMs } = log.config;
  if (!isDelete || retentionMs < 0) return 0;
  // The search skips records without a timestamp, which may be new.
  const oldest = await log.offsetForTimestamp(0, endOffset);
  if (oldest === null || oldest.timestamp >= nowMs - retentionMs) return 0;
  const found = await log.offsetForTimestamp(nowMs - retentionMs, endOffset);
  const arrivedSince = log.current.arrivals.firstOffsetSince(nowMs - retentionMs, nowMs, arrivalResolutionMs);
  return Math.min(found?.offset ?? 0, arrivedSince, expiryLimit);
}

/** Returns an offset in the first segment from which the log has at least `retention.bytes`, or 0. */
async function firstWithinBytes({ current, config }: PartitionLog, limits: RetentionLimits): Promise<Offset> {
  const { first } = current.segments;
  const excessBytes = config.isDelete && config.retentionBytes >= 0 ? excessBytesOf(current, limits) : 0;
  if (excessBytes < minFreedBytes) return 0;
  const view = viewOf(current, first);
  const indexes = await first.acquire();
  try {
    let [low, high] = [first.baseOffset, view.endOffset];
    while (high - low > 1) {
      const middle = low + Math.floor((high - low) / 2);
      if (indexes.positionBefore(middle) <= excessBytes) low = middle;
      else high = middle;
    }
    const kept = await findBatchFrom(
      view,
      indexes.positionBefore(low),
      (batch) => batch.position + batch.sizeBytes > excessBytes,
    );
    return kept === null || kept.isDamaged ? 0 : kept.baseOffset;
  } finally {
    first.release();
  }
}

async function positionBefore(segment: Segment, offset: Offset): Promise<number> {
  const indexes = await segment.acquire();
  segment.release();
  return indexes.positionBefore(offset);
}
