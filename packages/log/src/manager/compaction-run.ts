/**
 * One compaction round over all of a broker's logs (Kafka's LogCleaner). Eligible logs are compacted one at a time, dirtiest
 * first.
 *
 * Even a small log can take minutes, if its batches are highly compressed. A long round is therefore suspended regularly for a
 * quick pass, which compacts the other logs that need little time and memory.
 */
import { Slices, type EventLoop, type Offset, type Randomness } from '@jackdaw/base';
import type { CompactionOptions, CompactionResult } from '../compaction/compaction.ts';
import { isCompactionDue } from '../compaction/compaction-range.ts';
import { StorageError } from '../disk/fs.ts';
import type { PartitionLog } from '../partition/partition-log.ts';

export interface CompactionRun extends Omit<CompactionOptions, 'nowMs'> {
  readonly random: Randomness;
  readonly cleanupLimitOf: (log: PartitionLog) => Offset;
  /** Returns false for logs whose size is bounded by another mechanism. */
  readonly mayCompact: (log: PartitionLog) => boolean;
  readonly onResult: (log: PartitionLog, result: CompactionResult, durationMs: number) => void;
}

export interface CompactionRound extends CompactionRun {
  readonly logs: () => readonly PartitionLog[];
  readonly nowMs: () => number;
  readonly loop: EventLoop;
  /** Runs one log's compaction. Resolves to null instead of waiting for a disk that hangs. */
  readonly guard: <T>(log: PartitionLog, work: () => Promise<T>) => Promise<T | null>;
}

/**
 * How much processing time a long compaction gets before it is suspended for a quick pass over the other logs. It is also each
 * log's time limit in that pass.
 */
const turnMs = 250;
/** The capacity of a quick pass's offset map. It is small, because the suspended compaction's map stays in memory too. */
const maxQuickKeys = 100_000;

/** Returns whether any log was compacted. A log whose compaction fails is retried in the next round. */
export async function runCompactions(round: CompactionRound): Promise<boolean> {
  let hasCompacted = false;
  const run: CompactionRound = {
    ...round,
    onResult: (log, result, durationMs) => {
      hasCompacted ||= result.kind === 'compacted';
      round.onResult(log, result, durationMs);
    },
  };
  const slowLogs = new Set<PartitionLog>();
  let usedMs = 0;
  for (const log of await dueLogs(run)) {
    await compact(log, {
      ...run,
      throttle: async (bytes, isWanted, busyMs) => {
        await run.throttle(bytes, isWanted, busyMs);
        usedMs += busyMs;
        if (usedMs < turnMs) return;
        usedMs = 0;
        slowLogs.add(log);
        await runQuickPass({ ...run, shouldContinue: isWanted }, slowLogs);
      },
    });
  }
  return hasCompacted;
}

/**
 * Tries to compact each eligible log within `turnMs`. A log that needs more is added to `slowLogs`, and is left to the regular
 * round.
 */
async function runQuickPass(run: CompactionRound, slowLogs: Set<PartitionLog>): Promise<void> {
  for (const log of await dueLogs({ ...run, mayCompact: (one) => !slowLogs.has(one) && run.mayCompact(one) })) {
    let usedMs = 0;
    const result = await compact(log, {
      ...run,
      maxKeys: Math.min(run.maxKeys, maxQuickKeys),
      shouldContinue: () => usedMs < turnMs && run.shouldContinue(),
      throttle: async (bytes, isWanted, busyMs) => {
        await run.throttle(bytes, isWanted, busyMs);
        usedMs += busyMs;
      },
    });
    if (result?.kind !== 'compacted') slowLogs.add(log);
  }
}

async function dueLogs(run: CompactionRound): Promise<PartitionLog[]> {
  const due: { readonly log: PartitionLog; readonly dirtyRatio: number }[] = [];
  const slices = new Slices('compaction', run.loop, { isPeriodic: true });
  const nowMs = run.nowMs();
  for (const log of run.logs()) {
    if (slices.isOver) await new Promise<void>(slices.next);
    if (!log.config.isCompact || !run.mayCompact(log)) continue;
    if (log.upkeep.lacksCreationTimes) await run.guard(log, () => log.upkeep.readCreationTimes());
    log.upkeep.rollIfOverdue(nowMs);
    const range = log.upkeep.compactionRange(nowMs, run.cleanupLimitOf(log));
    if (range !== null && isCompactionDue(log.config, range)) due.push({ log, dirtyRatio: range.dirtyRatio });
  }
  return due.sort((a, b) => b.dirtyRatio - a.dirtyRatio).map(({ log }) => log);
}

/** Resolves to null if there was nothing to do, or if the disk failed or hangs. */
function compact(log: PartitionLog, run: CompactionRound): Promise<CompactionResult | null> {
  return run.guard(log, () => compactRange(log, run));
}

async function compactRange(log: PartitionLog, run: CompactionRound): Promise<CompactionResult | null> {
  const nowMs = run.nowMs();
  // Recompute the range, because the log may have changed while others were compacted.
  const range = run.shouldContinue() ? log.upkeep.compactionRange(nowMs, run.cleanupLimitOf(log)) : null;
  if (range === null) return null;
  const startMs = run.loop.clock.monotonicMs();
  try {
    const result = await log.upkeep.compact(range, { ...run, nowMs });
    run.onResult(log, result, run.loop.clock.monotonicMs() - startMs);
    return result;
  } catch (error) {
    // Ignore storage errors. After a full disk, the next round tries again, and a failed disk has already gone offline.
    if (!(error instanceof StorageError)) throw error;
    return null;
  }
}
