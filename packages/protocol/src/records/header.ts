/**
 * Reads and patches batch headers in place, with allocation-free accessors and a fully decoded form.
 *
 * `position` is the batch's start in `bytes`, and the caller must have checked that the batch is complete (see `batches.ts`).
 * The CRC covers the timestamps and attributes, but not the base offset or leader epoch.
 */
import { assert } from '@jackdaw/base';

import { crc32c } from '../crc32c.ts';
import { readInt16, readInt32, readInt64, writeInt16, writeInt32, writeInt64 } from './big-endian.ts';
import * as layout from './layout.ts';
import type { TimestampType } from './layout.ts';

/** A decoded copy of a batch header. It does not reflect later patches to the bytes. */
export interface BatchHeader {
  /** The batch's start position in the source buffer. */
  position: number;
  baseOffset: number;
  /** The size of the whole batch, including its header. */
  sizeInBytes: number;
  /** -1 until a leader has appended the batch. */
  leaderEpoch: number;
  magic: number;
  /** The stored CRC-32C, as an unsigned integer. */
  crc: number;
  attributes: number;
  /** 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd. Validation rejects 5–7. */
  codec: number;
  timestampType: TimestampType;
  isTransactional: boolean;
  isControl: boolean;
  hasDeleteHorizon: boolean;
  lastOffsetDelta: number;
  /** baseOffset + lastOffsetDelta. Compaction may have removed the record at this offset. */
  lastOffset: number;
  /** Holds the delete horizon instead if `hasDeleteHorizon` is set. */
  baseTimestamp: number;
  /** -1 if no record has a timestamp. */
  maxTimestamp: number;
  /** -1 if the producer is neither idempotent nor transactional. */
  producerId: number;
  producerEpoch: number;
  baseSequence: number;
  recordsCount: number;
}

export function readBatchHeader(bytes: Uint8Array, position: number): BatchHeader {
  const attributes = batchAttributes(bytes, position);
  const baseOffset = batchBaseOffset(bytes, position);
  const lastOffsetDelta = batchLastOffsetDelta(bytes, position);
  return {
    position,
    baseOffset,
    sizeInBytes: batchSizeInBytes(bytes, position),
    leaderEpoch: batchLeaderEpoch(bytes, position),
    magic: batchMagic(bytes, position),
    crc: batchCrc(bytes, position),
    attributes,
    codec: attributes & layout.codecMask,
    timestampType: timestampTypeOf(attributes),
    isTransactional: (attributes & layout.transactionalFlag) !== 0,
    isControl: (attributes & layout.controlFlag) !== 0,
    hasDeleteHorizon: (attributes & layout.deleteHorizonFlag) !== 0,
    lastOffsetDelta,
    lastOffset: baseOffset + lastOffsetDelta,
    baseTimestamp: batchBaseTimestamp(bytes, position),
    maxTimestamp: batchMaxTimestamp(bytes, position),
    producerId: batchProducerId(bytes, position),
    producerEpoch: batchProducerEpoch(bytes, position),
    baseSequence: batchBaseSequence(bytes, position),
    recordsCount: batchRecordsCount(bytes, position),
  };
}

export function batchBaseOffset(bytes: Uint8Array, position: number): number {
  return readInt64(bytes, position + layout.baseOffsetPosition);
}

/** Returns the length field, which is the batch size minus its first 12 bytes. */
export function batchLength(bytes: Uint8Array, position: number): number {
  return readInt32(bytes, position + layout.lengthPosition);
}

/** Returns the size of the whole batch, including its header. */
export function batchSizeInBytes(bytes: Uint8Array, position: number): number {
  return layout.lengthOverheadBytes + batchLength(bytes, position);
}

export function batchLeaderEpoch(bytes: Uint8Array, position: number): number {
  return readInt32(bytes, position + layout.leaderEpochPosition);
}

export function batchMagic(bytes: Uint8Array, position: number): number {
  return ((bytes[position + layout.magicPosition] as number) << 24) >> 24;
}

/** Returns the stored CRC as an unsigned integer. */
export function batchCrc(bytes: Uint8Array, position: number): number {
  return readInt32(bytes, position + layout.crcPosition) >>> 0;
}

/** Returns all 16 attribute bits. */
export function batchAttributes(bytes: Uint8Array, position: number): number {
  return readInt16(bytes, position + layout.attributesPosition) & 0xffff;
}

/** Returns the codec bits (0–7). The values 5–7 are invalid. */
export function batchCodec(bytes: Uint8Array, position: number): number {
  return batchAttributes(bytes, position) & layout.codecMask;
}

export function batchTimestampType(bytes: Uint8Array, position: number): TimestampType {
  return timestampTypeOf(batchAttributes(bytes, position));
}

export function isTransactionalBatch(bytes: Uint8Array, position: number): boolean {
  return (batchAttributes(bytes, position) & layout.transactionalFlag) !== 0;
}

export function isControlBatch(bytes: Uint8Array, position: number): boolean {
  return (batchAttributes(bytes, position) & layout.controlFlag) !== 0;
}

/** Whether compaction has stored a delete horizon in the base timestamp field (KIP-534). */
export function hasDeleteHorizon(bytes: Uint8Array, position: number): boolean {
  return (batchAttributes(bytes, position) & layout.deleteHorizonFlag) !== 0;
}

export function batchLastOffsetDelta(bytes: Uint8Array, position: number): number {
  return readInt32(bytes, position + layout.lastOffsetDeltaPosition);
}

export function batchLastOffset(bytes: Uint8Array, position: number): number {
  return batchBaseOffset(bytes, position) + batchLastOffsetDelta(bytes, position);
}

export function batchBaseTimestamp(bytes: Uint8Array, position: number): number {
  return readInt64(bytes, position + layout.baseTimestampPosition);
}

export function batchMaxTimestamp(bytes: Uint8Array, position: number): number {
  return readInt64(bytes, position + layout.maxTimestampPosition);
}

export function batchProducerId(bytes: Uint8Array, position: number): number {
  return readInt64(bytes, position + layout.producerIdPosition);
}

export function batchProducerEpoch(bytes: Uint8Array, position: number): number {
  return readInt16(bytes, position + layout.producerEpochPosition);
}

export function batchBaseSequence(bytes: Uint8Array, position: number): number {
  return readInt32(bytes, position + layout.baseSequencePosition);
}

export function batchRecordsCount(bytes: Uint8Array, position: number): number {
  return readInt32(bytes, position + layout.recordsCountPosition);
}

/** Whether the batch has a full header, lies entirely within `bytes`, and matches its stored CRC. */
export function isValidCrc(bytes: Uint8Array, position: number): boolean {
  const end = position + batchSizeInBytes(bytes, position);
  if (end - position < layout.batchHeaderBytes || end > bytes.length) return false;
  return batchCrc(bytes, position) === computeBatchCrc(bytes, position);
}

/** Computes the batch's CRC, which covers everything from the attributes to the end of the records. */
export function computeBatchCrc(bytes: Uint8Array, position: number): number {
  return crc32c(bytes, position + layout.attributesPosition, position + batchSizeInBytes(bytes, position));
}

/** Sets the base offset; the CRC does not cover it. */
export function patchBaseOffset(bytes: Uint8Array, position: number, baseOffset: number): void {
  assert(Number.isSafeInteger(baseOffset) && baseOffset >= 0, 'base offset out of range', baseOffset);
  writeInt64(bytes, position + layout.baseOffsetPosition, baseOffset);
}

/** Sets the epoch of the leader that appends the batch; the CRC does not cover it. */
export function patchLeaderEpoch(bytes: Uint8Array, position: number, leaderEpoch: number): void {
  writeInt32(bytes, position + layout.leaderEpochPosition, leaderEpoch);
}

/**
 * Sets the timestamp type and max timestamp, and updates the CRC if they changed. A change also clears unknown attribute bits,
 * as in Kafka's DefaultRecordBatch.setMaxTimestamp. Returns whether the batch changed.
 */
export function patchMaxTimestampAndAttributes(
  bytes: Uint8Array,
  position: number,
  patch: { timestampType: TimestampType; maxTimestamp: number },
): boolean {
  const attributes = batchAttributes(bytes, position);
  if (timestampTypeOf(attributes) === patch.timestampType && batchMaxTimestamp(bytes, position) === patch.maxTimestamp) {
    return false;
  }
  const known = attributes & (layout.codecMask | layout.transactionalFlag | layout.controlFlag | layout.deleteHorizonFlag);
  const typeFlag = patch.timestampType === 'LogAppendTime' ? layout.logAppendTimeFlag : 0;
  writeInt16(bytes, position + layout.attributesPosition, known | typeFlag);
  writeInt64(bytes, position + layout.maxTimestampPosition, patch.maxTimestamp);
  patchCrc(bytes, position);
  return true;
}

/** Recomputes and stores the batch's CRC. */
export function patchCrc(bytes: Uint8Array, position: number): void {
  writeInt32(bytes, position + layout.crcPosition, computeBatchCrc(bytes, position));
}

function timestampTypeOf(attributes: number): TimestampType {
  return (attributes & layout.logAppendTimeFlag) === 0 ? 'CreateTime' : 'LogAppendTime';
}
