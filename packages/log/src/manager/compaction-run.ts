/**
 * One compaction round over all of a broker's logs (Kafka's LogCleaner). Eligible logs are compacted one at a time, dirtiest
 * first.
 */
import { Slices, type EventLoop, type Offset } from '@jackdaw/base';
import type { CompactionOptions, CompactionResult } from '../compaction/compaction.ts';
import type { CompactionRange } from '../compaction/compaction-range.ts';
import { StorageError } from '../disk/fs.ts';
import type { PartitionLog } from '../partition/partition-log.ts';

export interface CompactionRun extends Omit<CompactionOptions, 'nowMs'> {
  readonly cleanupLimitOf: (log: PartitionLog) => Offset;
  /** Returns false for logs whose size is bounded by another mechanism. */
  readonly mayCompact: (log: PartitionLog) => boolean;
  readonly onResult: (log: PartitionLog, result: CompactionResult) => void;
}

/** Returns whether any log was compacted. A log whose compaction fails is retried in the next round. */
export async function runCompactions(
  logs: readonly PartitionLog[],
  run: CompactionRun & { readonly nowMs: number; readonly loop: EventLoop },
): Promise<boolean> {
  const rangeOf = (log: PartitionLog): CompactionRange | null => log.upkeep.compactionRange(run.nowMs, run.cleanupLimitOf(log));
  const due: { readonly log: PartitionLog; readonly dirtyShare: number }[] = [];
  const slices = new Slices('compaction', run.loop);
  for (const log of logs) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const range = log.config.isCompact && run.mayCompact(log) ? rangeOf(log) : null;
    if (range !== null && isDue(log, range)) due.push({ log, dirtyShare: range.dirtyRatio });
  }
  due.sort((a, b) => b.dirtyShare - a.dirtyShare);
  let hasCompacted = false;
  for (const { log } of due) {
    // Recompute the range, because the log may have changed while others were compacted.
    const range = run.shouldContinue() ? rangeOf(log) : null;
    if (range === null) continue;
    try {
      const result = await log.upkeep.compact(range, run);
      run.onResult(log, result);
      hasCompacted ||= result.kind === 'compacted';
    } catch (error) {
      // A full disk is retried in the next round, and a failed disk has already gone offline.
      if (!(error instanceof StorageError)) throw error;
    }
  }
  return hasCompacted;
}

function isDue(log: PartitionLog, { dirtyRatio, isOverdue }: CompactionRange): boolean {
  return isOverdue || dirtyRatio > log.config.minCleanableDirtyRatio;
}
