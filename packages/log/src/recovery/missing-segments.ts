/**
 * Finds segments whose `.log` file is missing or empty although their index files show that they had records.
 *
 * A missing first segment would otherwise pass for retention: the log start offset would rise, and the followers would delete their
 * intact copies. A missing later one may have held the marker that aborts earlier records.
 *
 * Deleting a segment renames its `.log` file to `.deleted`, so a crash in the middle of that is not mistaken for damage. Neither is
 * a segment that was never synced, or one that Kafka's log cleaner emptied, which has empty indexes.
 */
import type { Offset } from '@jackdaw/base';
import { join } from 'node:path';
import {
  deletedSuffix,
  logSuffix,
  offsetIndexSuffix,
  offsetOfFileName,
  segmentFileName,
  segmentSuffixes,
  timeIndexSuffix,
} from '../files/file-names.ts';
import { Segment, type SegmentContext } from '../segment/segment.ts';

/** The offsets that the checkpoints and the journal say the log holds. */
export interface SyncedRange {
  readonly startOffset: Offset;
  readonly endOffset: Offset;
}

/**
 * Removes the other files of segments that were being deleted, and returns the base offsets of those segments. Call this before
 * the `.deleted` files are removed, because only they explain the others. Throws StorageError.
 */
export function finishDeletions({ fs, directory }: SegmentContext): Set<Offset> {
  const names = new Set(fs.list(directory.path));
  const deleted = [...names].filter((name) => name.endsWith(deletedSuffix)).map((name) => Number.parseInt(name, 10));
  const bases = new Set(deleted);
  const leftOver = [...bases]
    .filter((base) => !names.has(segmentFileName(base, logSuffix)))
    .flatMap((base) => segmentSuffixes.map((suffix) => segmentFileName(base, suffix)))
    .filter((name) => names.has(name));
  for (const name of leftOver) fs.unlink(join(directory.path, name));
  if (leftOver.length > 0) directory.syncNow();
  return bases;
}

/**
 * Creates an empty `.log` file for each missing segment, so that the next start still finds the damage. Returns their base offsets.
 * `bases` are those of the existing segments, in order. Rejects with StorageError.
 */
export async function recreateMissingSegments(
  context: SegmentContext,
  {
    names,
    bases,
    synced,
  }: { readonly names: readonly string[]; readonly bases: readonly Offset[]; readonly synced: SyncedRange },
): Promise<Offset[]> {
  const { fs, directory } = context;
  const known = new Set(bases);
  const missing: Offset[] = [];
  for (const name of names) {
    const base = offsetOfFileName(name, timeIndexSuffix);
    if (base === null || known.has(base)) continue;
    const next = bases.find((other) => other > base);
    if (next === undefined || !hadRecords(context, base, next, synced)) continue;
    // Compaction may have merged it into the previous segment.
    const previous = bases.findLast((other) => other < base);
    if (previous === undefined || (await endOffsetOf(context, previous)) <= base) missing.push(base);
  }
  for (const base of missing) fs.close(fs.open(join(directory.path, segmentFileName(base, logSuffix)), 'write'));
  if (missing.length > 0) directory.syncNow();
  return missing;
}

/** The segments that have lost all their records. The last segment is checked against the recovery point instead. */
export function findEmptiedSegments(segments: readonly Segment[], synced: SyncedRange): Segment[] {
  return segments.filter(({ context, baseOffset, sizeBytes }, index) => {
    const next = segments[index + 1];
    return sizeBytes === 0 && next !== undefined && hadRecords(context, baseOffset, next.baseOffset, synced);
  });
}

function hadRecords({ fs, directory }: SegmentContext, base: Offset, nextBase: Offset, synced: SyncedRange): boolean {
  if (nextBase <= synced.startOffset || nextBase > synced.endOffset) return false;
  const [offsets, times] = [offsetIndexSuffix, timeIndexSuffix].map((suffix) =>
    fs.stat(join(directory.path, segmentFileName(base, suffix))),
  );
  return (offsets?.sizeBytes ?? 0) + (times?.sizeBytes ?? 0) > 0;
}

async function endOffsetOf(context: SegmentContext, base: Offset): Promise<Offset> {
  const sizeBytes = context.fs.stat(join(context.directory.path, segmentFileName(base, logSuffix)))?.sizeBytes ?? 0;
  const segment = new Segment(context, base, { sizeBytes, createdMs: 0 });
  try {
    const { nextOffset } = await segment.acquire();
    segment.release();
    return nextOffset;
  } finally {
    segment.close();
  }
}
