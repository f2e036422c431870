/**
 * Scans record batches for a page, download, tail or resend, and returns the matches as text.
 *
 * Decompressing, decoding and matching would block the event loop for too long, so the broker runs this on a worker thread
 * (`ScanThread`). This module does no I/O.
 */
import { isUtf8 } from 'node:buffer';
import { limitTable } from '@jackdaw/base';
import {
  BatchReader,
  eachFetchedBatch,
  recordSearch,
  type AbortedTransaction,
  type ConsumedRecord,
  type FetchedBatch,
  type RecordContents,
  type RecordSearch,
  type SearchedRecord,
  type SearchTerms,
} from '@jackdaw/client';
import type { RecordExpression, Verdict } from '@jackdaw/client/expression';
import { readVarint, uncompressedRecords, type Codecs, type RecordCursor } from '@jackdaw/protocol';
import { FilterTime } from './filter-time.ts';
import { wholeTextOf, type WholeForm } from './record-forms.ts';
import { ScanSchemas, type DecodeFrame, type KnownSchemas, type SchemaName } from './scan-schemas.ts';
import { shownMessage } from './shown-message.ts';
import type { UnevaluatedOffsets } from './unevaluated.ts';

export interface Filters extends SearchTerms {
  /** A filter expression. A record must pass all filters. */
  readonly match?: string;
}

/** A partition's offset range to scan, [from, to), and the batches fetched for it. */
export interface ScanPart {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
  /** The fetch offset of `bytes`. */
  readonly offset: number;
  readonly bytes: Uint8Array;
  /** The aborted transactions whose records are skipped. If null, no records are skipped. */
  readonly aborted: readonly AbortedTransaction[] | null;
}

export interface ScanRequest {
  readonly topic: string;
  readonly parts: readonly ScanPart[];
  readonly terms: Filters;
  /** True to scan each range from its end to its start. */
  readonly isBackward: boolean;
  /** The output format: `message` for the console's pages, or a form that has the whole record. */
  readonly form: 'message' | WholeForm;
  /** The maximum number of records to return per partition. */
  readonly limit: number;
  /**
   * The character limit for all partitions together. Once it is reached, each further partition gets one record, up to
   * `maxExtraText` in total.
   */
  readonly maxText: number;
  /** The character limit for one record. A longer record is returned with its position and an empty text. */
  readonly maxRecordText?: number;
  /** True to keep scanning after the limit, in order to count the matches. */
  readonly isCounting?: boolean;
  /** If set, filters and CSV use the decoded JSON of records with one of these schemas. */
  readonly schemas?: KnownSchemas;
}

export interface FoundRecord {
  readonly offset: number;
  readonly timestamp: number;
  /** The record in the requested form. */
  readonly json: string;
}

export interface ScannedPart {
  readonly partition: number;
  /** The matches, in reading order. */
  readonly found: readonly FoundRecord[];
  /** With `isCounting`, the total number of matches, including those in `found`. */
  readonly matched: number;
  readonly scanned: number;
  /** The range that remains to be scanned. */
  readonly from: number;
  readonly to: number;
  /**
   * Set if a backward scan could not start, because the fetched batches end before the end of the range. It is the offset at
   * which they end.
   */
  readonly missingFrom: number | null;
  /** The average stored size of the batches per offset. */
  readonly bytesPerOffset: number;
  /** The scanned records for which the expression has no result. */
  readonly unevaluated?: UnevaluatedOffsets;
  /**
   * The schemas that scanned records refer to, but that the request did not supply. Only the first part has this field, which
   * covers the whole scan.
   */
  readonly missingSchemas?: readonly SchemaName[];
}

/** The size of the cache of decompressed batches. A page often starts in the batch where the previous page ended. */
const maxCachedBytes = 8 * 1024 * 1024;
const maxScannedBatchBytes = limitTable.httpBatchBytes.value;
/** A scan stops once it has decompressed this many bytes, so that other users get their turn. */
const maxDecompressedPerScan = 32 * 1024 * 1024;
/**
 * Filters search only this many bytes each of the key, the value and the headers, because the decoded text must fit in the
 * worker's heap.
 */
const maxSearchedBytes = limitTable.httpDataBytes.value;
const maxScannedHeaders = limitTable.httpRecordHeaders.value;
const maxExtraText = 2 * 1024 * 1024;
/** The encoded size of the smallest record, which has no key, value or headers. */
const minRecordBytes = 7;

interface Batch {
  readonly header: FetchedBatch['header'];
  readonly records: Buffer;
}

/** A matching record's byte position in its batch, its offset, and the number of records scanned before it. */
interface MatchPosition {
  readonly start: number;
  readonly offset: number;
  readonly ordinal: number;
}

export class Scanner {
  readonly #codecs: Codecs;
  readonly #decode: DecodeFrame;
  readonly #nowMs: () => number;
  readonly #compile: (source: string) => RecordExpression;
  readonly #release: (bytes: Buffer) => void;
  /** An LRU cache of decompressed batches. The most recently used one is last and is kept regardless of its size. */
  readonly #decompressed = new Map<string, Buffer>();
  #decompressedBytes = 0;

  /**
   * `release` is called with each buffer that is evicted from the cache. `nowMs` limits the time of a filter. `compile` is passed
   * in so that the broker's main thread does not load the expression library.
   */
  constructor(
    codecs: Codecs,
    release: (bytes: Buffer) => void = () => undefined,
    decode: DecodeFrame = () => null,
    nowMs: () => number = () => 0,
    compile: (source: string) => RecordExpression = () => () => ({ reason: 'expressions are not available' }),
  ) {
    this.#compile = compile;
    this.#nowMs = nowMs;
    this.#decode = decode;
    this.#codecs = codecs;
    this.#release = release;
  }

  /** Throws ExpressionError, CorruptRecordError or a codec's error. */
  scan(request: ScanRequest): ScannedPart[] {
    const search = recordSearch(request.terms);
    const room = { text: request.maxText, inflatedBytes: maxDecompressedPerScan };
    const expression = request.terms.match === undefined ? null : this.#compile(request.terms.match);
    const isDecoding = search !== null || expression !== null || request.form === 'csv';
    const schemas = isDecoding && request.schemas !== undefined ? new ScanSchemas(request.schemas, this.#decode) : null;
    const [filterTime, rowTime] = [new FilterTime(this.#nowMs), new FilterTime(this.#nowMs)];
    const parts = request.parts.map((part): ScannedPart => {
      const unevaluated: Scan['unevaluated'] = { offsets: [], reason: '' };
      const scanned = this.#scanPart(part, { request, search, expression, room, schemas, filterTime, rowTime, unevaluated });
      // The filter may have examined records that are still in the remaining range. Leave those out, because the next scan
      // reports them.
      const offsets = unevaluated.offsets.filter((offset) => offset < scanned.from || offset >= scanned.to);
      return offsets.length === 0 ? scanned : { ...scanned, unevaluated: { offsets, reason: unevaluated.reason } };
    });
    const missingSchemas = schemas?.missing ?? [];
    return parts.map((part, i) => (i === 0 && missingSchemas.length > 0 ? { ...part, missingSchemas } : part));
  }

  #scanPart(part: ScanPart, scan: Scan): ScannedPart {
    const { isBackward, limit, isCounting = false, topic } = scan.request;
    const { batches, end, isWhole, bytesPerOffset } = batchesWithin(part, topic);
    const result = {
      partition: part.partition,
      found: [] as FoundRecord[],
      matched: 0,
      scanned: 0,
      from: part.from,
      to: part.to,
      missingFrom: null,
      bytesPerOffset,
    };
    // Reporting `bytesPerOffset` as 0 puts this partition first in the next step.
    if (isExhausted(scan)) return { ...result, bytesPerOffset: 0 };
    if (isBackward && !isWhole) return { ...result, missingFrom: end };
    for (const { header, isHidden } of isBackward ? batches.reverse() : batches) {
      if (!isHidden) {
        const batch = { header, records: this.#recordsOf(part, topic, header) };
        scan.room.inflatedBytes -= batch.records.length;
        const next = scanBatch(batch, { ...scan, part }, result);
        if (next !== null) return { ...result, ...(isBackward ? { to: next + 1 } : { from: next }) };
      }
      if (isBackward) result.to = Math.max(part.from, Math.min(result.to, header.baseOffset));
      else result.from = Math.min(part.to, header.lastOffset + 1);
      if ((result.found.length >= limit && !isCounting) || isExhausted(scan)) return result;
    }
    // Skip offsets whose batches were removed by compaction.
    if (isBackward) result.to = Math.max(part.from, Math.min(result.to, part.offset));
    else if (isWhole) result.from = part.to;
    return result;
  }

  #recordsOf({ partition, bytes }: ScanPart, topic: string, header: Batch['header']): Buffer {
    const batch = bytes.subarray(header.position, header.position + header.sizeInBytes);
    const limits = { maxDecompressedBytes: maxScannedBatchBytes };
    if (header.codec === 0) return bufferOf(uncompressedRecords(batch, this.#codecs, limits));
    const key = JSON.stringify([topic, partition, header.baseOffset, header.crc, header.sizeInBytes]);
    const known = this.#decompressed.get(key);
    // Evict before decompressing, so that two huge batches are never in memory together.
    for (const [oldest, unused] of known === undefined ? this.#decompressed : []) {
      if (this.#decompressedBytes <= maxCachedBytes) break;
      this.#decompressed.delete(oldest);
      this.#decompressedBytes -= unused.length;
      this.#release(unused);
    }
    const records = known ?? bufferOf(uncompressedRecords(batch, this.#codecs, limits));
    if (known === undefined) this.#decompressedBytes += records.length;
    this.#decompressed.delete(key);
    this.#decompressed.set(key, records);
    return records;
  }
}

interface Scan {
  readonly request: ScanRequest;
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

function isExhausted({ room, filterTime, rowTime }: Scan): boolean {
  return filterTime.isOver || rowTime.isOver || room.inflatedBytes <= 0 || room.text < -maxExtraText;
}

interface Batches {
  readonly batches: FetchedBatch[];
  /** The offset after the last batch. */
  readonly end: number;
  /** True if the batches reach the end of the range. */
  readonly isWhole: boolean;
  readonly bytesPerOffset: number;
}

function batchesWithin({ partition, bytes, aborted, from, to }: ScanPart, topic: string): Batches {
  const batches: FetchedBatch[] = [];
  let start = Number.POSITIVE_INFINITY;
  let end = from;
  let size = 0;
  for (const batch of eachFetchedBatch({ topic, partition, bytes, aborted })) {
    const { baseOffset, lastOffset, sizeInBytes } = batch.header;
    if (baseOffset >= to) return { batches, end, isWhole: true, bytesPerOffset: size / Math.max(1, end - start) };
    if (lastOffset >= from) batches.push(batch);
    start = Math.min(start, baseOffset);
    end = lastOffset + 1;
    size += sizeInBytes;
  }
  return { batches, end, isWhole: end >= to, bytesPerOffset: size / Math.max(1, end - start) };
}

/** Adds the batch's matches to the result. Returns the offset at which the next scan continues, or null if the batch is done. */
function scanBatch(
  batch: Batch,
  scan: Scan & { readonly part: ScanPart },
  result: { readonly found: FoundRecord[]; matched: number; scanned: number },
): number | null {
  const { request, part, room } = scan;
  const { isBackward, limit, isCounting = false } = request;
  const { matchPositions: positions, scanned, matched, unexamined } = matchesIn(batch, scan, limit - result.found.length);
  const stopAt = ({ offset, ordinal }: MatchPosition): number => {
    result.scanned += isBackward ? scanned - ordinal - 1 : ordinal;
    return offset;
  };
  for (const position of positions) {
    const isFull = result.found.length >= limit || (room.text <= 0 && result.found.length > 0);
    if (isFull && isCounting) break;
    const isLate = request.form === 'csv' && !scan.rowTime.mayExamine();
    if (isFull || isLate) return stopAt(position);
    const reader = BatchReader.at(batch.header, batch.records, position.start);
    const record = reader.record({ topic: request.topic, partition: part.partition }, contentsOf(reader));
    const json = textOf(record, reader.cursor, scan);
    room.text -= json.length;
    result.found.push({ offset: record.offset, timestamp: record.timestamp, json });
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
  const { request, search, expression, filterTime, unevaluated } = scan;
  const { isBackward, isCounting = false } = request;
  const isFiltered = search !== null || expression !== null;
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
  const { request, part, search, expression, schemas } = scan;
  const stored = { topic: request.topic, ...contentsOf(reader) };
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
  const findCandidate = search?.candidatesIn(records) ?? null;
  let next = findCandidate?.(0) ?? 0;
  // Fast path: if the raw bytes contain no possible match, as in most batches, the records need not be decoded. This does not
  // apply with schemas, because decoded JSON can match even if the raw bytes do not.
  if (schemas === null && next < 0 && header.baseOffset >= from && header.lastOffset < to) return header.recordsCount;
  const reader = new BatchReader(header, records);
  const { cursor } = reader;
  const hasSchemaHeaders = schemas !== null && records.includes('_schema_id');
  let scanned = 0;
  while (reader.next()) {
    const { offset } = reader;
    if (offset < from) continue;
    if (offset >= to) break;
    const ordinal = scanned++;
    if (findCandidate !== null && next >= 0 && next < cursor.recordStart) next = findCandidate(cursor.recordStart);
    const isPossible = findCandidate === null || (next >= 0 && next < cursor.recordEnd);
    const mayHaveSchema = schemas !== null && (hasSchemaHeaders || startsWithZero(cursor));
    if ((isPossible || mayHaveSchema) && !visit(reader, ordinal)) break;
  }
  return scanned;
}

/** Whether the key or the value starts with the magic byte of the schema wire format. */
function startsWithZero({ bytes, keyPosition, keyLength, valuePosition, valueLength }: RecordCursor): boolean {
  return (keyLength > 0 && bytes[keyPosition] === 0) || (valueLength > 0 && bytes[valuePosition] === 0);
}

function searched({ key, value, headers }: SearchedRecord): SearchedRecord {
  return { key: key?.subarray(0, maxSearchedBytes) ?? null, value: value?.subarray(0, maxSearchedBytes) ?? null, headers };
}

function contentsOf(reader: BatchReader): RecordContents {
  const { cursor } = reader;
  return hasReadableHeaders(cursor) ? reader.contents() : { key: cursor.key(), value: cursor.value(), headers: [] };
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
