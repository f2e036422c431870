/**
 * Scans record batches for a page, download, tail or resend, and returns the matches as text.
 *
 * Decompressing, decoding and matching would block the event loop for too long, so the broker runs this on a worker thread
 * (`ScanThread`). This module does no I/O.
 */
import { limitTable } from '@jackdaw/base';
import { eachFetchedBatch, recordSearch, RecordSelector, type FetchedBatch } from '@jackdaw/client';
import type { RecordExpression } from '@jackdaw/client/expression';
import { uncompressedRecords, type Codecs } from '@jackdaw/protocol';
import { FilterTime } from './filter-time.ts';
import { scanBatch, type Batch, type Scan } from './scan-batch.ts';
import type { FoundRecord, ScannedPart, ScanPart, ScanRequest } from './scan-request.ts';
import { ScanSchemas, type DecodeFrame } from './scan-schemas.ts';

/** The size of the cache of decompressed batches. A page often starts in the batch where the previous page ended. */
const maxCachedBytes = 8 * 1024 * 1024;
const maxScannedBatchBytes = limitTable.httpBatchBytes.value;
/** A scan stops once it has decompressed this many bytes, so that other users get their turn. */
const maxDecompressedPerScan = 32 * 1024 * 1024;
const maxExtraText = 2 * 1024 * 1024;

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
    const search = recordSearch(request.terms.contains);
    const selector = RecordSelector.of(request.terms);
    const room = { text: request.maxText, inflatedBytes: maxDecompressedPerScan };
    const expression = request.terms.match === undefined ? null : this.#compile(request.terms.match);
    const isDecoding = search !== null || expression !== null || selector?.hasKey === true || request.form === 'csv';
    const schemas = isDecoding && request.schemas !== undefined ? new ScanSchemas(request.schemas, this.#decode) : null;
    const [filterTime, rowTime] = [new FilterTime(this.#nowMs), new FilterTime(this.#nowMs)];
    const parts = request.parts.map((part): ScannedPart => {
      const unevaluated: Scan['unevaluated'] = { offsets: [], reason: '' };
      const scan = { request, selector, search, expression, room, schemas, filterTime, rowTime, unevaluated };
      const scanned = this.#scanPart(part, scan);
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
    const key = JSON.stringify([topic, partition, header.baseOffset, header.crc, header.sizeInBytes]);
    const known = this.#decompressed.get(key);
    // Evict before reading another batch, so that two huge batches are never in memory together.
    for (const [oldest, unused] of known === undefined ? this.#decompressed : []) {
      if (this.#decompressedBytes <= maxCachedBytes) break;
      this.#decompressed.delete(oldest);
      this.#decompressedBytes -= unused.length;
      this.#release(unused);
    }
    const records = known ?? bufferOf(uncompressedRecords(batch, this.#codecs, limits));
    if (header.codec === 0) return records;
    if (known === undefined) this.#decompressedBytes += records.length;
    this.#decompressed.delete(key);
    this.#decompressed.set(key, records);
    return records;
  }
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

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
