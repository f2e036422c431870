/**
 * Finds out from a log's own files how much of it was synced. The checkpoints may be seconds old or corrupt, and recovery must
 * not take damage to synced records for a torn write (B3).
 *
 * A later segment proves nothing by itself, because a roll does not sync. A size file does: it is written only after its segment
 * and all earlier ones have been synced.
 */
import type { Offset } from '@jackdaw/base';
import { join } from 'node:path';
import { batchLastOffset } from '@jackdaw/protocol';
import { logSuffix, offsetOfFileName, segmentFileName, sizeSuffix, snapshotSuffix } from '../files/file-names.ts';
import { readIntactBatches } from '../segment/intact-batches.ts';
import { readSavedOffsetIndex, saveOffsetIndex } from '../segment/saved-offset-indexes.ts';
import type { Segment, SegmentContext } from '../segment/segment.ts';
import { readSizeFile } from '../segment/size-file.ts';
import type { LoadOptions } from './load-options.ts';

/** How much of a log is known to have been synced in its segments. */
export interface KnownSyncs {
  /** The closed segments below this offset were synced, so none of their writes was torn. */
  readonly segmentsEnd: Offset;
  /** The log reached this offset before a clean shutdown. Set only if there is no recovery point to show that. */
  readonly closedEndOffset: Offset;
  /** Every record below this offset was synced, according to all the evidence including the checkpoints and the journal. */
  readonly offset: Offset;
}

/** Throws StorageError. */
export function findKnownSyncs(options: LoadOptions, fileNames: readonly string[]): KnownSyncs {
  const { context, hadCleanShutdown, hadOlderWriter, recoveryPoint, highWatermark, journaled } = options;
  const bases = baseOffsetsIn(fileNames);
  let segmentsEnd = 0;
  if (hadCleanShutdown) segmentsEnd = bases.at(-1) ?? 0;
  else if (!hadOlderWriter) segmentsEnd = endOfSyncedSegments(context, bases);
  const closedEndOffset = hadCleanShutdown && recoveryPoint === 0 ? newestSnapshotOffset(fileNames) : 0;
  // If the high watermark does not exceed the journal's range, its records may be only in the journal. Use the start of that
  // range instead.
  const committed = journaled === undefined || highWatermark > journaled.to ? highWatermark : journaled.from;
  return { segmentsEnd, closedEndOffset, offset: Math.max(recoveryPoint, committed, segmentsEnd, closedEndOffset) };
}

/** The base offsets of the directory's segments, in ascending order. */
export function baseOffsetsIn(fileNames: readonly string[]): Offset[] {
  return fileNames.flatMap((name) => offsetOfFileName(name, logSuffix) ?? []).sort((a, b) => a - b);
}

/** The offset after the last closed segment that has a valid size file, or 0. Throws StorageError. */
function endOfSyncedSegments({ fs, directory }: SegmentContext, baseOffsets: readonly Offset[]): Offset {
  const hasSize = (base: Offset): boolean => readSizeFile(fs, join(directory.path, segmentFileName(base, sizeSuffix))) !== null;
  const index = baseOffsets.slice(0, -1).findLastIndex(hasSize);
  return index < 0 ? 0 : (baseOffsets[index + 1] ?? 0);
}

/** The offset of the newest producer snapshot, or 0. A cleanly closed log reached at least that offset. */
function newestSnapshotOffset(fileNames: readonly string[]): Offset {
  return fileNames.reduce((highest, name) => Math.max(highest, offsetOfFileName(name, snapshotSuffix) ?? 0), 0);
}

/** The offset after the last batch that a salvage can read from the segment. Rejects with StorageError. */
export async function endOfIntactBatches(segment: Segment): Promise<Offset> {
  const { fs, directory } = segment.context;
  saveOffsetIndex(fs, directory.path, segment.baseOffset);
  const offsetIndex = readSavedOffsetIndex(fs, directory.path, segment.baseOffset);
  return await segment.whilePinned(async () => {
    let endOffset = segment.baseOffset;
    for await (const { kind, bytes } of readIntactBatches({ ...segment.indexedLog(), offsetIndex })) {
      if (kind === 'batch') endOffset = batchLastOffset(bytes, 0) + 1;
    }
    return endOffset;
  });
}
