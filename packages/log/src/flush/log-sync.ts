/**
 * Making a log durable: what one group commit does on the disk, and what closing saves.
 *
 * The order matters. Index and epoch files are written before the recovery point may pass what they describe, data
 * before the offset that acknowledges it, and names, of the files and of the directory itself, together with the first
 * data that depends on them (B8).
 */

import { canWait } from '../disk/fs.ts';
import type { LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import { writeLeaderEpochs } from '../epochs/leader-epoch-file.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import type { Segment } from '../segment/segment.ts';
import type { SegmentList } from '../segment/segment-list.ts';

/** What of a log has files. */
export interface StoredLog {
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochCache;
  readonly producers: ProducerState;
}

/** Syncs everything that was written before the call; of the segments, those that may have something behind `syncedOffset`. */
export async function syncFiles({ segments, epochs, producers }: StoredLog, syncedOffset: number): Promise<void> {
  const { directory } = segments.context;
  // A copy: the log may roll or be truncated while this waits for the disk.
  const firstUnsynced = segments.indexFor(syncedOffset);
  const unsynced = segments.all.filter((segment, index) => index >= firstUnsynced || segment.hasUnsyncedTruncation);
  for (const segment of [...segments.all]) if (!segment.isActive) await saveIndexes(segment);
  // The epochs of a segment that will not be walked again must be in the file.
  if (unsynced.length > 1) await writeEpochsIfRoom(epochs, segments);
  if (producers.snapshots.hasUnsynced) await producers.snapshots.syncNew();
  for (const segment of unsynced) await syncSegment(segment);
  if (directory.hasUnsyncedNames) await directory.syncNames();
}

/** A full disk leaves the epochs for later, and until then the recovery point where it is; records are synced all the same. */
async function writeEpochsIfRoom(epochs: LeaderEpochCache, { context }: SegmentList): Promise<void> {
  try {
    await writeLeaderEpochs(epochs, context.directory);
  } catch (error) {
    if (!canWait(error)) throw error;
  }
}

async function syncSegment(segment: Segment): Promise<void> {
  if (segment.isDeleted) return;
  await segment.acquire();
  try {
    segment.hasUnsyncedTruncation = false;
    await segment.context.fs.dataSync(segment.file());
  } finally {
    segment.release();
  }
}

/** Index files can be rebuilt, so a full disk may leave them for the next flush. */
async function saveIndexes(segment: Segment): Promise<void> {
  if (!segment.hasUnsavedIndexes) return;
  try {
    await segment.saveIndexes();
  } catch (error) {
    if (!canWait(error)) throw error;
  }
}

/** After the last flush: saves what lets the next open read no more than the end of the log. */
export async function saveForClose({ segments, epochs, producers }: StoredLog): Promise<void> {
  const { fs, directory } = segments.context;
  await writeLeaderEpochs(epochs, directory);
  // Of thousands of logs most are empty, or as they were at the start: their index files need no writing and no syncs.
  if (segments.active.hasUnsavedIndexes) segments.active.indexes.complete();
  for (const segment of [...segments.all]) await saveIndexes(segment);
  if (segments.endOffset > 0) producers.takeSnapshot();
  await fs.syncDirectory(directory.path);
}
