/**
 * Finds the log directories that are full (B10) or nearly so, and logs a warning when one becomes full.
 *
 * A directory becomes full when it rejects a write. It stays full until it has room, because a sidelined broker may get no more
 * writes to reject.
 */
import type { DiskSpace, LogDirectory } from '@jackdaw/log';
import type { HealthReport } from '@jackdaw/metadata';
import type { Notices } from '../../runtime/logging/notices.ts';

type Directory = Pick<LogDirectory, 'path' | 'space'>;

interface DirectoryState extends DiskSpace {
  readonly rejectedWrites: number;
  /** The number of checks for which the last rejected write still counts. */
  readonly checksLeft: number;
  readonly isFull: boolean;
}

/** Free space does not show a quota, so a rejected write counts for this many checks. They outlast a follower's retry backoff. */
const fullForChecks = 10;
/** The room for one large batch. */
const minRoom = { bytes: 1 << 20, shareOfDisk: 0.01 };
/** A broker with less room than this would fill up soon after taking over from a full one. */
const lowRoom = { bytes: 256 << 20, shareOfDisk: 0.05 };
const unchecked: DirectoryState = { rejectedWrites: 0, freeBytes: Infinity, totalBytes: Infinity, checksLeft: 0, isFull: false };

export class FullDisks {
  readonly #log: Pick<Notices, 'warn'>;
  readonly #onFull: (path: string) => void;
  readonly #states = new Map<string, DirectoryState>();

  /** Each check calls `onFull` for the directories that are full, or that have no room for the next write. */
  constructor(log: Pick<Notices, 'warn'>, onFull: (path: string) => void) {
    this.#log = log;
    this.#onFull = onFull;
  }

  /** Returns the result of the last check, or null if the directory's size is unknown. */
  spaceOf(path: string): (DiskSpace & { readonly isFull: boolean }) | null {
    const { freeBytes, totalBytes, isFull } = this.#states.get(path) ?? unchecked;
    return totalBytes === Infinity ? null : { freeBytes: Math.max(0, freeBytes), totalBytes, isFull };
  }

  /** Call it about once per second. While `isSuspect`, no write need be rejected first: an earlier process may have done so. */
  check(directories: readonly Directory[], isSuspect: boolean): Pick<HealthReport, 'fullLogDir' | 'isLowOnSpace'> {
    const report = { fullLogDir: '', isLowOnSpace: false };
    for (const directory of directories) {
      const { path } = directory;
      const { rejectedWrites } = directory.space;
      const { freeBytes, totalBytes } = usableSpaceOf(directory);
      const bytesOf = ({ bytes, shareOfDisk }: typeof minRoom): number => Math.min(bytes, shareOfDisk * totalBytes);
      const before = this.#states.get(path) ?? unchecked;
      const wasFreed = freeBytes > before.freeBytes + bytesOf(minRoom);
      const hasRejected = rejectedWrites > before.rejectedWrites;
      const checksLeft = wasFreed ? 0 : hasRejected ? fullForChecks : Math.max(0, before.checksLeft - 1);
      const isFull = checksLeft > 0 || ((before.isFull || isSuspect) && freeBytes < bytesOf(minRoom));
      this.#states.set(path, { rejectedWrites, freeBytes, totalBytes, checksLeft, isFull });
      report.isLowOnSpace ||= freeBytes < bytesOf(lowRoom);
      if (isFull || freeBytes < bytesOf(minRoom)) this.#onFull(path);
      if (!isFull) continue;
      report.fullLogDir = path;
      if (before.isFull) continue;
      const message = `log directory ${path} is full, or has less than jackdaw.log.min.free.bytes free`;
      this.#log.warn({ directory: path }, `${message}: writes fail until space is freed`);
    }
    return report;
  }
}

function usableSpaceOf({ space }: Directory): DiskSpace {
  try {
    return space.usableSpace();
  } catch {
    // A directory that cannot be read is about to be marked offline.
    return { freeBytes: Infinity, totalBytes: Infinity };
  }
}
