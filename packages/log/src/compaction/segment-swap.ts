/**
 * Replaces segments with their compacted file, so that a crash at any point leaves either the old segments or the new one.
 *
 * The new file is already fsynced. Once its rename to `.swap` is durable, recovery can complete the swap
 * (`recoverInterruptedSwaps`). Only then are the old segments deleted, and only after that does the new file get its final
 * name.
 *
 * The log stays in use while the directory is synced between those steps. Reads switch from the old segments to the new one in
 * a single event-loop turn, and appends go to the active segment, which is never replaced. Any other change to the segments must
 * first wait for `SegmentList.swap` or finish it, because recovery would let the `.swap` file undo that change.
 */
import { assert, sometimes, type Clock } from '@jackdaw/base';
import type { CompactedFile } from './compacted-file.ts';
import { cleanedSuffix, logSuffix, swapSuffix } from '../files/file-names.ts';
import { StorageError } from '../disk/fs.ts';
import type { LogConfig } from '../log-config.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import type { TailCache } from '../reading/tail-cache.ts';
import { Segment } from '../segment/segment.ts';
import type { PendingSwap, SegmentList } from '../segment/segment-list.ts';

/** The parts of a log that must be updated when segments are replaced. */
export interface SwappedLog {
  readonly clock: Clock;
  readonly config: LogConfig;
  readonly segments: SegmentList;
  readonly producers: ProducerState;
  readonly tail: TailCache;
  readonly status: { readonly isOver: boolean; goOffline(error: StorageError): void };
}

/** A swap in progress. If it fails, the log goes offline. If the log is abandoned, the next recovery completes the swap. */
export class SegmentSwap implements PendingSwap {
  readonly #log: SwappedLog;
  readonly #steps: Generator<'sync', void>;
  #finishing: Promise<void> | null = null;

  /** Begins the swap. Throws StorageError, after which the log is unchanged. */
  constructor(log: SwappedLog, old: readonly Segment[], file: CompactedFile) {
    assert(log.segments.swap === null, 'a log has one swap at a time');
    this.#log = log;
    this.#steps = swapSteps(log, old, file);
    this.#steps.next();
    log.segments.swap = this;
  }

  finish(): Promise<void> {
    return (this.#finishing ??= this.#runSteps());
  }

  finishNow(): void {
    const { segments } = this.#log;
    try {
      while (segments.swap === this) {
        segments.context.directory.syncNow();
        this.#onSynced();
      }
    } catch (error) {
      throw this.#fail(error);
    }
  }

  async #runSteps(): Promise<void> {
    const { segments } = this.#log;
    const { fs, directory } = segments.context;
    try {
      while (segments.swap === this) {
        await fs.syncDirectory(directory.path);
        if (segments.swap === this) this.#onSynced();
      }
    } catch (error) {
      throw this.#fail(error);
    }
  }

  #onSynced(): void {
    const { segments, status } = this.#log;
    if (status.isOver || this.#steps.next().done === true) segments.swap = null;
  }

  /** Takes the log offline even if the disk is only full, because the files may no longer match the in-memory state. */
  #fail(cause: unknown): unknown {
    const { segments, status } = this.#log;
    segments.swap = null;
    if (!(cause instanceof StorageError)) return cause;
    const { path } = segments.context.directory;
    const error = new StorageError('io', path, 'failed to replace the old segments with the compacted one', cause);
    status.goOffline(error);
    return error;
  }
}

/** Yields wherever the directory must be synced. */
function* swapSteps(log: SwappedLog, old: readonly Segment[], file: CompactedFile): Generator<'sync', void> {
  const { fs } = log.segments.context;
  const path = (old[0] as Segment).path(logSuffix);
  fs.rename(path + cleanedSuffix, path + swapSuffix);
  yield 'sync';
  const segment = replaceSegments(log, old, file);
  segment.fileSuffix = logSuffix + swapSuffix;
  yield 'sync';
  fs.rename(path + swapSuffix, path);
  segment.fileSuffix = logSuffix;
  // Sync before the next compaction starts. Recovery distrusts a `.swap` file next to an unfinished `.cleaned` file.
  yield 'sync';
}

function replaceSegments(log: SwappedLog, old: readonly Segment[], file: CompactedFile): Segment {
  const { segments, producers } = log;
  const first = old[0] as Segment;
  segments.deleteFiles(old.toReversed(), log.clock.wallMs() + log.config.fileDeleteDelayMs);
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
  return segment;
}
