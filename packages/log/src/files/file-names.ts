/**
 * The names of the files and directories in a log directory, which match Kafka's (LogFileUtils, LocalLog).
 *
 * A segment's files are named after its base offset, padded to 20 digits. A partition's directory is `<topic>-<partition>`,
 * with the suffix `.<unique>-delete` while it awaits deletion, or `.<unique>-stray` if the metadata does not list it.
 */

import type { Offset } from '@jackdaw/base';

export const logSuffix = '.log';
export const offsetIndexSuffix = '.index';
export const timeIndexSuffix = '.timeindex';
export const transactionIndexSuffix = '.txnindex';
/** Jackdaw-specific: holds the CRC of the transaction index. */
export const transactionChecksumSuffix = '.txnindex.crc';
/** Jackdaw-specific: an empty marker file that indicates that the segment has a transaction index. */
export const hasAbortsSuffix = '.hasaborts';
/** Jackdaw-specific: holds the size of a closed segment, and the base offset of the next one. */
export const sizeSuffix = '.size';
/** Jackdaw-specific: holds the bytes of corrupt batches, for an operator to inspect. */
export const damagedSuffix = '.damaged';
/** Jackdaw-specific: holds data truncated from a corrupt log, until the broker knows whether another replica has it. */
export const salvageSuffix = '.salvage';
/** Jackdaw-specific: an empty marker file whose name holds the offsets that a salvage skipped. */
export const gapSuffix = '.gap';
export const snapshotSuffix = '.snapshot';
/** Marks a file that will be removed after `file.delete.delay.ms`. */
export const deletedSuffix = '.deleted';
/** Marks the output of a compaction that has not finished. */
export const cleanedSuffix = '.cleaned';
/** Marks the finished output of a compaction that is about to replace the original segments. */
export const swapSuffix = '.swap';

export const partitionMetadataFile = 'partition.metadata';
/** Jackdaw-specific: an empty file whose name holds a backup copy of the topic id. */
export const topicIdCopyPrefix = '.jackdaw-topic-id.';
/** Jackdaw-specific: an empty file whose name holds the base offset of the first segment. */
export const firstSegmentPrefix = '.jackdaw-first-segment.';
/** Jackdaw-specific: an empty file that marks a log which was started in place of a missing one. */
export const recreatedFile = '.jackdaw-recreated';
export const journalSalvageFile = `journal${salvageSuffix}`;
export const salvageLossesFile = `lost${salvageSuffix}`;
/** Jackdaw-specific: holds intact batches that a repair could not put into the log. Only an operator removes it. */
export const discardedBatchesFile = 'discarded-batches';
/** Jackdaw-specific: holds a log's part of the journal if recovery failed to restore it. The partition is offline meanwhile. */
export const unrestoredBatchesFile = 'unrestored-batches';
/** Jackdaw-specific: holds when the batches with old timestamps arrived. */
export const arrivalTimesFile = '.jackdaw-arrival-times';
export const leaderEpochFile = 'leader-epoch-checkpoint';
export const recoveryPointFile = 'recovery-point-offset-checkpoint';
export const logStartOffsetFile = 'log-start-offset-checkpoint';
export const highWatermarkFile = 'replication-offset-checkpoint';
export const compactedOffsetFile = 'cleaner-offset-checkpoint';
/** Jackdaw-specific: exists only if some topic has a delivery delay. */
export const dueOffsetFile = '.jackdaw-due-offsets';
export const cleanShutdownFile = '.kafka_cleanshutdown';
export const metaPropertiesFile = 'meta.properties';
export const lockFile = '.lock';
/** The journal holds durable records that may not be synced in their segments yet. A clean shutdown removes it. */
export const journalFiles = ['.jackdaw-journal-0', '.jackdaw-journal-1'] as const;
/** The file on which the lock holder takes an OS-level lock, on platforms that support one. */
export const heldLockFile = '.lock-held';
/** Marks a directory that failed while in use, so that data in the page cache may not be on disk. */
export const failureMarkerFile = '.jackdaw-failed';

/** All suffixes of a segment's files. `.log` comes last, so that it is renamed or removed last. */
export const segmentSuffixes = [
  sizeSuffix,
  hasAbortsSuffix,
  offsetIndexSuffix,
  timeIndexSuffix,
  transactionChecksumSuffix,
  transactionIndexSuffix,
  damagedSuffix,
  logSuffix,
];

const maxNameLength = 255;
const maxPartition = 0x7fff_ffff;
const deleteDirectorySuffix = '-delete';
const strayDirectorySuffix = '-stray';
const futureDirectorySuffix = '-future';

export function segmentFileName(baseOffset: Offset, suffix: string): string {
  return String(baseOffset).padStart(20, '0') + suffix;
}

/** Parses the base offset from a file name with the given suffix. Returns null if the name does not match. */
export function offsetOfFileName(name: string, suffix: string): Offset | null {
  if (!name.endsWith(suffix)) return null;
  const digits = name.slice(0, name.length - suffix.length);
  if (!/^\d{20}$/.test(digits)) return null;
  const offset = Number(digits);
  return Number.isSafeInteger(offset) ? offset : null;
}

export type PartitionDirectoryKind = 'live' | 'deleted' | 'stray' | 'future';

export interface PartitionDirectoryName {
  topicName: string;
  partition: number;
  kind: PartitionDirectoryKind;
}

/** Parses a partition directory's name. Returns null for any other name. */
export function parsePartitionDirectory(name: string): PartitionDirectoryName | null {
  const kind = directoryKind(name);
  if (kind !== 'live' && !/^\S[^\s-]*-\S[^\s.]*\.\S+$/.test(name)) return null;
  const base = kind === 'live' ? name : name.slice(0, name.lastIndexOf('.'));
  // Accept only legal topic names. A name such as `copy of orders-0` would break the checkpoint format.
  const match = /^([\w.-]{1,249})-(0|[1-9]\d{0,9})$/.exec(base);
  const partition = Number(match?.[2]);
  if (match === null || partition > maxPartition) return null;
  return { topicName: match[1] ?? '', partition, kind };
}

function directoryKind(name: string): PartitionDirectoryKind {
  if (name.endsWith(deleteDirectorySuffix)) return 'deleted';
  if (name.endsWith(strayDirectorySuffix)) return 'stray';
  return name.endsWith(futureDirectorySuffix) ? 'future' : 'live';
}

export function partitionDirectoryName(topicName: string, partition: number): string {
  return `${topicName}-${partition}`;
}

/** Returns the name of a directory that awaits deletion. The topic name is shortened if needed to fit the length limit. */
export function deletedDirectoryName(topicName: string, partition: number, uniqueId: string): string {
  return suffixedDirectoryName(topicName, `-${partition}.${uniqueId}${deleteDirectorySuffix}`);
}

/** Returns the name for a stray directory, whose partition is not in the metadata. */
export function strayDirectoryName(topicName: string, partition: number, uniqueId: string): string {
  return suffixedDirectoryName(topicName, `-${partition}.${uniqueId}${strayDirectorySuffix}`);
}

/** Returns the name of a log's copy in the destination log directory during a move. */
export function futureDirectoryName(topicName: string, partition: number, uniqueId: string): string {
  return `${partitionDirectoryName(topicName, partition)}.${uniqueId}${futureDirectorySuffix}`;
}

/** Whether the name of the partition's `-future` directory fits the length limit, given Kafka's 32-character unique id. */
export function hasRoomForFuture(topicName: string, partition: number): boolean {
  return futureDirectoryName(topicName, partition, '0'.repeat(32)).length <= maxNameLength;
}

function suffixedDirectoryName(topicName: string, suffix: string): string {
  return topicName.slice(0, maxNameLength - suffix.length) + suffix;
}

/** The file in a log directory that holds the pages of transaction indexes that do not fit in memory. */
export const indexPagesFile = 'transaction-index-pages.tmp';
