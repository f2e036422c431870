/** Downloads a point's partitions in parallel, with bounded memory. */
import { batchBaseOffset, batchLastOffset, eachBatch, isValidCrc } from '@jackdaw/protocol';
import { backupDamaged, BackupError, isBackupError } from '../points/backup-error.ts';
import type { BackupFolder } from '../points/backup-folder.ts';
import type { Extent } from '../points/catalog.ts';
import type { DamagedExtent } from './missing-records.ts';

const parallelPartitions = 4;
/** The limits on one partition's downloads. One extent is always allowed. */
const maxAheadBytes = 32 * 1024 * 1024;
const maxAheadExtents = 8;

export type ExtentRead = { readonly extent: Extent; readonly batches: Buffer } | (DamagedExtent & { readonly batches: null });

/** Yields the verified batches of each extent, in order. Rejects with StoreError, or with BackupError unless `skipsDamaged`. */
export async function* readExtents(
  folder: BackupFolder,
  extents: readonly Extent[],
  { skipsDamaged }: { readonly skipsDamaged: boolean },
): AsyncGenerator<ExtentRead> {
  const downloads: Promise<ExtentRead>[] = [];
  let aheadBytes = 0;
  for (const extent of extents) {
    while (downloads.length >= maxAheadExtents || (downloads.length > 0 && aheadBytes + extent.sizeBytes > maxAheadBytes)) {
      const read = await (downloads.shift() as Promise<ExtentRead>);
      aheadBytes -= read.extent.sizeBytes;
      yield read;
    }
    const download = readExtent(folder, extent, skipsDamaged);
    // Prevents an unhandled rejection. A failed download throws later, when it is awaited in order.
    download.catch(() => undefined);
    downloads.push(download);
    aheadBytes += extent.sizeBytes;
  }
  for (let next = downloads.shift(); next !== undefined; next = downloads.shift()) yield await next;
}

async function readExtent(folder: BackupFolder, extent: Extent, skipsDamaged: boolean): Promise<ExtentRead> {
  try {
    const batches = await folder.readExtent(extent);
    expectIntact(folder, extent, batches);
    return { extent, batches };
  } catch (error) {
    if (!isBackupError(error, 'BACKUP_DAMAGED')) throw error;
    if (skipsDamaged) return { extent, batches: null, problem: error.message };
    const remedy = 'add --skip-damaged to restore all other records. `jackdaw backup verify` lists those that would be missing';
    throw new BackupError('BACKUP_DAMAGED', error.message, remedy);
  }
}

/**
 * Checks the CRC and offsets of each batch in an extent. The extent's own checksum is not enough: it proves only that the store
 * returned the bytes that the broker uploaded, which may have been corrupt already.
 */
function expectIntact(folder: BackupFolder, extent: Extent, batches: Buffer): void {
  let endOffset = -1;
  for (const position of eachBatch(batches)) {
    if (!isValidCrc(batches, position) || batchBaseOffset(batches, position) < endOffset) break;
    endOffset = batchLastOffset(batches, position) + 1;
  }
  if (endOffset === extent.endOffset) return;
  throw backupDamaged(`the object ${folder.bundleKey(extent.bundle)} has a corrupt batch before offset ${extent.endOffset}`);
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
