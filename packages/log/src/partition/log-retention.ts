/**
 * Deciding what a log may forget: by time, by size, and below the log start (UnifiedLog.deleteOldSegments).
 *
 * Whole segments only, oldest first, and never one that reaches above the high watermark (B14).
 */

import { sometimes } from '@jackdaw/base';
import type { Clock, Offset } from '@jackdaw/base';
import { writeLeaderEpochs } from '../epochs/leader-epoch-file.ts';
import { confirmTimestamp, segmentAge } from '../segment/segment-age.ts';
import type { Segment } from '../segment/segment.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import type { LockstepCopy } from './lockstep-copy.ts';
import { rollAt, type RollingLog } from './rolling.ts';

/** What retention changes. */
export interface RetainedLog extends RollingLog {
  readonly clock: Clock;
  readonly copy: LockstepCopy | null;
}

export interface RetentionLimits {
  /** Wall clock. */
  readonly nowMs: number;
  readonly highWatermark: Offset;
}

interface Retained {
  readonly deletedSegments: number;
  /**
   * All below this could go once the disk has what is known of producers and of leader epochs there: with the records go the
   * only others that tell it, and a crash must not take that (C1, B5, B6). Null: nothing waits.
   */
  readonly awaitedStart: Offset | null;
}

/** Deletes what may go and forgets expired producers; returns how many segments went. `isOver`: the log is closed or offline. */
export async function retainLog(log: RetainedLog, limits: RetentionLimits, isOver: () => boolean): Promise<number> {
  const { segments, epochs, producers } = log;
  for (let segment = firstUnconfirmed(log, limits); segment !== null; segment = firstUnconfirmed(log, limits)) {
    try {
      await confirmTimestamp(segment);
    } catch (error) {
      if (!segment.isDeleted) throw error;
    }
    if (isOver()) return 0;
  }
  const { deletedSegments, awaitedStart } = deleteOldSegments(log, limits);
  producers.removeExpired(limits.nowMs);
  if (awaitedStart === null) return deletedSegments;
  if (!epochs.isInFile) await writeLeaderEpochs(epochs, segments.context.directory);
  if (!producers.isDurableAt(awaitedStart)) await producers.snapshots.sync(awaitedStart);
  return isOver() ? deletedSegments : deletedSegments + deleteOldSegments(log, limits).deletedSegments;
}

/** The first segment that `retention.ms` would delete on the word of its time index alone. */
function firstUnconfirmed({ segments, config }: RetainedLog, { nowMs }: RetentionLimits): Segment | null {
  if (!config.isDelete || config.retentionMs < 0) return null;
  const first = segments.all.find((segment) => segmentAge(segment, nowMs, config.retentionMs) !== 'expired');
  return first !== undefined && segmentAge(first, nowMs, config.retentionMs) === 'unconfirmed' ? first : null;
}

/** Applies `retention.ms`, `retention.bytes` and the log start offset. */
function deleteOldSegments(log: RetainedLog, { nowMs, highWatermark }: RetentionLimits): Retained {
  const { segments, config } = log;
  const { retentionBytes, retentionMs } = config;
  const rules = [(_segment: Segment, next: Segment | undefined) => next !== undefined && next.baseOffset <= segments.startOffset];
  if (config.isDelete && retentionBytes >= 0) rules.push(isExcess(segments, retentionBytes));
  if (config.isDelete && retentionMs >= 0) rules.push((segment) => segmentAge(segment, nowMs, retentionMs) === 'expired');
  let deletedSegments = 0;
  for (const isDeletable of rules) {
    const retained = deleteWhile(log, { nowMs, highWatermark }, isDeletable);
    deletedSegments += retained.deletedSegments;
    if (retained.awaitedStart !== null) return { ...retained, deletedSegments };
  }
  return { deletedSegments, awaitedStart: null };
}

function isExcess(segments: SegmentList, retentionBytes: number): (segment: Segment) => boolean {
  let excessBytes: number | null = null;
  return (segment) => {
    // The rules before this one have done their part when it is asked first.
    excessBytes ??= segments.sizeBytes - retentionBytes;
    if (excessBytes < segment.sizeBytes) return false;
    excessBytes -= segment.sizeBytes;
    return true;
  };
}

function deleteWhile(
  log: RetainedLog,
  limits: RetentionLimits,
  isDeletable: (segment: Segment, next: Segment | undefined) => boolean,
): Retained {
  const { segments, epochs, producers } = log;
  const { directory } = segments.context;
  let count = 0;
  for (; count < segments.count; count++) {
    const segment = segments.at(count);
    const next = segments.at(count + 1);
    if (segment === undefined || limits.highWatermark < (next?.baseOffset ?? segments.endOffset)) break;
    if (next === undefined && segment.sizeBytes === 0) break;
    if (!isDeletable(segment, next)) break;
  }
  if (count === 0) return { deletedSegments: 0, awaitedStart: null };
  // A log always has a segment; the active one is sealed before it goes.
  if (count === segments.count) rollAt(log, segments.endOffset, limits.nowMs);
  // Where a snapshot is missing, nobody would know any more what the producers wrote before: up to the next one, then (C1).
  while (count > 0 && !producers.hasSnapshotAt(segments.at(count)?.baseOffset ?? segments.endOffset)) count--;
  if (count === 0) return { deletedSegments: 0, awaitedStart: null };
  const kept = segments.at(count);
  const newStart = kept?.baseOffset ?? segments.endOffset;
  if (!producers.isDurableAt(newStart)) {
    sometimes('log: retention waits for the snapshot of the producers');
    return { deletedSegments: 0, awaitedStart: newStart };
  }
  if (!epochs.isInFile) {
    sometimes('log: retention waits for the leader epochs');
    return { deletedSegments: 0, awaitedStart: newStart };
  }
  sometimes('log: segments deleted by retention');
  raiseLogStart(log, newStart);
  // Nothing of what stays is synced, perhaps not even its name: without it a crash would leave a log that ends at 0 (B8).
  if (newStart >= log.durable.syncedOffset) directory.syncNow();
  segments.deleteFiles(segments.removeFirst(count), log.clock.wallMs() + log.config.fileDeleteDelayMs);
  producers.snapshots.delete((offset) => offset < newStart);
  return { deletedSegments: count, awaitedStart: null };
}

/** Forgets what lies below `offset`; the log start never goes back. */
export function raiseLogStart({ segments, epochs, copy }: RetainedLog, offset: Offset): void {
  if (offset <= segments.startOffset) return;
  sometimes('log: log start raised');
  segments.startOffset = offset;
  epochs.truncateFromStart(offset);
  copy?.onStartRaised(offset);
}
