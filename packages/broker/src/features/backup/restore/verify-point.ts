/** Checks that a restore point can be restored, by reading every record batch that it refers to. */
import { installNodeRsCrc32c } from '@jackdaw/codecs';
import type { OpenPoint } from './find-point.ts';
import { compareMissingRecords, missingRecordsOf, type MissingRecords } from './missing-records.ts';
import { forEachPartition, readExtents } from './read-extents.ts';

/**
 * Reads every extent of the point, and returns the records that are missing or corrupt. It does not work out which transactions
 * they affect. Rejects with StoreError if the store fails, because that says nothing about the backup.
 */
export async function verifyPoint(point: OpenPoint, onProgress: (sizeBytes: number) => void): Promise<MissingRecords[]> {
  installNodeRsCrc32c();
  const missing: MissingRecords[] = [];
  await forEachPartition(point.partitions, async (backup, hasFailed) => {
    for await (const read of readExtents(point.folder, backup.extents, { skipsDamaged: true })) {
      if (hasFailed()) return;
      if (read.batches === null) missing.push(missingRecordsOf(point, backup, read));
      onProgress(read.extent.sizeBytes);
    }
  });
  return missing.sort(compareMissingRecords);
}
