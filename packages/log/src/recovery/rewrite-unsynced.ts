/**
 * Rewrites the recovered data that a failed fsync may have left only in the page cache (B9).
 *
 * After a failed write-back, Linux marks the pages clean. Reads still return their content, and later syncs succeed without
 * writing it, even in a new process. Writing the same bytes again makes the pages dirty, so that the next sync either stores them
 * or fails. A failing disk may refuse the marker that records its failure, so this is done after every unclean shutdown.
 *
 * Nothing that selects the range changes until the logs have been synced, so an interrupted recovery is simply repeated.
 */

import { sometimes, type BytePosition, type Offset } from '@jackdaw/base';
import { readFully, StorageError, writeFully } from '../disk/fs.ts';
import { logSuffix } from '../files/file-names.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import { scanBatches } from '../segment/batch-scanner.ts';
import type { Segment } from '../segment/segment.ts';
import type { SegmentList } from '../segment/segment-list.ts';

const chunkBytes = 1 << 20;

export interface SyncEvidence {
  /** The checkpointed recovery point. */
  readonly recoveryPoint: Offset;
  /** Earlier records need no rewrite, even if they are above the recovery point. See `LogDirectory.rewriteOffsetOf`. */
  readonly rewriteOffset: Offset;
}

/**
 * Call this after a log has been recovered and before its first sync. Returns the number of record bytes that were rewritten.
 * Rejects with StorageError.
 */
export async function rewriteUnsynced(
  { segments, producers }: { readonly segments: SegmentList; readonly producers: ProducerState },
  { recoveryPoint, rewriteOffset }: SyncEvidence,
): Promise<number> {
  // Recovery has written new index files and snapshots, apart from the snapshot at which it started.
  producers.snapshots.rewriteInherited(recoveryPoint);
  const offset = Math.max(recoveryPoint, rewriteOffset);
  if (offset >= segments.endOffset) return 0;
  sometimes('log: recovered records rewritten');
  let rewrittenBytes = 0;
  for (const segment of segments.all.slice(segments.indexFor(offset))) {
    const indexes = await segment.acquire();
    try {
      const start = indexes.positionBefore(offset);
      await rewriteFrom(segment, start);
      rewrittenBytes += segment.sizeBytes - start;
    } finally {
      segment.release();
    }
  }
  return rewrittenBytes;
}

async function rewriteFrom(segment: Segment, start: BytePosition): Promise<void> {
  const { fs } = segment.context;
  const end = segment.sizeBytes;
  const chunk = Buffer.allocUnsafe(Math.min(chunkBytes, end - start));
  for (let position = start; position < end; position += chunk.length) {
    const count = await readFully(fs, segment.file(), chunk.subarray(0, Math.min(chunk.length, end - position)), position);
    writeFully(fs, segment.file(), [chunk.subarray(0, count)], position);
  }
  // The kernel may have evicted a clean page since recovery validated it, in which case the disk's stale content was rewritten.
  if ((await scanBatches(fs, segment.file(), { start, end, verifyCrc: true }, () => true)) === end) return;
  const path = segment.path(logSuffix);
  throw new StorageError('io', path, `${path} changed during recovery, probably after a failed write; start the broker again`);
}
