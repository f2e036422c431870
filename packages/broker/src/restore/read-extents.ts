/** Downloads a point's partitions in parallel, with bounded memory. */
import type { BackupFolder } from '../restore-points/backup-folder.ts';
import type { Extent } from '../restore-points/catalog.ts';

const parallelPartitions = 4;
/** The limits on one partition's downloads. One extent is always allowed. */
const maxAheadBytes = 32 * 1024 * 1024;
const maxAheadExtents = 8;

/** Yields the verified batches of each extent, in order. Rejects with BackupError or StoreError. */
export async function* readExtents(folder: BackupFolder, extents: readonly Extent[]): AsyncGenerator<Buffer> {
  const downloads: Promise<Buffer>[] = [];
  let aheadBytes = 0;
  for (const extent of extents) {
    while (downloads.length >= maxAheadExtents || (downloads.length > 0 && aheadBytes + extent.sizeBytes > maxAheadBytes)) {
      const bytes = await (downloads.shift() as Promise<Buffer>);
      aheadBytes -= bytes.length;
      yield bytes;
    }
    const download = folder.readExtent(extent);
    // The failure is reported when the extent's turn comes.
    download.catch(() => undefined);
    downloads.push(download);
    aheadBytes += extent.sizeBytes;
  }
  for (let next = downloads.shift(); next !== undefined; next = downloads.shift()) yield await next;
}

/** Rejects with the first failure, once the partitions in progress have ended. `work` should stop when `hasFailed` is true. */
export async function forEachPartition<T>(
  partitions: readonly T[],
  work: (partition: T, hasFailed: () => boolean) => Promise<void>,
): Promise<void> {
  const queue = partitions.values();
  const failures: unknown[] = [];
  const hasFailed = (): boolean => failures.length > 0;
  const drain = async (): Promise<void> => {
    for (const partition of queue) {
      if (!hasFailed()) await work(partition, hasFailed).catch((error: unknown) => failures.push(error));
    }
  };
  await Promise.all(Array.from({ length: parallelPartitions }, drain));
  if (hasFailed()) throw failures[0];
}
