/**
 * Deletes old segments by age, by size and below the log start offset (Kafka's UnifiedLog.deleteOldSegments).
 *
 * Only whole segments are deleted, oldest first, and never one that extends above the cleanup limit (B14).
 */

import { sometimes } from '@jackdaw/base';
import type { Clock, Offset } from '@jackdaw/base';
import { StorageError } from '../disk/fs.ts';
import { writeLeaderEpochs } from '../epochs/leader-epoch-file.ts';
import { confirmTimestamp, segmentAge, type SegmentAge } from '../segment/segment-age.ts';
import type { Segment } from '../segment/segment.ts';
import type { LockstepCopy } from './lockstep-copy.ts';
import { rollAt, type RollingLog } from './rolling.ts';

/** The parts of a log that retention modifies. */
export interface RetainedLog extends RollingLog {
  readonly clock: Clock;
  readonly copy: LockstepCopy | null;
}

export interface RetentionLimits {
  /** The current wall-clock time. */
  readonly nowMs: number;
  /** The end of the records that consumers can see. It is at most the high watermark. */
  readonly cleanupLimit: Offset;
  /** `retention.ms` deletes no record from this offset on. */
  readonly expiryLimit: Offset;
}

/** Deleting a segment blocks the event loop for about half a millisecond, and a write takes several turns of the loop. */
const segmentsPerStep = 8;

interface Retained {
  readonly deletedSegments: number;
  /**
   * Set if retention must wait before it can delete the segments below this offset, because the producer snapshot and the leader
   * epochs are not durable yet. Recovery could not rebuild them once the records are gone (C1, B5, B6). It also waits for
   * the name of the segment at this offset (`hasDurableName`).
   */
  readonly awaitedStart: Offset | null;
}

/**
 * Deletes expired segments and producers, and returns the number of segments deleted. `isOver` reports a closed or offline log.
 */
export async function retainLog(log: RetainedLog, limits: RetentionLimits, isOver: () => boolean): Promise<number> {
  const { fs, directory } = log.segments.context;
  let deletedSegments = 0;
  for (;;) {
    const count = await retainOnce(log, limits, isOver);
    deletedSegments += count;
    if (count < segmentsPerStep || isOver()) return deletedSegments;
    // Sync between groups of deletions, which also lets the event loop serve other requests.
    await fs.syncDirectory(directory.path);
    if (isOver()) return deletedSegments;
  }
}

async function retainOnce(log: RetainedLog, limits: RetentionLimits, isOver: () => boolean): Promise<number> {
  const { segments, epochs, producers } = log;
  for (let segment = firstUnconfirmed(log, limits); segment !== null; segment = firstUnconfirmed(log, limits)) {
    try {
      await confirmTimestamp(segment);
    } catch (error) {
      if (!segment.isDeleted) throw error;
    }
    if (isOver()) return 0;
  }
  const { fs, directory } = segments.context;
  let deletedSegments = 0;
  for (let syncedStart = -1; ;) {
    while (segments.swap !== null) await segments.swap.finish();
    if (isOver()) return deletedSegments;
    const { deletedSegments: count, awaitedStart } = deleteOldSegments(log, limits);
    deletedSegments += count;
    if (syncedStart < 0) producers.removeExpired(limits.nowMs);
    if (awaitedStart === null || awaitedStart <= syncedStart) return deletedSegments;
    if (!epochs.isInFile) await writeLeaderEpochs(epochs, directory);
    if (!producers.isDurableAt(awaitedStart)) await producers.snapshots.sync(awaitedStart);
    if (!isOver() && !hasDurableName(log, awaitedStart)) {
      const existing = [...segments.all];
      await fs.syncDirectory(directory.path);
      for (const segment of existing) segment.isNameSynced = true;
    }
    syncedStart = awaitedStart;
  }
}

/**
 * Whether the directory entry of the segment at `baseOffset` is durable. If the earlier segments were deleted before that, a
 * crash could leave no segment, and thus a log that ends at offset 0 (B8).
 */
function hasDurableName({ segments, durable }: RetainedLog, baseOffset: Offset): boolean {
  return baseOffset < durable.syncedOffset || segments.at(segments.indexFor(baseOffset))?.isNameSynced === true;
}

/**
 * Returns the first segment that looks expired, but only according to its time index. That index has no checksum, so the
 * timestamp must be confirmed before the segment is deleted.
 */
function firstUnconfirmed(log: RetainedLog, { nowMs }: RetentionLimits): Segment | null {
  const { segments, config } = log;
  if (!config.isDelete || config.retentionMs < 0) return null;
  const first = segments.all.find((segment) => ageOf(log, segment, nowMs) !== 'expired');
  return first !== undefined && ageOf(log, first, nowMs) === 'unconfirmed' ? first : null;
}

/** A segment expires only once its arrival is as old as `retention.ms` too (B24). */
function ageOf(log: RetainedLog, segment: Segment, nowMs: number): SegmentAge {
  const { retentionMs } = log.config;
  const arrivalMs = segmentArrivalMs(log, segment, nowMs);
  return arrivalMs >= 0 && nowMs - arrivalMs <= retentionMs ? 'retained' : segmentAge(segment, nowMs, retentionMs);
}

/** Returns the time by which the segment's late batches had arrived, or −1 if it has none. */
export function segmentArrivalMs(
  { segments, arrivals, config }: Pick<RetainedLog, 'segments' | 'arrivals' | 'config'>,
  { baseOffset }: Pick<Segment, 'baseOffset'>,
  nowMs: number,
): number {
  const endOffset = segments.at(segments.indexFor(baseOffset) + 1)?.baseOffset ?? segments.endOffset;
  return arrivals.arrivalMsOf(baseOffset, endOffset, nowMs, config.arrivalResolutionMs);
}

/** Applies `retention.ms`, `retention.bytes` and the log start offset. */
function deleteOldSegments(log: RetainedLog, limits: RetentionLimits): Retained {
  const { nowMs, expiryLimit } = limits;
  const { segments, config } = log;
  const { retentionBytes, retentionMs } = config;
  // The active segment stays while the log start offset may be that of an earlier topic.
  const activeEnd = segments.hasUnconfirmedStart ? Infinity : segments.endOffset;
  const rules = [(_segment: Segment, next: Segment | undefined) => (next?.baseOffset ?? activeEnd) <= segments.startOffset];
  if (config.isDelete && retentionBytes >= 0) rules.push(isExcess(log, limits));
  if (config.isDelete && retentionMs >= 0) {
    rules.push(
      (segment, next) => (next?.baseOffset ?? segments.endOffset) <= expiryLimit && ageOf(log, segment, nowMs) === 'expired',
    );
  }
  let deletedSegments = 0;
  for (const isDeletable of rules) {
    const retained = deleteWhile(log, limits, isDeletable);
    deletedSegments += retained.deletedSegments;
    if (retained.awaitedStart !== null || deletedSegments >= segmentsPerStep) return { ...retained, deletedSegments };
  }
  return { deletedSegments, awaitedStart: null };
}

/** Returns the number of bytes by which the log exceeds `retention.bytes`. */
export function excessBytesOf({ segments, config }: RetainedLog, { cleanupLimit }: RetentionLimits): number {
  // Records that consumers cannot see yet do not count toward `retention.bytes`. Otherwise a large hidden backlog would cause
  // every record to be deleted as soon as it becomes visible.
  const countedEnd = config.hidesRecords === true ? cleanupLimit : Infinity;
  return segments.all.reduce((sum, one) => sum + (one.baseOffset < countedEnd ? one.sizeBytes : 0), -config.retentionBytes);
}

function isExcess(log: RetainedLog, limits: RetentionLimits): (segment: Segment) => boolean {
  let excessBytes: number | null = null;
  return (segment) => {
    // Computed on first use, after the earlier rules have deleted their segments.
    excessBytes ??= excessBytesOf(log, limits);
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
  let count = 0;
  for (; count < segments.count; count++) {
    const segment = segments.at(count);
    const next = segments.at(count + 1);
    // Limit the segments deleted in one step, but stop only at a segment that has a producer snapshot, because the new first
    // segment needs one.
    if (segment !== undefined && count >= segmentsPerStep && producers.hasSnapshotAt(segment.baseOffset)) break;
    if (segment === undefined || limits.cleanupLimit < (next?.baseOffset ?? segments.endOffset)) break;
    if (next === undefined && segment.sizeBytes === 0) break;
    if (!isDeletable(segment, next)) break;
  }
  if (count === 0) return { deletedSegments: 0, awaitedStart: null };
  // A log always needs a segment, so roll before deleting the active one.
  if (count === segments.count) {
    try {
      rollAt(log, segments.endOffset, limits.nowMs);
    } catch (error) {
      // Deleting the older segments makes room for the roll.
      if (!(error instanceof StorageError) || error.kind !== 'noSpace' || count === 1) throw error;
      count--;
    }
  }
  // The new first segment needs a producer snapshot, or the state of earlier producers would be lost (C1).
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
  if (!hasDurableName(log, newStart)) return { deletedSegments: 0, awaitedStart: newStart };
  sometimes('log: segments deleted by retention');
  raiseLogStart(log, newStart);
  const removed = segments.removeFirst(count);
  segments.markFirst();
  segments.deleteFiles(removed, log.clock.wallMs() + log.config.fileDeleteDelayMs);
  segments.retentionDeletions++;
  producers.snapshots.delete((offset) => offset < newStart);
  return { deletedSegments: count, awaitedStart: null };
}

/** Advances the log start offset to `offset`, if that is higher. */
export function raiseLogStart({ segments, epochs, copy }: RetainedLog, offset: Offset): void {
  if (offset <= segments.startOffset) return;
  sometimes('log: log start raised');
  segments.startOffset = offset;
  epochs.truncateFromStart(offset);
  copy?.onStartRaised(offset);
}
