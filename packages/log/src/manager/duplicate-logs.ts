/**
 * Resolves the case where startup finds the same partition in two log directories. This happens after a crash during the final
 * step of a move (`log-move.ts`), when both logs have every acknowledged record. It also happens when a disk returns after its
 * log was recreated elsewhere.
 *
 * The more up-to-date log is kept: the one with the later epoch, or the longer one if the epochs are equal. As with Raft's
 * voting rule, it has everything that the other may have committed. The other log is deleted if the kept one contains all of
 * it, and is otherwise renamed as a stray and reported (B16).
 */
import { sometimes } from '@jackdaw/base';
import type { LogDirectory } from '../directories/log-directory.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import type { RemovedLogs } from '../directories/removed-logs.ts';
import type { LogConflict, LogExtent } from './log-manager-options.ts';

interface LocatedLog {
  readonly directory: LogDirectory;
  readonly log: PartitionLog;
}

/** Keeps one log per partition. Rejects with StorageError if a disk fails. */
export async function resolveDuplicates(
  directories: readonly LogDirectory[],
  removed: RemovedLogs,
  onConflict?: (conflict: LogConflict) => void,
): Promise<void> {
  const best = new Map<string, LocatedLog>();
  for (const directory of directories) {
    for (const log of directory.isOffline ? [] : [...directory.logs.values()]) {
      const key = `${log.name} ${log.topicId}`;
      const found = { directory, log };
      const other = best.get(key);
      best.set(key, other === undefined || isMoreUpToDate(log, other.log) ? found : other);
      if (other === undefined) continue;
      sometimes('log: two logs of one partition found at the start');
      const [kept, left] = isMoreUpToDate(log, other.log) ? [found, other] : [other, found];
      const kind = isWithin(left.log, kept.log) ? 'deleted' : 'stray';
      const extent = extentOf(left.log);
      const path = (await removed.moveAway(left.directory, left.log, kind)) ?? extent.directory;
      if (kind === 'stray') onConflict?.({ name: log.name, kept: extentOf(kept.log), stray: { ...extent, directory: path } });
    }
  }
}

function extentOf({ directory, logStartOffset, logEndOffset }: PartitionLog): LogExtent {
  return { directory, logStartOffset, logEndOffset };
}

function isMoreUpToDate(a: PartitionLog, b: PartitionLog): boolean {
  // If the offset ranges do not overlap, the log with the higher offsets is newer.
  if (a.logStartOffset >= b.logEndOffset || b.logStartOffset >= a.logEndOffset) return a.logEndOffset > b.logEndOffset;
  const [epochA, epochB] = [a, b].map((log) => log.epochForOffset(log.logEndOffset - 1) ?? -1) as [number, number];
  if (epochA !== epochB) return epochA > epochB;
  return a.logEndOffset === b.logEndOffset ? a.logStartOffset > b.logStartOffset : a.logEndOffset > b.logEndOffset;
}

function isWithin(part: PartitionLog, whole: PartitionLog): boolean {
  if (part.logStartOffset === part.logEndOffset) return true;
  const epoch = part.epochForOffset(part.logEndOffset - 1) ?? -1;
  const end = whole.endOffsetForEpoch(epoch);
  return end.leaderEpoch === epoch && part.logEndOffset <= end.endOffset && whole.logStartOffset <= part.logStartOffset;
}
