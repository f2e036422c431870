/** The metrics of the disks under the log directories and the metadata directory. */
import { StorageError, type DiskSpace, type Fs } from '@jackdaw/log';
import { gauge, type Family } from '../../runtime/metrics/family.ts';
import type { DiskMonitor } from '../../runtime/platform/disk-monitor.ts';

/** A failed directory has no samples of its space: if its disk is unmounted, the path leads to another file system. */
export function diskFamilies(disks: DiskMonitor, failed: readonly { readonly path: string }[]): Family[] {
  const spaces = disks.directories.flatMap((logDirectory) => {
    const space = failed.some(({ path }) => path === logDirectory) ? null : spaceOf(disks.fs, logDirectory);
    return space === null ? [] : [{ labels: { logDirectory }, ...space }];
  });
  return [
    gauge('jackdaw_log_dir_pending_fsync_seconds', 'Age of the oldest unfinished fsync in the directory, or 0', () =>
      disks.directories.map((logDirectory) => ({ labels: { logDirectory }, value: disks.pendingSyncMs(logDirectory) / 1_000 })),
    ),
    gauge('jackdaw_log_dir_free_bytes', "Space available on the directory's file system", () =>
      spaces.map(({ labels, freeBytes }) => ({ labels, value: freeBytes })),
    ),
    gauge('jackdaw_log_dir_total_bytes', "Size of the directory's file system", () =>
      spaces.map(({ labels, totalBytes }) => ({ labels, value: totalBytes })),
    ),
  ];
}

/** Returns null if the space is unknown. Some virtual file systems report a size of zero. */
function spaceOf(fs: Fs, path: string): DiskSpace | null {
  try {
    const space = fs.space(path);
    return space.totalBytes > 0 ? space : null;
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return null;
  }
}
