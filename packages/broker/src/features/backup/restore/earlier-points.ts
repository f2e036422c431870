/** Searches the points before a restore point for records of a topic that it lacks, because they were lost in between. */
import type { Offset } from '@jackdaw/base';
import { isBackupError, type BackupError } from '../points/backup-error.ts';
import { endOffsetOf, partitionKeyOf, type PartitionBackup } from '../points/catalog.ts';
import type { PointHeader, RestorePoint } from '../points/point-format.ts';
import type { OpenPoint } from './find-point.ts';

/** `point` is the last one before the loss. */
export type EarlierLoss = { readonly topic: string; readonly point: PointHeader } & (
  | { readonly kind: 'deleted' }
  /** None of the topics has a record left, as after `topic trim --all`. */
  | { readonly kind: 'emptied' }
  /** A partition's end offset has fallen, as after an unclean election or the loss of its only disk. */
  | { readonly kind: 'truncated'; readonly partition: number; readonly endOffset: Offset; readonly laterEndOffset: Offset }
);

export interface SearchEvents {
  /** Called for each corrupt point, which the search skips. */
  readonly onDamaged: (error: BackupError) => void;
  readonly onProgress: (remainingPoints: number) => void;
}

/** Limits the size of the points that are in memory at once. */
const maxParallelPartitions = 200_000;
const maxParallelPoints = 16;

/**
 * Returns the latest loss in any of the topics, or null. Every point is read, because a topic may have existed only briefly.
 * Rejects with BackupError if a point has topics that cannot be identified with this key.
 */
export async function findEarlierLoss(
  point: OpenPoint,
  topicNames: ReadonlySet<string>,
  { onDamaged, onProgress }: SearchEvents,
): Promise<EarlierLoss | null> {
  // A topic id never changes its name, so a point's metadata is needed only if it has an id that later points lack.
  const namesById = new Map(Array.from(point.image.topicsById, ([id, { name }]) => [id, name]));
  const laterEndOffsets = new Map(point.partitions.map((backup) => [partitionKeyOf(backup), endOffsetOf(backup)]));
  const isEmpty = point.partitions.every((backup) => !hasRecords(backup) || !topicNames.has(namesById.get(backup.topicId) ?? ''));
  const lossIn = (earlier: RestorePoint): EarlierLoss | null => {
    if (earlier.partitions.some(({ topicId }) => !namesById.has(topicId))) {
      for (const [id, { name }] of point.openImageOf(earlier).topicsById) namesById.set(id, name);
    }
    for (const backup of earlier.partitions) {
      const topic = namesById.get(backup.topicId);
      if (topic === undefined || !topicNames.has(topic)) continue;
      if (!point.image.topicsById.has(backup.topicId)) return { kind: 'deleted', topic, point: earlier.header };
      const [endOffset, laterEndOffset] = [endOffsetOf(backup), laterEndOffsets.get(partitionKeyOf(backup)) ?? 0];
      if (endOffset > laterEndOffset) {
        return { kind: 'truncated', topic, point: earlier.header, partition: backup.partition, endOffset, laterEndOffset };
      }
      laterEndOffsets.set(partitionKeyOf(backup), endOffset);
      if (isEmpty && hasRecords(backup)) return { kind: 'emptied', topic, point: earlier.header };
    }
    return null;
  };
  const skipDamaged = (error: unknown): null => {
    if (!isBackupError(error, 'BACKUP_DAMAGED')) throw error;
    onDamaged(error);
    return null;
  };
  const listed = await Array.fromAsync(point.folder.points(0), ({ sequence }) => sequence);
  const sequences = listed.filter((sequence) => sequence < point.header.sequence);
  const parallelPoints = Math.min(maxParallelPoints, Math.ceil(maxParallelPartitions / (point.partitions.length + 1)));
  while (sequences.length > 0) {
    onProgress(sequences.length);
    const newestFirst = sequences.splice(-parallelPoints).reverse();
    for (const earlier of await Promise.all(newestFirst.map((one) => point.folder.readPoint(one).catch(skipDamaged)))) {
      const loss = earlier && lossIn(earlier);
      if (loss !== null) return loss;
    }
  }
  return null;
}

function hasRecords(backup: PartitionBackup): boolean {
  return endOffsetOf(backup) > backup.startOffset;
}
