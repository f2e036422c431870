/**
 * Loads a log's leader epochs from its epoch file, or from the batches if the file does not match them (B6).
 */
import type { Offset } from '@jackdaw/base';
import { dirname, join } from 'node:path';
import type { EpochEntry, LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import { readLeaderEpochs } from '../epochs/leader-epoch-file.ts';
import type { DamagedFile } from '../files/damaged-file.ts';
import { leaderEpochFile, logStartOffsetFile } from '../files/file-names.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import type { Segment } from '../segment/segment.ts';
import { epochsFit, rebuildEpochs } from './epochs-in-batches.ts';
import type { LoadOptions } from './load-options.ts';

export interface LoadedEpochs {
  /** The content of the epoch file, or nothing if it is invalid. */
  readonly epochsInFile: readonly EpochEntry[];
  readonly doesFileFit: boolean;
  /** The segment in which the rebuild has met a damaged batch, or null. */
  readonly damaged: Segment | null;
}

/** Fills the empty cache for the first `segmentCount` segments, which recovery does not scan. Rejects with StorageError. */
export async function loadEpochs(
  { context, hadCleanShutdown, logStartOffset }: LoadOptions,
  epochs: LeaderEpochCache,
  segments: SegmentList,
  segmentCount: number,
): Promise<LoadedEpochs> {
  const { fs, directory } = context;
  const fitsFrom = (offset: Offset): Promise<boolean> => epochsFit(epochs, segments, { segmentCount, logStartOffset: offset });
  const read = readLeaderEpochs(fs, directory.path);
  const isValid = epochs.load(read ?? []);
  const epochsInFile = [...epochs.entries];
  const hasEpochs = isValid && epochsInFile.length > 0;
  if (hasEpochs && (await fitsFrom(logStartOffset))) return { epochsInFile, doesFileFit: true, damaged: null };
  const path = join(directory.path, leaderEpochFile);
  // After a crash, a mismatch is not damage, because the epoch file may simply predate a truncation.
  if (read === null ? fs.stat(path) !== null : !isValid || (hasEpochs && hadCleanShutdown)) {
    const firstOffset = epochsInFile[0]?.startOffset ?? 0;
    const fitsLaterStart = isValid && firstOffset > logStartOffset && (await fitsFrom(firstOffset));
    context.onDamagedFile?.(describeMismatch(path, logStartOffset, fitsLaterStart ? firstOffset : null));
    // Delete the damaged file now. Only a later sync rewrites it, so after another crash the same damage would be reported again.
    fs.unlink(path);
  }
  return { epochsInFile, doesFileFit: false, damaged: await rebuildEpochs(epochs, segments.all.slice(0, segmentCount)) };
}

/**
 * `laterStart` is set if the file would match a log that starts at that offset. The checkpointed log start offset may then be
 * outdated instead, because deleting records advances the file's first entry.
 */
function describeMismatch(path: string, logStartOffset: Offset, laterStart: Offset | null): DamagedFile {
  const consequence = 'the leader epochs are read from the batches';
  if (laterStart === null) return { path, problem: "it does not match the log's batches", consequence, outcome: 'repaired' };
  return {
    path: join(dirname(dirname(path)), logStartOffsetFile),
    problem: `it gives log start offset ${logStartOffset}, but ${path} starts at ${laterStart}, so one of the two is wrong`,
    consequence: `the records between stay readable unless other replicas have deleted them, and ${consequence}`,
  };
}
