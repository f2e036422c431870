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
import { readVarint, readVarlong, sizeOfVarlong, writeVarint, writeVarlong } from './varint.ts';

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

/** A new timestamp delta can add 9 bytes to a record, and its length field can grow by one. */
const maxShiftGrowthBytes = 10;

/**
 * Returns the filtered batch: the same object if nothing changes, or null if no record is retained. Throws the errors of
 * `uncompressedRecords` and `RecordCursor`. Does not check the CRC.
 */
export function filterRecords(batch: Uint8Array, filter: RecordFilter): Uint8Array | null {
  const records = uncompressedRecords(batch, filter.codecs, filter.limits);
  const count = batchRecordsCount(batch, 0);
  if (count < 0) invalidRecord(`a batch has an invalid record count ${count}`);
  const cursor = new RecordCursor(records);
  // The start and end positions of each run of adjacent retained records.
  const runs: number[] = [];
  let retainedCount = 0;
  let retainedBytes = 0;
  let hasTombstone = filter.isExpirable === true;
  for (let index = 0; index < count; index++) {
    cursor.advance();
    if (!filter.retains(cursor)) continue;
    if (retainedCount > 0 && runs[runs.length - 1] === cursor.recordStart) runs[runs.length - 1] = cursor.recordEnd;
    else runs.push(cursor.recordStart, cursor.recordEnd);
    retainedCount++;
    retainedBytes += cursor.recordEnd - cursor.recordStart;
    hasTombstone ||= cursor.valueLength < 0;
  }
  if (retainedCount === 0) return null;
  const needsHorizon = hasTombstone && !hasDeleteHorizon(batch, 0) && canShift(batch);
  if (retainedCount === count && !needsHorizon) return batch;
  const retained = joined(records, runs, retainedBytes);
  if (!needsHorizon) return withRecords(batch, retained, retainedCount, filter.codecs);
  // With LogAppendTime, timestamp deltas are ignored and need no adjustment.
  const isTimeOfLog = batchTimestampType(batch, 0) === 'LogAppendTime';
  const horizonMs = Math.min(filter.deleteHorizonMs, latestHorizonMs);
  const shiftMs = isTimeOfLog ? 0 : batchBaseTimestamp(batch, 0) - horizonMs;
  const result = withRecords(batch, shifted(retained, retainedCount, shiftMs), retainedCount, filter.codecs);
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

function withRecords(batch: Uint8Array, records: Uint8Array, count: number, codecs: Codecs): Uint8Array {
  // The codec is valid, because the batch has already been decompressed.
  const codec = batchCodec(batch, 0) as CodecId;
  const result = replaceRecords(batch, { records: codec === codecNone ? records : codecs.compress(codec, records), codec });
  writeInt32(result, recordsCountPosition, count);
  patchCrc(result, 0);
  return result;
}

/** Returns a copy of the records with `shiftMs` added to each timestamp delta. */
function shifted(records: Uint8Array, count: number, shiftMs: number): Uint8Array {
  const result = new Uint8Array(records.length + count * maxShiftGrowthBytes);
  const cursor = new RecordCursor(records);
  const reader = { bytes: records, position: 0, end: records.length };
  let position = 0;
  while (!cursor.isAtEnd()) {
    cursor.advance();
    // Skip the length, the attributes and the old delta, which a producer may have encoded with more bytes than it needs.
    reader.position = cursor.recordStart;
    readVarint(reader);
    reader.position++;
    readVarlong(reader);
    const timestampDelta = cursor.timestampDelta + shiftMs;
    const restBytes = cursor.recordEnd - reader.position;
    position = writeVarint(result, position, 1 + sizeOfVarlong(timestampDelta) + restBytes);
    result[position++] = cursor.attributes;
    position = writeVarlong(result, position, timestampDelta);
    result.set(records.subarray(reader.position, cursor.recordEnd), position);
    position += restBytes;
  }
  return result.subarray(0, position);
}

function joined(records: Uint8Array, runs: readonly number[], sizeBytes: number): Uint8Array {
  if (runs.length === 2) return records.subarray(runs[0], runs[1]);
  const result = new Uint8Array(sizeBytes);
  for (let index = 0, position = 0; index < runs.length; index += 2) {
    const run = records.subarray(runs[index], runs[index + 1]);
    result.set(run, position);
    position += run.length;
  }
  return result;
}
