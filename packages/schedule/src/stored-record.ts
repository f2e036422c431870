/**
 * Reads a client's record at a bounded cost. Decoding allocates objects for every header, and a compressed batch of a few hundred
 * bytes can have a million of them.
 */
import { limitTable, utf8Encode, type Offset, type ValidationError } from '@jackdaw/base';
import { broadcastHeader, readHeaders, readVarint, RecordCursor, type DecodedRecord, type RecordHeader } from '@jackdaw/protocol';
import { attemptHeader, maxScheduleHeaderBytes, repeatHeaders, scheduleHeaders } from './plan-record.ts';

export const maxScheduledHeaders = limitTable.copiedHeaders.value;

export interface StoredRecord extends Omit<DecodedRecord, 'timestamp'> {
  /** Set if the record is too large to copy. It then has no key or value, and no header other than its retry count. */
  readonly omitted?: { readonly reason: string; readonly sizeInBytes: number };
}

const knownHeaders = [...scheduleHeaders, ...repeatHeaders, attemptHeader, broadcastHeader.key].map((key) => ({
  key,
  bytes: utf8Encode(key),
}));

/** Returns the last value of each header that the broker interprets, and the size of all header keys and values. */
export function scanHeaders(cursor: RecordCursor): { readonly headers: RecordHeader[]; readonly sizeInBytes: number } {
  const { bytes, headersCount } = cursor;
  const reader = { bytes, position: cursor.headersPosition, end: cursor.recordEnd };
  const headers: RecordHeader[] = [];
  let sizeInBytes = 0;
  for (let index = 0; index < headersCount; index++) {
    const keyLength = readVarint(reader);
    const key = knownKeyAt(bytes, reader.position, keyLength);
    reader.position += keyLength;
    const valueLength = readVarint(reader);
    if (key !== null) {
      const value = valueLength < 0 ? null : bytes.subarray(reader.position, reader.position + valueLength);
      const earlier = headers.findIndex((header) => header.key === key);
      headers[earlier < 0 ? headers.length : earlier] = { key, value };
    }
    reader.position += Math.max(valueLength, 0);
    sizeInBytes += keyLength + Math.max(valueLength, 0);
  }
  return { headers, sizeInBytes };
}

function knownKeyAt(bytes: Uint8Array, position: number, length: number): string | null {
  for (const known of knownHeaders) {
    if (known.bytes.length !== length) continue;
    let index = 0;
    while (index < length && known.bytes[index] === bytes[position + index]) index++;
    if (index === length) return known.key;
  }
  return null;
}

/** Checks that the cursor's record has few enough headers to be scheduled. */
export function headerCountProblem({ headersCount }: RecordCursor): ValidationError | null {
  if (headersCount <= maxScheduledHeaders) return null;
  return `the record has ${headersCount} headers, and a scheduled record can have at most ${maxScheduledHeaders}`;
}

/** Checks that the cursor's record is small enough to be copied for each occurrence. */
export function repeatingSizeProblem({ recordStart, recordEnd }: RecordCursor): ValidationError | null {
  const [bytes, maxBytes] = [recordEnd - recordStart, limitTable.repeatingRecordBytes.value];
  if (bytes <= maxBytes) return null;
  return `the record has ${bytes} bytes uncompressed, but a repeating record can have at most ${maxBytes}; send a smaller one`;
}

/** Decodes the cursor's record without keeping the rest of its batch in memory. */
export function copyRecord(cursor: RecordCursor, offset: Offset, maxBytes: number): StoredRecord {
  const bytes = cursor.bytes.subarray(cursor.recordStart, cursor.recordEnd);
  const tooLarge = `the record has ${bytes.length} bytes uncompressed, and at most ${maxBytes} are copied to this topic`;
  const reason = bytes.length > maxBytes ? `${tooLarge}; raise its max.message.bytes` : headerCountProblem(cursor);
  if (reason === null) {
    const isMostOfBuffer = 2 * bytes.length > bytes.buffer.byteLength;
    const copy = new RecordCursor(isMostOfBuffer ? bytes : new Uint8Array(bytes));
    copy.advance();
    return { offset, key: copy.key(), value: copy.value(), headers: readHeaders(copy) };
  }
  const scanned = scanHeaders(cursor);
  const attempt = scanned.headers.find(({ key }) => key === attemptHeader)?.value ?? null;
  const isAttemptKept = attempt !== null && attempt.length <= maxScheduleHeaderBytes;
  const headers = isAttemptKept ? [{ key: attemptHeader, value: new Uint8Array(attempt) }] : [];
  const sizeInBytes = Math.max(cursor.keyLength, 0) + Math.max(cursor.valueLength, 0) + scanned.sizeInBytes;
  return { offset, key: null, value: null, headers, omitted: { reason, sizeInBytes } };
}
