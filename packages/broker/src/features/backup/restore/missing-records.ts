/** Describes the records that a restore cannot bring back, because their object in the store is corrupt or missing. */
import type { Offset } from '@jackdaw/base';
import type { Extent, PartitionBackup } from '../points/catalog.ts';
import type { OpenPoint } from './find-point.ts';

export interface MissingRecords {
  readonly topic: string;
  readonly partition: number;
  /** The offset range. The end offset is exclusive. */
  readonly startOffset: Offset;
  readonly endOffset: Offset;
  readonly problem: string;
  /**
   * The first offsets of the transactions that were open at the missing range. Their markers may have been lost with it, so they
   * count as aborted.
   */
  readonly abortedTransactions: readonly Offset[];
}

/** An extent that cannot be read. */
export interface DamagedExtent {
  readonly extent: Extent;
  readonly problem: string;
}

export function missingRecordsOf(
  { image }: Pick<OpenPoint, 'image'>,
  { topicId, partition, startOffset }: PartitionBackup,
  { extent, problem }: DamagedExtent,
  abortedTransactions: readonly Offset[] = [],
): MissingRecords {
  return {
    topic: image.topicsById.get(topicId)?.name ?? topicId,
    partition,
    startOffset: Math.max(startOffset, extent.baseOffset),
    endOffset: extent.endOffset,
    problem,
    abortedTransactions,
  };
}

export function compareMissingRecords(a: MissingRecords, b: MissingRecords): number {
  return a.topic.localeCompare(b.topic) || a.partition - b.partition || a.startOffset - b.startOffset;
}
