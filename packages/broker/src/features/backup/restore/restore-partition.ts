/** Downloads one partition into its log. On request, it continues past extents that are corrupt or missing. */
import type { PartitionBackup } from '../points/catalog.ts';
import type { LogRestorer } from './restore-log.ts';
import type { OpenPoint } from './find-point.ts';
import { missingRecordsOf, type MissingRecords } from './missing-records.ts';
import { readExtents } from './read-extents.ts';

export interface PartitionRestore {
  readonly skipsDamaged: boolean;
  readonly onProgress: (sizeBytes: number) => void;
  /** If it returns true, the log is left incomplete. */
  readonly hasFailed: () => boolean;
}

/** Resolves to the records that were skipped. Rejects with BackupError, StoreError or StorageError. */
export async function restorePartition(
  log: LogRestorer,
  point: OpenPoint,
  backup: PartitionBackup,
  { skipsDamaged, onProgress, hasFailed }: PartitionRestore,
): Promise<MissingRecords[]> {
  const missing: MissingRecords[] = [];
  for await (const read of readExtents(point.folder, backup.extents, { skipsDamaged })) {
    if (hasFailed()) return missing;
    const { extent, batches } = read;
    if (batches === null) missing.push(missingRecordsOf(point, backup, read, log.skip(extent)));
    const endOffset = batches && log.append(batches);
    if (endOffset !== null) {
      const displaced = { extent: { ...extent, endOffset }, problem: 'abort markers have displaced records' };
      missing.push(missingRecordsOf(point, backup, displaced));
    }
    onProgress(extent.sizeBytes);
  }
  log.finish(backup);
  return missing;
}
