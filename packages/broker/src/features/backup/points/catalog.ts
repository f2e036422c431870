/**
 * The catalog of a restore point, which lists where each partition's records are in the object store.
 *
 * A *bundle* is an immutable object with record batches of one or more partitions, and nothing else. An *extent* is one
 * partition's range of batches in a bundle.
 */
import type { LeaderEpoch, Offset } from '@jackdaw/base';
import type { ArrivalMark } from '@jackdaw/log';

export interface BundleId {
  /** The number of the first restore point that can refer to the bundle. */
  readonly sequence: number;
  /** Random, and below `bundleIdBound`. */
  readonly id: number;
}

/** The extents of a catalog share one object for each bundle. */
export interface Bundle extends BundleId {
  readonly sizeBytes: number;
}

export interface Extent {
  /** The first batch may begin before this offset. */
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  /** The leader epoch and the CRC of the last batch. */
  readonly lastEpoch: LeaderEpoch;
  readonly lastBatchCrc: number;
  readonly bundle: Bundle;
  readonly position: number;
  readonly sizeBytes: number;
  /** The CRC-32C of all of the extent's bytes. The batches' own CRCs do not cover their offsets and leader epochs. */
  readonly crc: number;
  /** How many times the extent's records have been merged with those of other extents. */
  readonly level: number;
}

export interface PartitionBackup {
  readonly topicId: string;
  readonly partition: number;
  /** The epoch of the leader whose log the extents are known to match. */
  readonly leaderEpoch: LeaderEpoch;
  readonly startOffset: Offset;
  /** True if the topic had compaction enabled at any time while these extents were in the catalog. */
  readonly mayBeCompacted: boolean;
  /** In order and without gaps. The first contains the start offset. */
  readonly extents: readonly Extent[];
  /** When the records with old timestamps arrived, so that a restore keeps them as long as the source would have (B24). */
  readonly arrivalMarks: readonly ArrivalMark[];
}

export const bundleIdBound = 2 ** 48;

export function endOffsetOf({ startOffset, extents }: PartitionBackup): Offset {
  return extents.at(-1)?.endOffset ?? startOffset;
}

export function sizeOfExtents(extents: readonly Extent[]): number {
  return extents.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

export function partitionKeyOf({ topicId, partition }: Pick<PartitionBackup, 'topicId' | 'partition'>): string {
  return `${topicId}:${partition}`;
}
