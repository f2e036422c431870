/**
 * Rewrites the recovered data that a failed fsync may have left only in the page cache (B9).
 *
 * After a failed write-back, Linux marks the pages clean. Reads still return their content, and later syncs succeed without
 * writing it, even in a new process. A failing disk may refuse the marker that records its failure, so the data is written
 * again after every unclean shutdown.
 *
 * Nothing that selects the range changes until the logs have been synced, so an interrupted recovery is simply repeated.
 */

import { sometimes, type BytePosition, type Offset } from '@jackdaw/base';
import { StorageError } from '../disk/fs.ts';
import { logSuffix } from '../files/file-names.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import { scanBatches } from '../segment/batch-scanner.ts';
import type { Segment } from '../segment/segment.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import { rewriteFile } from '../files/rewrite-file.ts';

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
  await producers.snapshots.rewriteInherited(recoveryPoint);
  const offset = Math.max(recoveryPoint, rewriteOffset);
  if (offset >= segments.endOffset) return 0;
  sometimes('log: recovered records rewritten');
  const { fs } = segments.context;
  let rewrittenBytes = 0;
  for (const segment of segments.all.slice(segments.indexFor(offset))) {
    const start = (await segment.acquire()).positionBefore(offset);
    segment.release();
    await rewriteFile(fs, segment.path(logSuffix), start, () => segment.closeIfUnpinned());
    await segment.whilePinned(() => expectIntact(segment, start));
    rewrittenBytes += segment.sizeBytes - start;
  }
  return rewrittenBytes;
}

async function expectIntact(segment: Segment, start: BytePosition): Promise<void> {
  const { fs } = segment.context;
  const end = segment.sizeBytes;
  // The kernel may have evicted a clean page since recovery validated it, in which case the disk's stale content was rewritten.
  if ((await scanBatches(fs, segment.file(), { start, end, verifyCrc: true }, () => true)) === end) return;
  const path = segment.path(logSuffix);
  throw new StorageError('io', path, `${path} changed during recovery, probably after a failed write; start the broker again`);
}
