/** Filters the records of one decompressed batch during a scan (`scan.ts`), and converts the matches to text. */
import { isUtf8 } from 'node:buffer';
import { limitTable } from '@jackdaw/base';
import {
  BatchReader,
  SearchCandidates,
  withStatus,
  type ConsumedRecord,
  type FetchedBatch,
  type RecordContents,
  type RecordSearch,
  type RecordSelector,
  type SearchedRecord,
} from '@jackdaw/client';
import type { RecordExpression, Verdict } from '@jackdaw/client/expression';
import { readVarint, type RecordCursor } from '@jackdaw/protocol';
import type { FilterTime } from './filter-time.ts';
import { wholeTextOf } from './record-forms.ts';
import type { FoundRecord, ScanPart, ScanRequest } from './scan-request.ts';
import type { ScanSchemas } from './scan-schemas.ts';
import { shownMessage } from './shown-message.ts';

/**
 * Filters search only this many bytes each of the key, the value and the headers, because the decoded text must fit in the
 * worker's heap.
 */
const maxSearchedBytes = limitTable.httpDataBytes.value;
const maxScannedHeaders = limitTable.httpRecordHeaders.value;
/** The encoded size of the smallest record, which has no key, value or headers. */
const minRecordBytes = 7;

export interface Batch {
  readonly header: FetchedBatch['header'];
  readonly records: Buffer;
}

/** A matching record's byte position in its batch, its offset, and the number of records scanned before it. */
interface MatchPosition {
  readonly start: number;
  readonly offset: number;
  readonly ordinal: number;
}

export interface Scan {
  readonly request: ScanRequest;
  readonly selector: RecordSelector | null;
  readonly search: RecordSearch | null;
  readonly expression: RecordExpression | null;
  /** Collects the unevaluated records of the current partition. */
  readonly unevaluated: { readonly offsets: number[]; reason: string };
  readonly schemas: ScanSchemas | null;
  readonly filterTime: FilterTime;
  /**
   * The time limit for producing CSV rows, which also decodes records. It is separate from `filterTime`, so that a slow filter
   * cannot use up the time for writing its matches.
   */
  readonly rowTime: FilterTime;
  /** The remaining allowance of output characters and decompressed bytes. */
  readonly room: { text: number; inflatedBytes: number };
}

/** Adds the batch's matches to the result. Returns the offset at which the next scan continues, or null if the batch is done. */
export function scanBatch(
  batch: Batch,
  scan: Scan & { readonly part: ScanPart },
  result: { readonly found: FoundRecord[]; matched: number; scanned: number },
): number | null {
  const { request, part, room } = scan;
  const { isBackward, limit, isCounting = false } = request;
  const { matchPositions: positions, scanned, matched, unexamined } = matchesIn(batch, scan, limit - result.found.length);
  const countBefore = ({ ordinal }: MatchPosition): number => result.scanned + (isBackward ? scanned - ordinal - 1 : ordinal);
  const stopAt = (position: MatchPosition): number => {
    result.scanned = countBefore(position);
    return position.offset;
  };
  for (const position of positions) {
    const isFull = result.found.length >= limit || (room.text <= 0 && result.found.length > 0);
    if (isFull && isCounting) break;
    const isLate = request.form === 'csv' && !scan.rowTime.mayExamine();
    if (isFull || isLate) return stopAt(position);
    const reader = BatchReader.at(batch.header, batch.records, position.start);
    const record = reader.record({ topic: request.topic, partition: part.partition }, contentsOf(reader));
    const json = textOf(withStatus(record, part.statuses ?? []), reader.cursor, scan);
    room.text -= json.length;
    result.found.push({ offset: record.offset, timestamp: record.timestamp, json, scannedBefore: countBefore(position) });
  }
  result.matched += matched;
  if (unexamined !== null) return stopAt(unexamined);
  result.scanned += scanned;
  return null;
}

/**
 * Serializes a record in the requested form. For the forms that hold a complete record, returns '' if the record is too large or
 * its headers cannot be reproduced.
 */
function textOf(record: ConsumedRecord, cursor: RecordCursor, { request, schemas }: Scan): string {
  const { form, maxRecordText = Infinity } = request;
  if (form === 'message') return JSON.stringify(shownMessage(record));
  if (!hasReadableHeaders(cursor) || (form === 'stored' && !hasExactHeaderKeys(record, cursor))) return '';
  return wholeTextOf(form === 'csv' ? { ...record, ...schemas?.decoded(record) } : record, form, maxRecordText);
}

/**
 * Whether all header keys are valid UTF-8. Decoding replaces invalid bytes, so a record with such a key would be altered by a
 * resend.
 */
function hasExactHeaderKeys({ headers }: ConsumedRecord, { bytes, headersPosition, recordEnd }: RecordCursor): boolean {
  if (!headers.some(({ key }) => key.includes('\ufffd'))) return true;
  const reader = { bytes, position: headersPosition, end: recordEnd };
  return headers.every(() => {
    const keyEnd = readVarint(reader) + reader.position;
    const key = bytes.subarray(reader.position, keyEnd);
    reader.position = keyEnd;
    const valueLength = readVarint(reader);
    reader.position += Math.max(0, valueLength);
    return isUtf8(key);
  });
}

function hasReadableHeaders({ headersCount, headersPosition, recordEnd }: RecordCursor): boolean {
  return headersCount <= maxScannedHeaders && recordEnd - headersPosition <= maxSearchedBytes;
}

interface Matches {
  /** The matches in reading order, at most one more than requested. */
  readonly matchPositions: readonly MatchPosition[];
  readonly matched: number;
  readonly scanned: number;
  /** The record at which the filter ran out of time, if it did. */
  readonly unexamined: MatchPosition | null;
}

function matchesIn(batch: Batch, scan: Scan & { readonly part: ScanPart }, requestedCount: number): Matches {
  const { header, records } = batch;
  const { request, selector, search, expression, filterTime, unevaluated } = scan;
  const { isBackward, isCounting = false } = request;
  const isFiltered = selector !== null || search !== null || expression !== null;
  const maxMatches = Math.max(0, requestedCount) + 1;
  const matchPositions: MatchPosition[] = [];
  let matched = 0;
  let unexamined: MatchPosition | null = null;
  const examine: VisitRecord = (reader, ordinal) => {
    const position = { start: reader.cursor.recordStart, offset: reader.offset, ordinal };
    if (isFiltered && !filterTime.mayExamine()) {
      unexamined = position;
      return false;
    }
    const verdict = !isFiltered || verdictOf(reader, scan);
    if (typeof verdict === 'object') {
      if (unevaluated.offsets.length === 0) unevaluated.reason = verdict.reason;
      unevaluated.offsets.push(position.offset);
    }
    if (verdict !== true) return true;
    matched++;
    if (matchPositions.length < maxMatches) matchPositions.push(position);
    return isCounting || matchPositions.length < maxMatches;
  };
  if (!isBackward) {
    const scanned = eachCandidate(batch, scan, examine);
    return { matchPositions, matched, scanned, unexamined };
  }
  // A backward scan needs the last record first, but a batch can only be read forward. So collect each candidate's byte position
  // and ordinal, and then visit them in reverse.
  const candidates = new Uint32Array(2 * Math.max(0, Math.min(header.recordsCount, Math.ceil(records.length / minRecordBytes))));
  let length = 0;
  const scanned = eachCandidate(batch, scan, ({ cursor }, ordinal) => {
    candidates[length++] = cursor.recordStart;
    candidates[length++] = ordinal;
    return true;
  });
  for (let at = length - 2; at >= 0; at -= 2) {
    if (!examine(BatchReader.at(header, records, candidates[at] as number), candidates[at + 1] as number)) break;
  }
  return { matchPositions, matched, scanned, unexamined };
}

function verdictOf(reader: BatchReader, scan: Scan & { readonly part: ScanPart }): Verdict {
  const { request, part, selector, search, expression, schemas } = scan;
  if (selector?.matchesTime(reader.timestamp) === false) return false;
  const stored = { topic: request.topic, ...contentsOf(reader) };
  const keyVerdict = selector?.hasKey !== true || selector.matchesKey(stored, schemas?.jsonOf(stored, 'key') ?? null);
  if (keyVerdict !== true || (search === null && expression === null)) return keyVerdict;
  const record = schemas?.decoded(stored) ?? stored;
  if (search !== null && !search.matches(searched(record))) return false;
  if (expression === null) return true;
  return expression({
    topic: record.topic,
    partition: part.partition,
    offset: reader.offset,
    timestamp: reader.timestamp,
    key: record.key,
    value: record.value,
    isKeyDecoded: record.key !== stored.key,
    isValueDecoded: record.value !== stored.value,
    headers: hasReadableHeaders(reader.cursor) ? record.headers : null,
  });
}

/** Returns false to stop. `ordinal` is the number of records in the range before this one. */
type VisitRecord = (reader: BatchReader, ordinal: number) => boolean;

/**
 * Calls `visit` for each candidate: a record in the range that a search of the raw bytes cannot rule out. Returns the number of
 * records in the range that were scanned, whether candidates or not.
 */
function eachCandidate(
  { header, records }: Batch,
  { search, part: { from, to }, schemas }: Scan & { readonly part: ScanPart },
  visit: VisitRecord,
): number {
  const candidates = new SearchCandidates(search, records, schemas !== null);
  // Fast path: if the raw bytes contain no possible match, as in most batches, the records need not be decoded.
  if (candidates.isEmpty && header.baseOffset >= from && header.lastOffset < to) return header.recordsCount;
  const reader = new BatchReader(header, records);
  let scanned = 0;
  while (reader.next()) {
    const { offset } = reader;
    if (offset < from) continue;
    if (offset >= to) break;
    const ordinal = scanned++;
    if (candidates.includes(reader.cursor) && !visit(reader, ordinal)) break;
  }
  return scanned;
}

function searched({ key, value, headers }: SearchedRecord): SearchedRecord {
  return { key: key?.subarray(0, maxSearchedBytes) ?? null, value: value?.subarray(0, maxSearchedBytes) ?? null, headers };
}

function contentsOf(reader: BatchReader): RecordContents {
  const { cursor } = reader;
  return hasReadableHeaders(cursor) ? reader.contents() : { key: cursor.key(), value: cursor.value(), headers: [] };
}
