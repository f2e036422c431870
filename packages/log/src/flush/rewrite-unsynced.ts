/**
 * Rewrites data that a failed fsync may have left only in the page cache.
 *
 * After a failed fsync the kernel marks the pages clean. Reads still return their content, and later syncs succeed without
 * writing it (B9). A failed directory therefore leaves a marker file, which lasts at least as long as the page cache. A process
 * that finds the marker rewrites everything above the recovery points, so that the pages become dirty and the next sync writes
 * them.
 */

import type { BytePosition, Offset } from '@jackdaw/base';
import { readFully, writeFully } from '../disk/fs.ts';
import type { LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import type { Segment } from '../segment/segment.ts';
import type { SegmentList } from '../segment/segment-list.ts';

const chunkBytes = 1 << 20;

/** Rewrites all data that is not known to be durable. The caller must sync afterwards. Rejects with StorageError. */
export async function rewriteUnsynced(
  { segments, epochs }: { readonly segments: SegmentList; readonly epochs: LeaderEpochCache },
  syncedOffset: Offset,
): Promise<void> {
  for (const segment of segments.all.slice(segments.indexFor(syncedOffset))) {
    const indexes = await segment.acquire();
    try {
      await rewriteFrom(segment, indexes.positionBefore(syncedOffset));
      segment.hasUnsavedIndexes = true;
    } finally {
      segment.release();
    }
  }
  segments.context.directory.onNamesChanged();
  epochs.distrustFile();
}

async function rewriteFrom(segment: Segment, start: BytePosition): Promise<void> {
  const { fs } = segment.context;
  const chunk = new Uint8Array(Math.min(chunkBytes, Math.max(0, segment.sizeBytes - start)));
  for (let position = start; position < segment.sizeBytes;) {
    const chunkLength = Math.min(chunk.length, segment.sizeBytes - position);
    const count = await readFully(fs, segment.file(), chunk.subarray(0, chunkLength), position);
    if (count === 0) return;
    writeFully(fs, segment.file(), [chunk.subarray(0, count)], position);
    position += count;
  }
}
