/**
 * Gives a segment its name back if the name was corrupted. Otherwise its intact batches would contradict its base offset, and
 * would be dropped.
 *
 * A file is renamed only if no other file vouches for its name, and the other files and its own first batches agree on exactly
 * one base offset that has no segment. The batches alone are not enough: the CRC does not cover their base offsets, and the
 * first batch of a segment that Kafka compacted may start above its name.
 */
import type { Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset } from '@jackdaw/protocol';
import { join } from 'node:path';
import {
  logSuffix,
  offsetOfFileName,
  segmentFileName,
  sizeSuffix,
  snapshotSuffix,
  timeIndexSuffix,
} from '../files/file-names.ts';
import { scanHeadersNow } from '../segment/batch-scanner.ts';
import type { SegmentContext } from '../segment/segment.ts';
import { readSizeFile } from '../segment/size-file.ts';
import { endOffsetOf } from './missing-segments.ts';
import { baseOffsetsIn } from './synced-segments.ts';

export interface NameEvidence {
  readonly hadCleanShutdown: boolean;
  readonly recoveryPoint: Offset;
  readonly highWatermark: Offset;
  readonly logStartOffset: Offset;
  /** The offset in the first segment's marker, or null. */
  readonly firstBaseOffset: Offset | null;
  readonly mayHaveGaps: boolean;
}

/** The offsets at which the other files say that a segment starts. */
interface KnownOffsets {
  /** Offsets that are certainly segment base offsets. They come from index files, size files and the first segment's marker. */
  readonly certain: ReadonlySet<Offset>;
  /**
   * Offsets that are probably segment base offsets. They come from producer snapshots and the log start offset, which can also
   * lie inside a segment.
   */
  readonly likely: ReadonlySet<Offset>;
}

interface SegmentFile {
  readonly name: string;
  /** The offset in the name, or Infinity if the name is not valid. */
  readonly namedOffset: Offset;
  readonly sizeBytes: number;
}

/** Matches a segment's name, even if its digits or one character of its suffix have changed. */
const segmentLike = /^(.{20}\.log|\d{20}(.log|\..og|\.l.g|\.lo.))$/su;

/**
 * Also removes an empty segment beyond the end of a cleanly closed log. Returns whether any name has changed. Rejects with
 * StorageError.
 */
export async function restoreSegmentNames(
  context: SegmentContext,
  names: readonly string[],
  evidence: NameEvidence,
): Promise<boolean> {
  const { fs, directory } = context;
  let hasChanged = false;
  const indexed = new Set(offsetsIn(names, timeIndexSuffix));
  const suspects = names.filter((name) => segmentLike.test(name) && !indexed.has(offsetOfFileName(name, logSuffix) ?? -1));
  for (const name of suspects) {
    const path = join(directory.path, name);
    const sizeBytes = fs.stat(path)?.sizeBytes;
    if (sizeBytes === undefined) continue;
    const file = { name, sizeBytes, namedOffset: offsetOfFileName(name, logSuffix) ?? Infinity };
    const baseOffset = sizeBytes === 0 ? baseOfEmpty(context, file, evidence) : await baseOfBatches(context, file, evidence);
    if (baseOffset === null) continue;
    const trueName = segmentFileName(baseOffset, logSuffix);
    const isStray = sizeBytes === 0 && fs.stat(join(directory.path, trueName)) !== null;
    context.onDamagedFile?.({
      path,
      problem: isStray
        ? `it is empty, and the log ended at offset ${evidence.recoveryPoint}`
        : `its name is wrong, because the segment starts at offset ${baseOffset}`,
      consequence: isStray ? 'it is removed' : `it is renamed to ${trueName}`,
      outcome: 'repaired',
    });
    if (isStray) fs.unlink(path);
    else fs.rename(path, join(directory.path, trueName));
    directory.syncNow();
    hasChanged = true;
  }
  return hasChanged;
}

/** Returns the true base offset of a file that has batches, or null if its name should stay. */
async function baseOfBatches(context: SegmentContext, file: SegmentFile, evidence: NameEvidence): Promise<Offset | null> {
  const { fs, directory } = context;
  const firstOffset = firstOffsetOf(context, file);
  if (firstOffset === null || firstOffset === file.namedOffset) return null;
  const names = fs.list(directory.path);
  const { certain, likely } = knownOffsets(context, names, evidence);
  if (certain.has(file.namedOffset)) return null;
  const previous = baseOffsetsIn(names).findLast((base) => base <= firstOffset && base !== file.namedOffset);
  const candidates = [...certain].filter((base) => {
    if (base <= (previous ?? -1) || base > firstOffset) return false;
    const recorded = readSizeFile(fs, join(directory.path, segmentFileName(base, sizeSuffix)));
    if (recorded?.sizeBytes === file.sizeBytes) return true;
    return base === firstOffset || (recorded === null && evidence.mayHaveGaps && file.namedOffset > firstOffset);
  });
  if (candidates.length > 0) return candidates.length === 1 ? (candidates[0] ?? null) : null;
  // No other file names the base offset, which is possible after a crash: the newest segments may have no index, and their
  // predecessors no size file. Decide from the first batch and the end of the previous segment.
  const mayBeCompacted = evidence.mayHaveGaps && file.namedOffset < firstOffset;
  if (mayBeCompacted || likely.has(file.namedOffset) || previous === firstOffset) return null;
  const fits = previous === undefined ? likely.has(firstOffset) : (await endOffsetOf(context, previous)) === firstOffset;
  return fits ? firstOffset : null;
}

/** Returns the active segment's base offset if an empty file's name cannot be right, or null if its name should stay. */
function baseOfEmpty(context: SegmentContext, { namedOffset }: SegmentFile, evidence: NameEvidence): Offset | null {
  const { hadCleanShutdown, recoveryPoint, highWatermark } = evidence;
  const endOffset = Math.max(recoveryPoint, highWatermark);
  if (endOffset === 0 || namedOffset === recoveryPoint || namedOffset === highWatermark) return null;
  const names = context.fs.list(context.directory.path);
  const { certain, likely } = knownOffsets(context, names, evidence);
  const last = baseOffsetsIn(names).findLast((base) => base !== namedOffset) ?? Infinity;
  if (certain.has(namedOffset) || likely.has(namedOffset) || last > endOffset) return null;
  if (last < endOffset && certain.has(endOffset)) return endOffset;
  return hadCleanShutdown && namedOffset > endOffset ? last : null;
}

function knownOffsets({ fs, directory }: SegmentContext, names: readonly string[], evidence: NameEvidence): KnownOffsets {
  const sized = offsetsIn(names, sizeSuffix);
  const ends = sized.flatMap(
    (base) => readSizeFile(fs, join(directory.path, segmentFileName(base, sizeSuffix)))?.endOffset ?? [],
  );
  const marked = evidence.firstBaseOffset === null ? [] : [evidence.firstBaseOffset];
  return {
    certain: new Set([...offsetsIn(names, timeIndexSuffix), ...sized, ...ends, ...marked]),
    likely: new Set([...offsetsIn(names, snapshotSuffix), evidence.logStartOffset]),
  };
}

/** The base offset of the file's first batch, or null if there is none or the second batch contradicts it. */
function firstOffsetOf({ fs, directory }: SegmentContext, { name, sizeBytes }: SegmentFile): Offset | null {
  const batches: { baseOffset: Offset; lastOffset: Offset }[] = [];
  const file = fs.open(join(directory.path, name), 'read');
  try {
    scanHeadersNow(fs, file, { start: 0, end: sizeBytes }, (bytes, position) => {
      batches.push({ baseOffset: batchBaseOffset(bytes, position), lastOffset: batchLastOffset(bytes, position) });
      return batches.length < 2;
    });
  } finally {
    fs.close(file);
  }
  const [first, second] = batches;
  return first === undefined || (second !== undefined && second.baseOffset <= first.lastOffset) ? null : first.baseOffset;
}

function offsetsIn(names: readonly string[], suffix: string): Offset[] {
  return names.flatMap((name) => offsetOfFileName(name, suffix) ?? []);
}
