/**
 * Looks through batches of records for a page, a download or a tail, and gives what it finds as JSON, ready to be sent.
 *
 * This inflates, decodes and compares, which takes longer than a broker's event loop may stand still: it runs in a thread of its
 * own (`ScanThread` of the broker). Nothing here knows where bytes come from or who asks.
 */
import {
  eachFetchedBatch,
  recordData,
  recordSearch,
  type AbortedTransaction,
  type ConsumedRecord,
  type FetchedBatch,
  type RecordSearch,
  type SearchTerms,
} from '@jackdaw/client';
import { readHeaders, RecordCursor, uncompressedRecords, type Codecs } from '@jackdaw/protocol';
import { shownMessage } from './shown-message.ts';

/** What is to be looked through of a partition, [from, to), and some batches of it. */
export interface ScanPart {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
  /** The offset from which on the batches were asked for. */
  readonly offset: number;
  readonly bytes: Uint8Array;
  /** Null: nothing is left out. */
  readonly aborted: readonly AbortedTransaction[] | null;
}

export interface ScanRequest {
  readonly topic: string;
  readonly parts: readonly ScanPart[];
  readonly terms: SearchTerms;
  /** From the end of each part to its start. */
  readonly isBackward: boolean;
  /** As a page shows a record, or as the command line prints it. */
  readonly form: 'message' | 'line';
  /** Records of each part that are wanted. */
  readonly limit: number;
  /** Characters of all parts together. Beyond it, each further part gets one record, up to `maxExtraText` in total. */
  readonly maxText: number;
  /** Characters of one record. Of a longer one, only the place is told, and its text is empty. */
  readonly maxRecordText?: number;
  /** What is beyond the limit is looked at all the same, and counted. */
  readonly isCounting?: boolean;
}

export interface FoundRecord {
  readonly offset: number;
  readonly timestamp: number;
  readonly json: string;
}

export interface ScannedPart {
  readonly partition: number;
  /** In the order of reading. */
  readonly found: readonly FoundRecord[];
  /** With `isCounting`: all that match, `found` included. */
  readonly matched: number;
  readonly scanned: number;
  /** What is left of the part. */
  readonly from: number;
  readonly to: number;
  /** Backward: the batches end here, before the end of the part, of which nothing was looked at. Else null. */
  readonly missingFrom: number | null;
  /** Of the batches, as they are stored. */
  readonly bytesPerOffset: number;
}

/** Inflated batches that are kept: the next page of messages often begins in the batch in which the last one ended. */
const maxKeptBytes = 8 * 1024 * 1024;
/** The default of `max.decompressed.message.bytes`. */
const maxScannedBatchBytes = 100 * 1024 * 1024;
/** A scan ends after the batch with which it has inflated this much, so that other users get their turn. */
const maxInflatedPerScan = 32 * 1024 * 1024;
/** A filter sees this much of a key, of a value and of all headers. It needs them as text, which must fit the thread's heap. */
const maxSearchedBytes = 2 * 1024 * 1024;
const maxScannedHeaders = 10_000;
const maxExtraText = 2 * 1024 * 1024;

interface Batch {
  readonly header: FetchedBatch['header'];
  readonly records: Buffer;
}

/** A record that matches: where it is in its batch, and how many are before it. */
interface Place {
  readonly start: number;
  readonly offset: number;
  readonly ordinal: number;
}

export class Scanner {
  readonly #codecs: Codecs;
  readonly #release: (bytes: Buffer) => void;
  /** The one that was used last is at the end, and stays however large it is. */
  readonly #inflated = new Map<string, Buffer>();
  #inflatedBytes = 0;

  /** `release` is given inflated bytes that nobody uses any more. */
  constructor(codecs: Codecs, release: (bytes: Buffer) => void = () => undefined) {
    this.#codecs = codecs;
    this.#release = release;
  }

  /** Throws CorruptRecordError or a codec's error. */
  scan(request: ScanRequest): ScannedPart[] {
    const search = recordSearch(request.terms);
    const room = { text: request.maxText, inflatedBytes: maxInflatedPerScan };
    return request.parts.map((part) => this.#scanPart(part, { request, search, room }));
  }

  #scanPart(part: ScanPart, scan: Scan): ScannedPart {
    const { isBackward, limit, isCounting = false, topic } = scan.request;
    const { batches, end, isWhole, bytesPerOffset } = batchesWithin(part, topic);
    const result = {
      ...{ partition: part.partition, found: [] as FoundRecord[], matched: 0, scanned: 0 },
      ...{ from: part.from, to: part.to, missingFrom: null, bytesPerOffset },
    };
    // Without `bytesPerOffset`, the part comes first in the next step.
    if (isExhausted(scan)) return { ...result, bytesPerOffset: 0 };
    if (isBackward && !isWhole) return { ...result, missingFrom: end };
    for (const { header, isHidden } of isBackward ? batches.reverse() : batches) {
      if (!isHidden) {
        const batch = { header, records: this.#recordsOf(part, topic, header) };
        scan.room.inflatedBytes -= batch.records.length;
        const next = lookThrough(batch, { ...scan, part }, result);
        if (next !== null) return { ...result, ...(isBackward ? { to: next + 1 } : { from: next }) };
      }
      if (isBackward) result.to = Math.max(part.from, Math.min(result.to, header.baseOffset));
      else result.from = Math.min(part.to, header.lastOffset + 1);
      if ((result.found.length >= limit && !isCounting) || isExhausted(scan)) return result;
    }
    // Where compaction has left no batch there is nothing to look at.
    if (isBackward) result.to = Math.max(part.from, Math.min(result.to, part.offset));
    else if (isWhole) result.from = part.to;
    return result;
  }

  #recordsOf({ partition, bytes }: ScanPart, topic: string, header: Batch['header']): Buffer {
    const batch = bytes.subarray(header.position, header.position + header.sizeInBytes);
    const limits = { maxDecompressedBytes: maxScannedBatchBytes };
    if (header.codec === 0) return bufferOf(uncompressedRecords(batch, this.#codecs, limits));
    const key = JSON.stringify([topic, partition, header.baseOffset, header.crc, header.sizeInBytes]);
    const known = this.#inflated.get(key);
    // Before inflating, so that two huge batches are never in memory together.
    for (const [oldest, unused] of known === undefined ? this.#inflated : []) {
      if (this.#inflatedBytes <= maxKeptBytes) break;
      this.#inflated.delete(oldest);
      this.#inflatedBytes -= unused.length;
      this.#release(unused);
    }
    const records = known ?? bufferOf(uncompressedRecords(batch, this.#codecs, limits));
    if (known === undefined) this.#inflatedBytes += records.length;
    this.#inflated.delete(key);
    this.#inflated.set(key, records);
    return records;
  }
}

interface Scan {
  readonly request: ScanRequest;
  readonly search: RecordSearch | null;
  /** What this scan may still produce, in characters, and inflate. */
  readonly room: { text: number; inflatedBytes: number };
}

function isExhausted({ room }: Scan): boolean {
  return room.inflatedBytes <= 0 || room.text < -maxExtraText;
}

interface Batches {
  readonly batches: FetchedBatch[];
  /** Behind the last batch. */
  readonly end: number;
  /** They go as far as the part does. */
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

/** Adds what the batch has to the result. Gives the offset of the first match for which there is no room; null: all fit. */
function lookThrough(
  batch: Batch,
  scan: Scan & { readonly part: ScanPart },
  result: { readonly found: FoundRecord[]; matched: number; scanned: number },
): number | null {
  const { request, part, room } = scan;
  const { isBackward, limit, isCounting = false } = request;
  const { places, scanned, matched } = matchesIn(batch, scan, limit - result.found.length);
  for (const place of places) {
    const isFull = result.found.length >= limit || (room.text <= 0 && result.found.length > 0);
    if (isFull && isCounting) break;
    if (isFull) {
      result.scanned += isBackward ? scanned - place.ordinal - 1 : place.ordinal;
      return place.offset;
    }
    const { record, cursor } = recordAt(batch, place.start, { topic: request.topic, partition: part.partition });
    const json = request.form === 'message' ? JSON.stringify(shownMessage(record)) : lineOf(record, cursor, request);
    room.text -= json.length;
    result.found.push({ offset: record.offset, timestamp: record.timestamp, json });
  }
  result.scanned += scanned;
  result.matched += matched;
  return null;
}

/** Empty if the record is too large. Its length is checked first, because a huge string would end the whole process. */
function lineOf(record: ConsumedRecord, cursor: RecordCursor, { maxRecordText = Infinity }: ScanRequest): string {
  const { bytes, recordStart, recordEnd } = cursor;
  if (!hasReadableHeaders(cursor) || recordEnd - recordStart > maxRecordText) return '';
  const mayBeTooLong = 6 * (recordEnd - recordStart) > maxRecordText;
  if (mayBeTooLong && escapedLengthOf(bytes.subarray(recordStart, recordEnd)) > maxRecordText) return '';
  const json = JSON.stringify(recordData(record));
  return json.length > maxRecordText ? '' : json;
}

/** An upper bound for the length of the bytes as a JSON string. */
function escapedLengthOf(bytes: Uint8Array): number {
  let length = bytes.length;
  for (const byte of bytes) length += byte < 0x20 ? 5 : byte === 0x22 || byte === 0x5c ? 1 : 0;
  return length;
}

function hasReadableHeaders({ headersCount, headersPosition, recordEnd }: RecordCursor): boolean {
  return headersCount <= maxScannedHeaders && recordEnd - headersPosition <= maxSearchedBytes;
}

interface Matches {
  /** In the order of reading, at most one more than are wanted. */
  readonly places: readonly Place[];
  readonly matched: number;
  readonly scanned: number;
}

function matchesIn(
  { header, records }: Batch,
  { request, search, part }: Scan & { readonly part: ScanPart },
  wanted: number,
): Matches {
  const { isBackward, isCounting = false } = request;
  const { from, to } = part;
  const most = Math.max(0, wanted) + 1;
  const findPlace = search?.candidatesIn(records) ?? null;
  let next = findPlace?.(0) ?? 0;
  // Most batches have nothing in them, and no record of theirs is looked at.
  if (next < 0 && header.baseOffset >= from && header.lastOffset < to) {
    return { places: [], matched: 0, scanned: header.recordsCount };
  }
  const cursor = new RecordCursor(records);
  let places: Place[] = [];
  let [scanned, matched] = [0, 0];
  for (let index = 0; index < header.recordsCount; index++) {
    cursor.advance();
    const offset = header.baseOffset + cursor.offsetDelta;
    if (offset < from) continue;
    if (offset >= to) break;
    const ordinal = scanned++;
    if (findPlace !== null && next >= 0 && next < cursor.recordStart) next = findPlace(cursor.recordStart);
    const isPossible = findPlace === null || (next >= 0 && next < cursor.recordEnd);
    if (!isPossible || search?.matches(searched(cursor)) === false) continue;
    matched++;
    if (isBackward || places.length < most) places.push({ start: cursor.recordStart, offset, ordinal });
    if (!isBackward && !isCounting && places.length >= most) break;
    // Only the last ones are wanted; they are not known before the end.
    if (isBackward && places.length > 2 * most) places = places.slice(-most);
  }
  return { places: isBackward ? places.slice(-most).reverse() : places, matched, scanned };
}

function searched(cursor: RecordCursor): Pick<ConsumedRecord, 'key' | 'value' | 'headers'> {
  return {
    key: cursor.key()?.subarray(0, maxSearchedBytes) ?? null,
    value: cursor.value()?.subarray(0, maxSearchedBytes) ?? null,
    headers: headersOf(cursor),
  };
}

function headersOf(cursor: RecordCursor): ConsumedRecord['headers'] {
  return hasReadableHeaders(cursor) ? readHeaders(cursor) : [];
}

function recordAt(
  { header, records }: Batch,
  start: number,
  place: { readonly topic: string; readonly partition: number },
): { readonly record: ConsumedRecord; readonly cursor: RecordCursor } {
  const cursor = new RecordCursor(records, start);
  cursor.advance();
  const isTimeOfLog = header.timestampType === 'LogAppendTime';
  const record = {
    ...place,
    offset: header.baseOffset + cursor.offsetDelta,
    timestamp: isTimeOfLog ? header.maxTimestamp : header.baseTimestamp + cursor.timestampDelta,
    ...{ timestampType: header.timestampType, leaderEpoch: header.leaderEpoch },
    key: cursor.key(),
    value: cursor.value(),
    headers: headersOf(cursor),
  };
  return { record, cursor };
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
