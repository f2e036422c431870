/** Checks that a restore point can be restored, by reading every record batch that it refers to. */
import { batchBaseOffset, batchLastOffset, eachBatch, isValidCrc } from '@jackdaw/protocol';
import { installNodeRsCrc32c } from '../codecs/native-crc32c.ts';
import { backupDamaged, isBackupError } from '../restore-points/backup-error.ts';
import type { PartitionBackup } from '../restore-points/catalog.ts';
import type { OpenPoint } from './find-point.ts';
import { forEachPartition, readExtents } from './read-extents.ts';

export interface PartitionProblem {
  readonly topic: string;
  readonly partition: number;
  /** The first one in the partition. */
  readonly problem: string;
}

/** Rejects with StoreError if the store fails, because that says nothing about the backup. */
export async function verifyPoint(point: OpenPoint, onProgress: (sizeBytes: number) => void): Promise<PartitionProblem[]> {
  installNodeRsCrc32c();
  const problems: PartitionProblem[] = [];
  await forEachPartition(point.partitions, async (backup, hasFailed) => {
    try {
      let index = 0;
      for await (const batches of readExtents(point.folder, backup.extents)) {
        if (hasFailed()) return;
        expectIntact(point, backup, index++, batches);
        onProgress(batches.length);
      }
    } catch (error) {
      if (!isBackupError(error, 'BACKUP_DAMAGED')) throw error;
      const topic = point.image.topicsById.get(backup.topicId)?.name ?? backup.topicId;
      problems.push({ topic, partition: backup.partition, problem: error.message });
    }
  });
  return problems.toSorted((a, b) => a.topic.localeCompare(b.topic) || a.partition - b.partition);
}

/** The extent's checksum shows only that the store returns what the broker had in its memory. */
function expectIntact({ folder }: OpenPoint, { extents }: PartitionBackup, index: number, batches: Buffer): void {
  const extent = extents[index];
  if (extent === undefined) return;
  let endOffset = -1;
  for (const position of eachBatch(batches)) {
    if (!isValidCrc(batches, position) || batchBaseOffset(batches, position) < endOffset) break;
    endOffset = batchLastOffset(batches, position) + 1;
  }
  if (endOffset === extent.endOffset) return;
  throw backupDamaged(`the object ${folder.bundleKey(extent.bundle)} has a corrupt batch before offset ${extent.endOffset}`);
}
