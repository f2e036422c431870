/**
 * The disk operations of a group commit and of closing a log.
 *
 * The order matters. Index and epoch files are written before the recovery point passes the data that they describe. Data is
 * synced before it is acknowledged. Directory entries, including that of the partition directory, are synced together with the
 * first data that depends on them (B8). A closed segment's size file is written after its data is synced, and before any record
 * in a later segment is acknowledged.
 */

import { writeArrivalTimes } from '../arrivals/arrival-times-file.ts';
import type { ArrivalTimes } from '../arrivals/arrival-times.ts';
import { isTransientError } from '../disk/fs.ts';
import type { LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import { writeEpochsOfRecords, writeLeaderEpochs } from '../epochs/leader-epoch-file.ts';
import { timeIndexSuffix } from '../files/file-names.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import type { Segment } from '../segment/segment.ts';
import type { SegmentList } from '../segment/segment-list.ts';

/** The size of the largest log whose indexes are not synced when it closes. */
const maxRebuiltBytes = 1 << 20;

/** The parts of a log that are stored in files. */
export interface StoredLog {
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochCache;
  readonly producers: ProducerState;
  readonly arrivals: ArrivalTimes;
}

/** Syncs everything written before the call. Skips unchanged segments that lie entirely below `syncedOffset`. */
export function syncFiles(log: StoredLog, syncedOffset: number): Promise<void> {
  return hasOnlyGrown(log, syncedOffset) ? log.segments.active.sync() : syncAllFiles(log, syncedOffset);
}

/** Whether appends to the active segment are the only change since the last sync, as they are for nearly every sync. */
export function hasOnlyGrown({ segments, producers, arrivals }: StoredLog, syncedOffset: number): boolean {
  if (syncedOffset < segments.active.baseOffset || segments.context.directory.hasUnsyncedNames) return false;
  if (producers.snapshots.hasUnsynced || arrivals.isDirty) return false;
  for (const { isActive, hasUnsavedIndexes, hasUnsavedSize, hasUnsyncedTruncation } of segments.all) {
    if (hasUnsavedSize || hasUnsyncedTruncation || (hasUnsavedIndexes && !isActive)) return false;
  }
  return true;
}

async function syncAllFiles({ segments, epochs, producers, arrivals }: StoredLog, syncedOffset: number): Promise<void> {
  const { directory } = segments.context;
  // Copy the list, because the log may roll or be truncated during the sync.
  const firstUnsynced = segments.indexFor(syncedOffset);
  const unsynced = segments.all.filter((segment, index) => index >= firstUnsynced || segment.hasUnsyncedTruncation);
  if (arrivals.isDirty) await writeArrivalsIfRoom(arrivals, segments);
  for (const segment of [...segments.all]) if (!segment.isActive) await saveIndexes(segment);
  const sealed = segments.all.filter((segment) => segment.hasUnsavedSize);
  // Recovery will not scan the rolled segments again, so their epochs must be checkpointed.
  if (unsynced.length > 1) await writeEpochsIfRoom(epochs, segments);
  if (producers.snapshots.hasUnsynced) await producers.snapshots.syncNew();
  for (const segment of unsynced) await segment.sync();
  for (const segment of sealed) if (segment.hasUnsavedSize) await saveSize(segment, segments);
  if (directory.hasUnsyncedNames) await directory.syncNames();
}

/**
 * Writes the epoch checkpoint unless the disk is full. In that case records are still synced, but the recovery point stays put.
 */
async function writeEpochsIfRoom(epochs: LeaderEpochCache, { context }: SegmentList): Promise<void> {
  try {
    await writeLeaderEpochs(epochs, context.directory);
  } catch (error) {
    if (!isTransientError(error)) throw error;
  }
}

/** A full disk does not fail the sync. The next sync tries again. */
async function writeArrivalsIfRoom(arrivals: ArrivalTimes, { context }: SegmentList): Promise<void> {
  try {
    await writeArrivalTimes(arrivals, context.directory);
  } catch (error) {
    if (!isTransientError(error)) throw error;
  }
}

/**
 * Saves the segment's index files. A full disk is not an error: the next flush tries again, and recovery can rebuild the indexes.
 */
async function saveIndexes(segment: Segment, isSynced = true): Promise<void> {
  if (!segment.hasUnsavedIndexes) return;
  try {
    await segment.saveIndexes({ isSynced });
  } catch (error) {
    if (!isTransientError(error)) throw error;
  }
}

/** Writes the size file of a closed segment. A full disk does not fail the sync, because recovery can do without the file. */
async function saveSize(segment: Segment, segments: SegmentList): Promise<void> {
  const next = segments.at(segments.indexFor(segment.baseOffset) + 1);
  if (next === undefined) return;
  try {
    await segment.saveSize(next.baseOffset);
  } catch (error) {
    if (!isTransientError(error) && !segment.isDeleted) throw error;
  }
}

/**
 * Saves indexes, epochs and producer state after the final flush, so that the next open reads only the end of the log. Most of a
 * broker's logs are unchanged or small, and need no sync here.
 */
export async function saveForClose(log: StoredLog, maxUnindexedBytes: number): Promise<void> {
  const { segments, epochs, producers, arrivals } = log;
  const { fs, directory } = segments.context;
  if (arrivals.isDirty) await writeArrivalsIfRoom(arrivals, segments);
  await writeEpochsOfRecords(epochs, directory, segments.endOffset);
  const isSaved = hasUnsavedFiles(log) && !needsNoFiles(log, maxUnindexedBytes);
  const isSynced = isSaved && !isCheapToRebuild(segments);
  if (segments.active.hasUnsavedIndexes) segments.active.indexes.complete();
  if (isSaved) for (const segment of [...segments.all]) await saveIndexes(segment, isSynced || !segment.isActive);
  for (const segment of [...segments.all]) {
    // Sync any truncation. Otherwise a power loss could bring back a torn tail, which the next startup would report as damage,
    // because the shutdown was clean.
    if (segment.hasUnsyncedTruncation || segment.isInherited) await segment.sync();
    if (segment.hasUnsavedSize) await saveSize(segment, segments);
  }
  if (isSaved && segments.endOffset > 0) producers.takeSnapshot();
  // A truncation deletes producer snapshots, which a power loss must not bring back.
  if (isSynced || segments.truncations > 0 || !directory.isListingDurable()) await fs.syncDirectory(directory.path);
}

function hasUnsavedFiles({ segments, producers }: StoredLog): boolean {
  if (segments.all.some(({ hasUnsavedIndexes }) => hasUnsavedIndexes)) return true;
  return segments.endOffset > 0 && producers.snapshots.offsets.at(-1) !== segments.endOffset;
}

/**
 * Whether replaying the log at the next startup costs less than creating and reading three files. Index files that exist are kept
 * up to date, so that none is ever stale. The producers of deleted records must be in the snapshot at the segment's base offset.
 */
function needsNoFiles({ segments: { count, active, context }, producers }: StoredLog, maxBytes: number): boolean {
  if (count > 1 || active.sizeBytes === 0 || active.sizeBytes > maxBytes || active.aborted.sizeBytes > 0) return false;
  if (active.baseOffset > 0 && !producers.snapshots.offsets.includes(active.baseOffset)) return false;
  return context.fs.stat(active.path(timeIndexSuffix)) === null;
}

/** Whether one read of the log rebuilds its indexes and its last snapshot, which costs less than syncing them (B4, B5). */
function isCheapToRebuild({ count, active, truncations }: SegmentList): boolean {
  if (count > 1 || truncations > 0 || active.sizeBytes > maxRebuiltBytes || active.aborted.sizeBytes > 0) return false;
  // A power loss may keep the old time index. Loading notices that only if the max timestamp is in the batches that it reads,
  // which start at the last entry of the offset index.
  return active.indexes.maxTimestampOffset >= (active.indexes.offsets.lastEntry()?.offset ?? -1);
}
