/**
 * Tracks how long fsyncs have recently taken in each log directory. The controller uses this to tell a slow disk from a bad link.
 */
import { hungDiskMs, type HealthReport } from '@jackdaw/metadata';
import type { DiskMonitor } from '../../runtime/platform/disk-monitor.ts';

const keptWindows = 5;
/** Probes are spaced out so that they cannot outvote real fsyncs, which may be slower because they have data to write. */
const idleWindows = 3;

export class FsyncTimes {
  readonly #disks: Pick<DiskMonitor, 'takeSyncMs' | 'fs'>;
  /** Each directory's time in the latest windows. Null for a window without fsyncs. */
  readonly #windows = new Map<string, (number | null)[]>();

  constructor(disks: Pick<DiskMonitor, 'takeSyncMs' | 'fs'>) {
    this.#disks = disks;
  }

  /** Starts an fsync in each directory that has had none recently, because a slow disk that is idle would pass for a fast one. */
  probeIdle(directories: readonly string[]): void {
    for (const directory of directories) {
      const isIdle = (this.#windows.get(directory) ?? []).slice(-idleWindows).every((ms) => ms === null);
      // The log manager reports a directory that fails.
      if (isIdle) this.#disks.fs.syncDirectory(directory).catch(() => undefined);
    }
  }

  /** Ends a window, and returns the directory with the highest median. */
  closeWindow(directories: readonly string[]): Pick<HealthReport, 'slowestLogDir' | 'fsyncMs'> {
    let slowest = { slowestLogDir: '', fsyncMs: 0 };
    for (const directory of directories) {
      const latestMs = this.#disks.takeSyncMs(directory);
      const windows = [...(this.#windows.get(directory) ?? []), latestMs].slice(-keptWindows);
      this.#windows.set(directory, windows);
      const times = windows.filter((ms) => ms !== null).sort((a, b) => a - b);
      // An fsync that spans several windows needs no further confirmation.
      const fsyncMs = Math.round(latestMs !== null && latestMs >= hungDiskMs ? latestMs : (times[times.length >> 1] ?? 0));
      if (fsyncMs > slowest.fsyncMs) slowest = { slowestLogDir: directory, fsyncMs: Math.min(fsyncMs, 2 ** 31 - 1) };
    }
    return slowest;
  }
}
