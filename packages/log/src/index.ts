/**
 * The partition log on disk, in Kafka's directory and file formats.
 */
export { ArrivalTimes, maxArrivalMarks, type ArrivalMark } from './arrivals/arrival-times.ts';
export { decodeArrivalMarks, encodeArrivalMarks } from './arrivals/arrival-times-file.ts';
export type { CompactionResult, CompactionSlicer } from './compaction/compaction.ts';
export type { CompactionRun } from './manager/compaction-run.ts';
export { trimFirstSegment } from './manager/segment-trim.ts';
export { mayLackExpiredRecords } from './compaction/removal-marks.ts';
export type { CopyPosition } from './segment/follower-copies.ts';
export { discardFormerLog, hasFormerLog, keepFormerLog, restoreFormerLog } from './partition/former-log.ts';
export { bytesPerKey } from './compaction/offset-map.ts';
export { readOffsetCheckpoint, type OffsetCheckpoint } from './files/checkpoint-file.ts';
export { replaceFile, replaceFileNow } from './files/checkpoint-file.ts';
export type { DamagedFile, DamageOutcome } from './files/damaged-file.ts';
export { findFlippedBit, flipBit, hasUnwrittenSector, sectorBytes, singleBitVariants } from './disk/bit-errors.ts';
export type { RepairResult } from './partition/segment-repair.ts';
export {
  isLockedByRunningProcess,
  lockDirectory,
  systemProcesses,
  type DirectoryLock,
  type ProcessIdentity,
  type Processes,
} from './directories/directory-lock.ts';
export { VolumeGuard } from './directories/volume-guard.ts';
export type { KeptBatches } from './files/kept-batches.ts';
export { diskSpaceOf } from './disk/disk-space.ts';
export {
  isTransientError,
  makeDirectoryDurable,
  readSmallFile,
  StorageError,
  writeFully,
  type DiskSpace,
  type FileHandle,
  type FileStat,
  type Fs,
  type OpenMode,
  type StorageErrorKind,
} from './disk/fs.ts';
export { UnexpectedOffsetError } from './partition/follower-append.ts';
export { defaultLogConfig, type LogConfig } from './log-config.ts';
export type { LogDirectory } from './directories/log-directory.ts';
export { defaultMaxParallelSyncs, LogFlusher, type Flushable, type LogFlusherOptions } from './flush/log-flusher.ts';
export type { MoveOutcome, MoveThrottle } from './moves/log-move.ts';
export { hasRoomForFuture, parsePartitionDirectory } from './files/file-names.ts';
export type { MovingLog } from './moves/log-moves.ts';
export type {
  FailedDirectory,
  LogExtent,
  LogManagerOptions,
  PartitionKey,
  UnreadablePartition,
} from './manager/log-manager-options.ts';
export { LogManager } from './manager/log-manager.ts';
export type { AbortedTransaction } from './segment/transaction-index-file.ts';
export { everyProducerId } from './producers/producer-entry.ts';
export { bytesPerExtension, bytesPerProducer, bytesPerTransaction, ProducerMemory } from './producers/producer-memory.ts';
export type { ActiveProducer } from './producers/producer-state.ts';
export type { AppendOrigin } from './producers/producer-append.ts';
export type { AppendResult, LeaderAppendOptions } from './partition/leader-append.ts';
export type { EpochEndOffset } from './epochs/leader-epoch-cache.ts';
export type { ReadOptions, ReadResult } from './reading/log-read.ts';
export type { RecoveryReport } from './recovery/recovery-report.ts';
export type { SegmentSummary, SegmentTime } from './segment/segment-list.ts';
export { CorruptBatchError, firstMatchIn, recordIn, type TimestampOffset } from './reading/log-lookup.ts';
export { MemoryFs, type CrashMode, type DiskOperation, type MemoryFsOptions } from './disk/memory-fs.ts';
export { expectSameOwner, readMetaProperties, type MetaProperties } from './files/meta-properties.ts';
export { NodeFs } from './disk/node-fs.ts';
export { defaultOpenSegmentsLimits, OpenSegments, type OpenSegmentsLimits } from './segment/open-segments.ts';
export { PartitionLog } from './partition/partition-log.ts';
export { isSmallPart, ReadBuffers } from './reading/read-buffers.ts';
export type { PartitionLogOptions } from './partition/partition-log-options.ts';
export { appendReplicated } from './partition/replicated-append.ts';
export { removeFile } from './system-files.ts';
export { TailCacheBudget, type TailCacheOptions } from './reading/tail-cache.ts';
export { TopicIdMismatchError } from './manager/topic-id-mismatch.ts';
export type { Verification, VerificationAttempt } from './producers/verification.ts';
export type { Gap } from './files/gap-markers.ts';
export { setAsideFromEpoch } from './partition/corrupt-epochs.ts';
export { maxOrdinaryBatchBytes } from './reading/batch-buffer.ts';
export type { RetentionOutlook } from './partition/retention-outlook.ts';
export type { FirstRecord } from './reading/first-record.ts';
export { abortedListFor, type AbortedOffsets } from './reading/aborted-list.ts';
export type { BatchExtent, ExtentQuery } from './reading/log-extent.ts';
