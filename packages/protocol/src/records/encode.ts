/**
 * Encodes records into a batch (magic 2), for coordinators, the metadata publisher, compaction and tests.
 *
 * The broker's produce path does not use this, and keeps the producer's bytes.
 */
import { assert, expectDefined, utf8Encode } from '@jackdaw/base';

import { crc32c } from '../crc32c.ts';
import { writeInt16, writeInt32, writeInt64 } from './big-endian.ts';
import { codecNone, type CodecId, type Codecs } from './codecs.ts';
import * as layout from './layout.ts';
import type { TimestampType } from './layout.ts';
import { sizeOfVarint, sizeOfVarlong, writeVarint, writeVarlong } from './varint.ts';

export interface RecordHeader {
  key: string;
  value: Uint8Array | null;
}

/** A record as given to {@link encodeBatch}. */
export interface RecordToWrite {
  key: Uint8Array | null;
  value: Uint8Array | null;
  /** Milliseconds since the Unix epoch. Defaults to -1, meaning no timestamp. */
  timestamp?: number;
  headers?: readonly RecordHeader[];
  /** Offsets must ascend. Defaults to the previous record's offset + 1, or the batch's base offset for the first record. */
  offset?: number;
}

export interface BatchToWrite {
  records: readonly RecordToWrite[];
  /** Defaults to no compression. */
  codec?: CodecId;
  /** Defaults to the codec's default level. */
  compressionLevel?: number;
  /** Defaults to 0, as in a produce request. */
  baseOffset?: number;
  /** The batch's last offset. Defaults to that of the last record; compaction preserves the original value. */
  lastOffset?: number;
  /** Defaults to the first record's timestamp. */
  baseTimestamp?: number;
  /** Defaults to the largest record timestamp. */
  maxTimestamp?: number;
  /**
   * The time after which this batch's tombstones and markers may be removed (KIP-534). It is stored in the base timestamp
   * field.
   */
  deleteHorizonMs?: number;
  leaderEpoch?: number;
  producerId?: number;
  producerEpoch?: number;
  baseSequence?: number;
  isTransactional?: boolean;
  isControl?: boolean;
  timestampType?: TimestampType;
}

/** The fields of a batch's header that its records determine. */
export interface RecordSummary {
  count: number;
  baseOffset: number;
  baseTimestamp: number;
  maxTimestamp: number;
  lastOffset: number;
}

/** The sizes and header values that are computed before the records are written. */
interface Plan extends RecordSummary {
  /** Each record's size, excluding its length field. */
  bodySizes: number[];
  /** Each record's header keys, in UTF-8. */
  headerKeys: (readonly Uint8Array[])[];
  /** The total encoded size of the records. */
  sizeInBytes: number;
}

const noHeaderKeys: readonly Uint8Array[] = [];

/** Encodes one batch. `codecs` is required if the batch is compressed. */
export function encodeBatch(batch: BatchToWrite, codecs?: Codecs): Uint8Array {
  const plan = planBatch(batch);
  const bytes = new Uint8Array(layout.batchHeaderBytes + plan.sizeInBytes);
  writeRecords(bytes, batch.records, plan);
  return finishBatch(bytes, batch, plan, codecs);
}

function planBatch(batch: BatchToWrite): Plan {
  const baseOffset = batch.baseOffset ?? 0;
  const baseTimestamp = batch.deleteHorizonMs ?? batch.baseTimestamp ?? batch.records[0]?.timestamp ?? layout.noTimestamp;
  const plan: Plan = {
    count: batch.records.length,
    bodySizes: [],
    headerKeys: [],
    sizeInBytes: 0,
    baseOffset,
    baseTimestamp,
    maxTimestamp: layout.noTimestamp,
    lastOffset: baseOffset - 1,
  };
  for (const record of batch.records) planRecord(record, plan);
  plan.maxTimestamp = batch.maxTimestamp ?? plan.maxTimestamp;
  plan.lastOffset = batch.lastOffset ?? Math.max(plan.lastOffset, baseOffset);
  return plan;
}

function planRecord(record: RecordToWrite, plan: Plan): void {
  const offset = record.offset ?? plan.lastOffset + 1;
  const timestamp = record.timestamp ?? layout.noTimestamp;
  assert(offset > plan.lastOffset, `record offsets must ascend: ${offset} after ${plan.lastOffset}`);
  plan.lastOffset = offset;
  plan.maxTimestamp = Math.max(plan.maxTimestamp, timestamp);
  const headerKeys = encodeHeaderKeys(record);
  const size = sizeOfPrefix(timestamp - plan.baseTimestamp, offset - plan.baseOffset) + sizeOfContents(record, headerKeys);
  plan.headerKeys.push(headerKeys);
  plan.bodySizes.push(size);
  plan.sizeInBytes += sizeOfVarint(size) + size;
}

function writeRecords(bytes: Uint8Array, records: readonly RecordToWrite[], plan: Plan): void {
  let position: number = layout.batchHeaderBytes;
  let offset = plan.baseOffset;
  for (const [index, record] of records.entries()) {
    offset = record.offset ?? offset;
    position = writeVarint(bytes, position, plan.bodySizes[index] as number);
    bytes[position++] = 0;
    position = writeVarlong(bytes, position, (record.timestamp ?? layout.noTimestamp) - plan.baseTimestamp);
    position = writeVarint(bytes, position, offset - plan.baseOffset);
    position = writeContents(bytes, position, record, plan.headerKeys[index] as readonly Uint8Array[]);
    offset++;
  }
  assert(position === bytes.length, 'records take the size that was planned');
}

export function encodeHeaderKeys({ headers }: RecordToWrite): readonly Uint8Array[] {
  return headers === undefined || headers.length === 0 ? noHeaderKeys : headers.map(({ key }) => utf8Encode(key));
}

/** Returns the size of a record's attributes and deltas, which follow its length field. */
export function sizeOfPrefix(timestampDelta: number, offsetDelta: number): number {
  return 1 + sizeOfVarlong(timestampDelta) + sizeOfVarint(offsetDelta);
}

/** Returns the size of a record's key, value and headers. */
export function sizeOfContents({ key, value, headers }: RecordToWrite, headerKeys: readonly Uint8Array[]): number {
  let size = sizeOfNullable(key) + sizeOfNullable(value) + sizeOfVarint(headerKeys.length);
  for (let i = 0; i < headerKeys.length; i++)
    size += sizeOfNullable(headerKeys[i] as Uint8Array) + sizeOfNullable(headers?.[i]?.value ?? null);
  return size;
}

/** Writes a record's key, value and headers, and returns the position after them. */
export function writeContents(
  bytes: Uint8Array,
  start: number,
  record: RecordToWrite,
  headerKeys: readonly Uint8Array[],
): number {
  let position = writeNullable(bytes, start, record.key);
  position = writeNullable(bytes, position, record.value);
  position = writeVarint(bytes, position, headerKeys.length);
  for (let i = 0; i < headerKeys.length; i++) {
    position = writeNullable(bytes, position, headerKeys[i] as Uint8Array);
    position = writeNullable(bytes, position, record.headers?.[i]?.value ?? null);
  }
  return position;
}

/**
 * Compresses a batch, and writes its header and CRC. `uncompressed` has room for the header, followed by the records. It is
 * returned itself if the batch has no codec.
 */
export function finishBatch(
  uncompressed: Uint8Array,
  batch: Omit<BatchToWrite, 'records'>,
  summary: RecordSummary,
  codecs: Codecs | undefined,
): Uint8Array {
  const { codec = codecNone } = batch;
  let bytes = uncompressed;
  if (codec !== codecNone) {
    const records = uncompressed.subarray(layout.batchHeaderBytes);
    const packed = expectDefined(codecs, 'a compressed batch needs codecs').compress(codec, records, batch.compressionLevel);
    bytes = new Uint8Array(layout.batchHeaderBytes + packed.length);
    bytes.set(packed, layout.batchHeaderBytes);
  }
  const { baseOffset, lastOffset } = summary;
  assert(Number.isSafeInteger(baseOffset) && lastOffset - baseOffset <= 0x7fff_ffff, `offsets ${baseOffset} to ${lastOffset}`);
  writeInt64(bytes, layout.baseOffsetPosition, baseOffset);
  writeInt32(bytes, layout.lengthPosition, bytes.length - layout.lengthOverheadBytes);
  writeInt32(bytes, layout.leaderEpochPosition, batch.leaderEpoch ?? layout.noLeaderEpoch);
  bytes[layout.magicPosition] = layout.currentMagic;
  writeInt16(bytes, layout.attributesPosition, attributesOf(batch));
  writeInt32(bytes, layout.lastOffsetDeltaPosition, lastOffset - baseOffset);
  writeInt64(bytes, layout.baseTimestampPosition, summary.baseTimestamp);
  writeInt64(bytes, layout.maxTimestampPosition, summary.maxTimestamp);
  writeInt64(bytes, layout.producerIdPosition, batch.producerId ?? layout.noProducerId);
  writeInt16(bytes, layout.producerEpochPosition, batch.producerEpoch ?? layout.noProducerEpoch);
  writeInt32(bytes, layout.baseSequencePosition, batch.baseSequence ?? layout.noSequence);
  writeInt32(bytes, layout.recordsCountPosition, summary.count);
  writeInt32(bytes, layout.crcPosition, crc32c(bytes, layout.attributesPosition));
  return bytes;
}

function attributesOf(batch: Omit<BatchToWrite, 'records'>): number {
  let attributes: number = batch.codec ?? codecNone;
  if (batch.timestampType === 'LogAppendTime') attributes |= layout.logAppendTimeFlag;
  if (batch.isTransactional === true) attributes |= layout.transactionalFlag;
  if (batch.isControl === true) attributes |= layout.controlFlag;
  if (batch.deleteHorizonMs !== undefined) attributes |= layout.deleteHorizonFlag;
  return attributes;
}

function sizeOfNullable(bytes: Uint8Array | null): number {
  return bytes === null ? 1 : sizeOfVarint(bytes.length) + bytes.length;
}

function writeNullable(bytes: Uint8Array, position: number, value: Uint8Array | null): number {
  if (value === null) return writeVarint(bytes, position, -1);
  const start = writeVarint(bytes, position, value.length);
  bytes.set(value, start);
  return start + value.length;
}
