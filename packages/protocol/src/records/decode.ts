/**
 * Decodes records into objects, for coordinator state loading, compaction, the console and tests.
 *
 * The produce and fetch paths do not use this, and keep batches as bytes. Keys, values and header values are views into the
 * batch, or into a single decompressed buffer.
 */
import { utf8Decode } from '@jackdaw/base';

import { codecNone, isCodecId, type Codecs } from './codecs.ts';
import { RecordCursor } from './cursor.ts';
import type { RecordHeader } from './encode.ts';
import {
  batchBaseOffset,
  batchBaseTimestamp,
  batchCodec,
  batchMaxTimestamp,
  batchRecordsCount,
  batchSizeInBytes,
  batchTimestampType,
} from './header.ts';
import { expectCurrentBatch } from './batches.ts';
import { batchHeaderBytes, bytesUpToMagic } from './layout.ts';
import { corruptRecord, invalidRecord } from './record-errors.ts';
import { readVarint } from './varint.ts';

/** A record with its absolute offset and timestamp. */
export interface DecodedRecord {
  offset: number;
  /** With LogAppendTime, the batch's maxTimestamp. -1 if the record has no timestamp. */
  timestamp: number;
  key: Uint8Array | null;
  value: Uint8Array | null;
  headers: RecordHeader[];
}

export interface DecodeLimits {
  /** The maximum decompressed size of one batch's records. */
  maxDecompressedBytes: number;
}

/**
 * Decodes the records of the first batch in the buffer. Throws `CorruptRecordError`, `CorruptCompressedError` or
 * `DecompressedTooLargeError`. Does not check the CRC.
 */
export function decodeRecords(batch: Uint8Array, codecs: Codecs, limits: DecodeLimits): DecodedRecord[] {
  const cursor = openRecords(batch, codecs, limits);
  const count = batchRecordsCount(batch, 0);
  const baseOffset = batchBaseOffset(batch, 0);
  const baseTimestamp = batchBaseTimestamp(batch, 0);
  const appendTime = batchTimestampType(batch, 0) === 'LogAppendTime' ? batchMaxTimestamp(batch, 0) : undefined;
  const records: DecodedRecord[] = [];
  for (let index = 0; index < count; index++) {
    cursor.advance();
    records.push({
      offset: baseOffset + cursor.offsetDelta,
      timestamp: appendTime ?? baseTimestamp + cursor.timestampDelta,
      key: cursor.key(),
      value: cursor.value(),
      headers: readHeaders(cursor),
    });
  }
  expectEndOfRecords(cursor, count);
  return records;
}

/** Returns a cursor before the first record of the first batch in the buffer. */
export function openRecords(batch: Uint8Array, codecs: Codecs, limits: DecodeLimits): RecordCursor {
  const bytes = uncompressedRecords(batch, codecs, limits);
  const count = batchRecordsCount(batch, 0);
  // A record takes at least 7 bytes, so reject an impossible count before allocating anything.
  if (count < 0 || count > bytes.length) invalidRecord(`a batch declares ${count} records, but has only ${bytes.length} bytes`);
  return new RecordCursor(bytes);
}

/** Throws `CorruptRecordError` if bytes remain after the `count` records that the batch declares. */
export function expectEndOfRecords(cursor: RecordCursor, count: number): void {
  if (!cursor.isAtEnd()) invalidRecord(`a batch has trailing bytes after its ${count} records`);
}

/**
 * Decodes only the records at `offsets` from a validated batch. Each is copied, so that a few records do not keep a large batch
 * in memory.
 */
export function decodeRecordsAt(
  batch: Uint8Array,
  offsets: ReadonlySet<number>,
  options: DecodeLimits & { readonly codecs: Codecs },
): DecodedRecord[] {
  const walk = new RecordCursor(uncompressedRecords(batch, options.codecs, options));
  const baseOffset = batchBaseOffset(batch, 0);
  const appendTime = batchTimestampType(batch, 0) === 'LogAppendTime' ? batchMaxTimestamp(batch, 0) : undefined;
  const records: DecodedRecord[] = [];
  while (!walk.isAtEnd()) {
    walk.advance();
    const offset = baseOffset + walk.offsetDelta;
    if (!offsets.has(offset)) continue;
    const copy = new RecordCursor(new Uint8Array(walk.bytes.subarray(walk.recordStart, walk.recordEnd)));
    copy.advance();
    const timestamp = appendTime ?? batchBaseTimestamp(batch, 0) + copy.timestampDelta;
    records.push({ offset, timestamp, key: copy.key(), value: copy.value(), headers: readHeaders(copy) });
  }
  return records;
}

/** Returns the batch's record bytes: a view if they are uncompressed, and a decompressed copy otherwise. */
export function uncompressedRecords(batch: Uint8Array, codecs: Codecs, limits: DecodeLimits): Uint8Array {
  if (batch.length < bytesUpToMagic) corruptRecord(`${batch.length} bytes are too few for a batch`);
  expectCurrentBatch(batch, 0);
  const size = batchSizeInBytes(batch, 0);
  if (size > batch.length) corruptRecord(`a batch of ${size} bytes is truncated after ${batch.length}`);
  const records = batch.subarray(batchHeaderBytes, size);
  const codec = batchCodec(batch, 0);
  if (codec === codecNone) return records;
  if (!isCodecId(codec)) corruptRecord(`unknown compression codec ${codec}`);
  if (batchRecordsCount(batch, 0) === 0 && records.length === 0) return records;
  return codecs.decompress(codec, records, limits.maxDecompressedBytes);
}

/** Decodes the headers of the cursor's current record. */
export function readHeaders(cursor: RecordCursor): RecordHeader[] {
  const headers: RecordHeader[] = [];
  if (cursor.headersCount === 0) return headers;
  const reader = { bytes: cursor.bytes, position: cursor.headersPosition, end: cursor.recordEnd };
  for (let index = 0; index < cursor.headersCount; index++) {
    const keyEnd = readVarint(reader) + reader.position;
    const key = utf8Decode(reader.bytes.subarray(reader.position, keyEnd));
    reader.position = keyEnd;
    const length = readVarint(reader);
    const value = length < 0 ? null : reader.bytes.subarray(reader.position, reader.position + length);
    reader.position += Math.max(length, 0);
    headers.push({ key, value });
  }
  return headers;
}
