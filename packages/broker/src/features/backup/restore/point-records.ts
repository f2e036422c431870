/** Decodes the committed records of a restore point's partitions. */
import { nodeCodecs } from '@jackdaw/codecs';
import { batchCodec, decodeRecords, type DecodedRecord } from '@jackdaw/protocol';
import type { PartitionBackup } from '../points/catalog.ts';
import { committedBatches } from './committed-batches.ts';
import type { OpenPoint } from './find-point.ts';
import { missingRecordsOf, type MissingRecords } from './missing-records.ts';
import { forEachPartition } from './read-extents.ts';

export interface ReadOptions {
  /** Called for each range of records in a damaged object. If undefined, a damaged object fails the read. */
  readonly onMissing: ((missing: MissingRecords) => void) | undefined;
  readonly onProgress?: (sizeBytes: number) => void;
}

export const maxRestoredBatchBytes = 1024 * 1024 * 1024;

/** Returns the backups of a topic's partitions, or none if the point has no such topic. */
export function backupsOf({ image, partitions }: OpenPoint, topicName: string): PartitionBackup[] {
  const id = image.topicIdsByName.get(topicName);
  return partitions.filter(({ topicId }) => topicId === id);
}

/** Yields the records from the start offset on, one batch at a time. */
export async function* committedRecords(
  point: OpenPoint,
  backup: PartitionBackup,
  { onMissing, onProgress = () => undefined }: ReadOptions,
): AsyncGenerator<{ readonly codec: number; readonly records: DecodedRecord[] }> {
  const onDamaged: Parameters<typeof committedBatches>[3] =
    onMissing && ((damaged, aborted) => onMissing(missingRecordsOf(point, backup, damaged, aborted)));
  for await (const batch of committedBatches(point.folder, backup, onProgress, onDamaged)) {
    const records = decodeRecords(batch, nodeCodecs, { maxDecompressedBytes: maxRestoredBatchBytes });
    yield { codec: batchCodec(batch, 0), records: records.filter(({ offset }) => offset >= backup.startOffset) };
  }
}

/** Passes all committed records of a topic to `onRecord`, each partition's in order. */
export async function forEachRecord(
  point: OpenPoint,
  topicName: string,
  options: ReadOptions,
  onRecord: (record: DecodedRecord) => void,
): Promise<void> {
  await forEachPartition(backupsOf(point, topicName), async (backup) => {
    for await (const { records } of committedRecords(point, backup, options)) for (const record of records) onRecord(record);
  });
}
