/**
 * The public API of the record batch modules, re-exported by `src/index.ts`.
 */
export { crc32c, installNativeCrc32c, nativeCrc32cThresholdBytes, type NativeCrc32c } from '../crc32c.ts';
export { BatchBuilder, patchProducer, type BatchProducer } from './batch-builder.ts';
export { batchPrefixOf, isBatchPrefix, maxDirectBatchBytes } from './batch-prefix.ts';
export { eachBatch, endOfBatch, expectCurrentBatch } from './batches.ts';
export {
  BatchCheck,
  checkRecords,
  maxRecordErrors,
  maxRecordsAndHeaders,
  type CheckedRecords,
  type RecordError,
  type RecordRules,
} from './check-records.ts';
export {
  codecGzip,
  codecIdOf,
  codecLz4,
  codecNames,
  codecNone,
  codecSnappy,
  codecZstd,
  CorruptCompressedError,
  DecompressedTooLargeError,
  isCodecId,
  type CodecId,
  type CodecName,
  type Codecs,
  type DecompressionCost,
} from './codecs.ts';
export {
  controlAbort,
  controlCommit,
  controlRecordType,
  encodeEndTxnMarker,
  readEndTxnMarker,
  type EndTxnMarker,
} from './control.ts';
export { encodeMirrorEnd, readMirrorEndTag } from './mirror-end.ts';
export { RecordCursor } from './cursor.ts';
export {
  decodeRecords,
  decodeRecordsAt,
  expectEndOfRecords,
  openRecords,
  readHeaders,
  uncompressedRecords,
  type DecodedRecord,
  type DecodeLimits,
} from './decode.ts';
export {
  dedupIdHeader,
  dedupUntilFinishedKey,
  dedupWindowKey,
  duplicateIdMessage,
  idMarkers,
  retryIdPrefix,
  overlapIdPrefix,
  skipOverlapHeader,
} from './deduplication.ts';
export { broadcastHeader } from './cancellations.ts';
export { keyedId, keyedIdBytes, KeyedIds, plainId } from './keyed-ids.ts';
export { encodeBatch, type BatchToWrite, type RecordHeader, type RecordToWrite } from './encode.ts';
export { selectRecords } from './select-records.ts';
export { filterRecords, type RecordFilter } from './filter-records.ts';
export {
  batchAttributes,
  batchBaseOffset,
  batchBaseSequence,
  batchBaseTimestamp,
  batchCodec,
  batchCrc,
  batchLastOffset,
  batchLastOffsetDelta,
  batchLeaderEpoch,
  batchLength,
  batchMagic,
  batchMaxTimestamp,
  batchProducerEpoch,
  batchProducerId,
  batchRecordsCount,
  batchSizeInBytes,
  batchTimestampType,
  computeBatchCrc,
  hasDeleteHorizon,
  isControlBatch,
  isTransactionalBatch,
  isValidCrc,
  patchBaseOffset,
  patchCrc,
  patchLeaderEpoch,
  patchMaxTimestampAndAttributes,
  readBatchHeader,
  type BatchHeader,
} from './header.ts';
export {
  batchHeaderBytes,
  bytesUpToMagic,
  incrementSequence,
  leaderEpochPosition,
  lengthOverheadBytes,
  noLeaderEpoch,
  noProducerEpoch,
  noProducerId,
  noSequence,
  noTimestamp,
  type TimestampType,
} from './layout.ts';
export { replaceRecords } from './recompress.ts';
export { CorruptRecordError, type CorruptReason } from './record-errors.ts';
export {
  rejectionOf,
  validateBatches,
  type RejectedBatches,
  type ValidateOptions,
  type ValidBatches,
} from './validate-batches.ts';
export { readVarint, readVarlong, sizeOfVarint, sizeOfVarlong, writeVarint, writeVarlong, type ByteCursor } from './varint.ts';
