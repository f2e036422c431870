/**
 * Decides how large a journal file grows, and how fast the logs in the other file are settled.
 *
 * Settling costs one fsync per log and file, and competes with the fsyncs that requests wait for. A file therefore grows with the
 * number of logs, and their fsyncs are spread over the time that the next file takes to fill. Progress is measured in bytes
 * rather than time, so the pace follows the load without knowing the disk's speed.
 */

/** The limits on the size of one journal file. */
export const journalFileLimits = {
  minBytes: 32 << 20,
  maxBytes: 512 << 20,
} as const;

/** A smaller entry counts as this size. That limits the number of entries that a recovery has to replay. */
export const minEntryBytes = 512;

/** The journal space per log, and so the average amount of data that one settling fsync covers. */
const bytesPerLog = 256 << 10;
/** The largest fraction of the disk that one file takes, unless that is below the minimum size. */
const maxShareOfDisk = 0.02;
/** Settling aims to finish when this fraction of the current file is used. */
const settledAtShare = 0.75;

export type SettlingPace =
  /** Settling is on schedule, or has finished. */
  | 'ahead'
  /** Settle one log at a time. */
  | 'due'
  /** One log at a time is too slow. Settle several in parallel. */
  | 'behind'
  /** The disk cannot keep up. Appends wait for a few logs to settle now, rather than for all of them when the file is full. */
  | 'overloaded';

export function maxFileBytesOn(diskBytes: number): number {
  return Math.min(journalFileLimits.maxBytes, Math.max(journalFileLimits.minBytes, diskBytes * maxShareOfDisk));
}

/** The size at which the journal switches files. While the other file is unsettled, the current one grows up to `maxBytes`. */
export function targetFileBytes(logCount: number, maxBytes: number): number {
  return Math.min(maxBytes, Math.max(journalFileLimits.minBytes, logCount * bytesPerLog));
}

/** The full file had `logCount` logs, of which `unsettledCount` are left. The current file holds `usedBytes`. */
export function settlingPace(logCount: number, unsettledCount: number, usedBytes: number, maxBytes: number): SettlingPace {
  if (unsettledCount === 0) return 'ahead';
  const unsettledShare = unsettledCount / logCount;
  const freeShare = 1 - usedBytes / maxBytes;
  if (freeShare < unsettledShare * (7 / 8)) return 'overloaded';
  if (freeShare < unsettledShare * (15 / 16)) return 'behind';
  return usedBytes > (1 - unsettledShare) * settledAtShare * targetFileBytes(logCount, maxBytes) ? 'due' : 'ahead';
}
