/**
 * Rewrites a batch without some of its records, for compaction (Kafka's MemoryRecords.filterTo).
 *
 * The header keeps its offsets, sequence numbers and timestamps, so that offsets keep their meaning and producer retries are
 * still detected as duplicates. Records are copied unchanged, with one exception: the first time that tombstones are retained,
 * the batch gets a delete horizon (KIP-534). The horizon replaces the base timestamp, so the timestamp deltas are rewritten.
 */
import { writeInt16, writeInt32, writeInt64 } from './big-endian.ts';
import { codecNone, type CodecId, type Codecs } from './codecs.ts';
import { RecordCursor } from './cursor.ts';
import { uncompressedRecords, type DecodeLimits } from './decode.ts';
import {
  batchAttributes,
  batchBaseTimestamp,
  batchCodec,
  batchMaxTimestamp,
  batchRecordsCount,
  batchTimestampType,
  hasDeleteHorizon,
  patchCrc,
} from './header.ts';
import { attributesPosition, baseTimestampPosition, deleteHorizonFlag, recordsCountPosition } from './layout.ts';
import { replaceRecords } from './recompress.ts';
import { invalidRecord } from './record-errors.ts';
import { readVarint, readVarlong, sizeOfVarint, sizeOfVarlong, writeVarint, writeVarlong } from './varint.ts';

/** The largest delete horizon for which timestamp deltas remain exact in a double. It is about 142,000 years away. */
const latestHorizonMs = 2 ** 52;

export interface RecordFilter {
  /** Whether to keep the cursor's current record. */
  readonly retains: (record: RecordCursor) => boolean;
  /** The delete horizon, in epoch milliseconds, for a batch that has tombstones but no horizon yet. */
  readonly deleteHorizonMs: number;
  /** Sets the horizon even without tombstones, for example on the marker of a transaction that has no records left. */
  readonly isExpirable?: boolean;
  readonly codecs: Codecs;
  readonly limits: DecodeLimits;
}

/** A record's byte range, including its length field. */
interface Range {
  readonly start: number;
  readonly end: number;
}

/**
 * Returns the filtered batch: the same object if nothing changes, or null if no record is retained. Throws the errors of
 * `uncompressedRecords` and `RecordCursor`. Does not check the CRC.
 */
export function filterRecords(batch: Uint8Array, filter: RecordFilter): Uint8Array | null {
  const records = uncompressedRecords(batch, filter.codecs, filter.limits);
  const count = batchRecordsCount(batch, 0);
  if (count < 0) invalidRecord(`a batch has an invalid record count ${count}`);
  const cursor = new RecordCursor(records);
  const retained: Range[] = [];
  let hasTombstone = filter.isExpirable === true;
  for (let index = 0; index < count; index++) {
    cursor.advance();
    if (!filter.retains(cursor)) continue;
    retained.push({ start: cursor.recordStart, end: cursor.recordEnd });
    hasTombstone ||= cursor.valueLength < 0;
  }
  if (retained.length === 0) return null;
  const needsHorizon = hasTombstone && !hasDeleteHorizon(batch, 0) && canShift(batch);
  if (retained.length === count && !needsHorizon) return batch;
  const parts = retained.map(({ start, end }) => records.subarray(start, end));
  if (!needsHorizon) return withRecords(batch, parts, filter.codecs);
  // With LogAppendTime, timestamp deltas are ignored and need no adjustment.
  const isTimeOfLog = batchTimestampType(batch, 0) === 'LogAppendTime';
  const horizonMs = Math.min(filter.deleteHorizonMs, latestHorizonMs);
  const shiftMs = isTimeOfLog ? 0 : batchBaseTimestamp(batch, 0) - horizonMs;
  const result = withRecords(
    batch,
    parts.map((record) => shifted(record, shiftMs)),
    filter.codecs,
  );
  writeInt16(result, attributesPosition, batchAttributes(result, 0) | deleteHorizonFlag);
  writeInt64(result, baseTimestampPosition, horizonMs);
  patchCrc(result, 0);
  return result;
}

/**
 * Whether the records can be rebased on another timestamp without losing precision. If not, their tombstones are kept forever.
 */
function canShift(batch: Uint8Array): boolean {
  return Math.abs(batchBaseTimestamp(batch, 0)) <= latestHorizonMs && batchMaxTimestamp(batch, 0) <= latestHorizonMs;
}

function withRecords(batch: Uint8Array, parts: readonly Uint8Array[], codecs: Codecs): Uint8Array {
  // The codec is valid, because the batch has already been decompressed.
  const codec = batchCodec(batch, 0) as CodecId;
  const records = joined(parts);
  const result = replaceRecords(batch, { records: codec === codecNone ? records : codecs.compress(codec, records), codec });
  writeInt32(result, recordsCountPosition, parts.length);
  patchCrc(result, 0);
  return result;
}

/** Returns a copy of the record with `shiftMs` added to its timestamp delta. */
function shifted(record: Uint8Array, shiftMs: number): Uint8Array {
  const reader = { bytes: record, position: 0, end: record.length };
  readVarint(reader);
  const attributes = record[reader.position++] as number;
  const timestampDelta = readVarlong(reader) + shiftMs;
  const rest = record.subarray(reader.position);
  const size = 1 + sizeOfVarlong(timestampDelta) + rest.length;
  const result = new Uint8Array(sizeOfVarint(size) + size);
  let position = writeVarint(result, 0, size);
  result[position++] = attributes;
  position = writeVarlong(result, position, timestampDelta);
  result.set(rest, position);
  return result;
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const result = new Uint8Array(length);
  let position = 0;
  for (const part of parts) {
    result.set(part, position);
    position += part.length;
  }
  return result;
}
