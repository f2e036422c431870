/**
 * Finds closed segments whose `.log` file is missing or empty although they had records, or no longer matches its size file.
 *
 * A missing first segment would otherwise pass for retention: the log start offset would rise, and the followers would delete
 * their intact copies. A missing later one may have held the marker that aborts earlier records.
 *
 * The evidence of a missing segment is its index files or, for the first segment, its marker (`files/first-segment-marker.ts`).
 *
 * A crash cannot look like this. A segment's name is durable before its indexes are written, and deletion leaves a `.deleted`
 * file. An empty segment counts only if it was synced. Kafka's log cleaner can leave an empty segment with empty indexes, so in a
 * log that it may have compacted, the indexes must show that there were records.
 */
import type { Offset } from '@jackdaw/base';
import { join } from 'node:path';
import {
  deletedSuffix,
  hasAbortsSuffix,
  logSuffix,
  offsetIndexSuffix,
  offsetOfFileName,
  segmentFileName,
  segmentSuffixes,
  sizeSuffix,
  timeIndexSuffix,
} from '../files/file-names.ts';
import { saveSyncedOffset } from '../files/salvage-files.ts';
import { Segment, type SegmentContext } from '../segment/segment.ts';
import { readSizeFile } from '../segment/size-file.ts';

/** The offsets that the checkpoints and the journal say the log holds. */
export interface SyncedRange {
  readonly startOffset: Offset;
  readonly endOffset: Offset;
}

/**
 * Removes the other files of segments that were being deleted, and returns the base offsets of those segments. Call this before
 * the `.deleted` files are removed, because only they explain the others. Throws StorageError.
 */
export function finishDeletions({ fs, directory }: SegmentContext, fileNames: readonly string[]): Set<Offset> {
  const names = new Set(fileNames);
  // Count the `.deleted` logs that lack a `.deleted` time index, which shows an unfinished deletion. A complete pair may belong
  // to an earlier segment with the same base offset, because compaction reuses base offsets.
  const unpairedLogs = new Map<Offset, number>();
  for (const name of names) {
    if (!name.endsWith(deletedSuffix)) continue;
    const base = Number.parseInt(name, 10);
    const change = Number(name.includes(`${logSuffix}.`)) - Number(name.includes(`${timeIndexSuffix}.`));
    unpairedLogs.set(base, (unpairedLogs.get(base) ?? 0) + change);
  }
  const leftOver = [...unpairedLogs]
    .filter(([base, count]) => count > 0 && !names.has(segmentFileName(base, logSuffix)))
    .flatMap(([base]) => segmentSuffixes.map((suffix) => segmentFileName(base, suffix)))
    .filter((name) => names.has(name));
  for (const name of leftOver) fs.unlink(join(directory.path, name));
  if (leftOver.length > 0) directory.syncNow();
  return new Set(unpairedLogs.keys());
}

/**
 * Creates an empty `.log` file for each missing segment, so that it is treated as emptied. Returns whether it created any.
 * Rejects with StorageError.
 */
export async function recreateMissingSegments(
  context: SegmentContext,
  names: readonly string[],
  logStartOffset: Offset,
): Promise<boolean> {
  const { fs, directory } = context;
  let hasCreated = false;
  const basesOf = (suffix: string): Offset[] =>
    names.flatMap((name) => offsetOfFileName(name, suffix) ?? []).sort((a, b) => a - b);
  const bases = basesOf(logSuffix);
  const known = new Set(bases);
  for (const base of basesOf(timeIndexSuffix)) {
    if (known.has(base)) continue;
    const next = bases.find((other) => other > base);
    if (next === undefined || next <= logStartOffset || !hasIndexEntries(context, base)) continue;
    // Skip the missing segment if the previous one covers its base offset, because compaction has merged the two.
    const previous = bases.findLast((other) => other < base);
    if (previous !== undefined && (await endOffsetOf(context, previous)) > base) continue;
    saveSyncedOffset(fs, directory.path, next);
    fs.close(fs.open(join(directory.path, segmentFileName(base, logSuffix)), 'write'));
    directory.syncNow();
    hasCreated = true;
  }
  return hasCreated;
}

/**
 * Creates an empty `.log` file if the first segment, at `baseOffset`, is missing although it had synced records. Returns whether
 * it did. Throws StorageError.
 */
export function recreateFirstSegment(
  { fs, directory }: SegmentContext,
  names: readonly string[],
  baseOffset: Offset,
  synced: SyncedRange,
): boolean {
  const bases = names.flatMap((name) => offsetOfFileName(name, logSuffix) ?? []);
  const next = bases.reduce((lowest, base) => Math.min(lowest, base), Infinity);
  if (next <= Math.max(baseOffset, synced.startOffset) || next > synced.endOffset || bases.length === 0) return false;
  fs.close(fs.open(join(directory.path, segmentFileName(baseOffset, logSuffix)), 'write'));
  directory.syncNow();
  return true;
}

/** The segments that have lost all their records. The last segment is checked against the recovery point instead. */
export function findEmptiedSegments(segments: readonly Segment[], synced: SyncedRange, mayHaveGaps: boolean): Segment[] {
  return segments.filter(({ context, baseOffset, sizeBytes }, index) => {
    const next = segments[index + 1];
    if (sizeBytes > 0 || next === undefined) return false;
    if (next.baseOffset <= synced.startOffset || next.baseOffset > synced.endOffset) return false;
    const hadAborts = context.fs.stat(join(context.directory.path, segmentFileName(baseOffset, hasAbortsSuffix))) !== null;
    return !mayHaveGaps || hadAborts || hasIndexEntries(context, baseOffset);
  });
}

/** Reports and returns the closed segments within `synced` that are not empty and differ from their size files. */
export function findResizedSegments(segments: readonly Segment[], synced: SyncedRange): Segment[] {
  return segments.filter((segment, index) => {
    const { context, sizeBytes } = segment;
    const endOffset = segments[index + 1]?.baseOffset ?? Infinity;
    if (sizeBytes === 0 || endOffset <= synced.startOffset || endOffset > synced.endOffset) return false;
    const recorded = readSizeFile(context.fs, segment.path(sizeSuffix));
    if (recorded === null || (recorded.sizeBytes === sizeBytes && recorded.endOffset === endOffset)) return false;
    const problem =
      recorded.sizeBytes === sizeBytes
        ? `the next segment starts at offset ${endOffset} instead of ${recorded.endOffset}, so a segment is missing or outdated`
        : `it has ${sizeBytes} bytes, but had ${recorded.sizeBytes} when it was closed`;
    context.onDamagedFile?.({
      path: segment.path(logSuffix),
      problem,
      consequence: 'the log is fetched again; if there is no other replica, the remaining records are kept',
    });
    return true;
  });
}

/** Durably removes the segments' size files. Throws StorageError. */
export function forgetSizes(segments: readonly Segment[]): void {
  const stale = segments.filter((segment) => segment.context.fs.stat(segment.path(sizeSuffix)) !== null);
  for (const segment of stale) segment.context.fs.unlink(segment.path(sizeSuffix));
  stale[0]?.context.directory.syncNow();
}

function hasIndexEntries({ fs, directory }: SegmentContext, base: Offset): boolean {
  const [offsets, times] = [offsetIndexSuffix, timeIndexSuffix].map((suffix) =>
    fs.stat(join(directory.path, segmentFileName(base, suffix))),
  );
  return (offsets?.sizeBytes ?? 0) + (times?.sizeBytes ?? 0) > 0;
}

/** The offset after the segment's last batch. Rejects with StorageError. */
export async function endOffsetOf(context: SegmentContext, base: Offset): Promise<Offset> {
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
