/**
 * Replaces segments with their compacted file, so that a crash at any point leaves either the old segments or the new one.
 *
 * The new file is already fsynced. Once its rename to `.swap` is durable, recovery can complete the swap
 * (`recoverInterruptedSwaps`). Only then are the old segments deleted, and only after that does the new file get its final
 * name.
 */
import { sometimes, type Clock } from '@jackdaw/base';
import type { CompactedFile } from './compacted-file.ts';
import { cleanedSuffix, logSuffix, swapSuffix } from '../files/file-names.ts';
import { StorageError } from '../disk/fs.ts';
import type { LogConfig } from '../log-config.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import type { TailCache } from '../reading/tail-cache.ts';
import { Segment } from '../segment/segment.ts';
import type { SegmentList } from '../segment/segment-list.ts';

/** The parts of a log that must be updated when segments are replaced. */
export interface SwappedLog {
  readonly clock: Clock;
  readonly config: LogConfig;
  readonly segments: SegmentList;
  readonly producers: ProducerState;
  readonly tail: TailCache;
}

/**
 * Swaps the files synchronously, so that no reader sees an intermediate state. Throws StorageError: after `noSpace` the log is
 * unchanged, and after any other kind it is unusable until a restart.
 */
export function replaceSegments(log: SwappedLog, old: readonly Segment[], file: CompactedFile): void {
  const { segments, producers } = log;
  const { fs, directory } = segments.context;
  const first = old[0] as Segment;
  const path = first.path(logSuffix);
  fs.rename(path + cleanedSuffix, path + swapSuffix);
  try {
    directory.syncNow();
    segments.deleteFiles(old.toReversed(), log.clock.wallMs() + log.config.fileDeleteDelayMs);
    directory.syncNow();
    fs.rename(path + swapSuffix, path);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    // Report an `io` error, which takes the log offline. The swap may be partly done, so the files no longer match the in-memory
    // state.
    throw new StorageError('io', directory.path, 'failed to replace the old segments with the compacted one', error);
  }
  const { sizeBytes, baseOffset } = file;
  const segment = new Segment(segments.context, baseOffset, {
    sizeBytes,
    createdMs: first.createdMs,
    aborted: file.takeAborted(),
  });
  segment.lastAppendMs = (old.at(-1) as Segment).lastAppendMs;
  segment.takeIndexes(file.indexes);
  segments.replace(old.length, segment);
  const inner = new Set(old.slice(1).map((one) => one.baseOffset));
  producers.snapshots.delete((offset) => inner.has(offset));
  // Evict the cached batches, so that readers do not see records that compaction removed.
  log.tail.forgetBelow(file.indexes.nextOffset);
  if (old.length > 1) sometimes('log: segments joined by a compaction');
}
