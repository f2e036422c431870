/**
 * Decodes fetched batches without holding up the event loop: in slices, and only some records at a time; the rest is fetched
 * again. A batch that decompresses to more than 1 MiB is decoded in a separate thread.
 */
import { Slices } from '@jackdaw/base';
import {
  eachFetchedBatch,
  type Cluster,
  type ConsumedRecord,
  type FetchedBatch,
  type FetchedBytes,
  type FetchedRecords,
} from '@jackdaw/client';
import { isBatchPrefix, maxDirectBatchBytes } from '@jackdaw/http';
import { DecompressedTooLargeError, readHeaders, RecordCursor, uncompressedRecords } from '@jackdaw/protocol';
import type { GatewayHost } from '../host.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import { bytesOfBase64 } from '../json/json-text.ts';

/** Records with a larger key or value are not returned: they would hold up the event loop. */
export const maxDataBytes = 2 * 1024 * 1024;
/** For the key, the value and the headers together. */
export const maxRecordBytes = 4 * 1024 * 1024;
/** The length fields of a record with the most headers. */
const maxFramingBytes = 128 * 1024;
/** For a record of a large compressed batch as JSON, in which a byte may need an escape sequence of six characters. */
const maxRecordText = 6 * maxDataBytes;
/** A header of two bytes becomes an object, so records with more are treated as too large. */
export const maxRecordHeaders = 10_000;
/** The objects of one record or header. */
const objectBytes = 200;
/** Key and value of a record that is too large. */
export const tooLargeData = new Uint8Array(0);

/** Records of a partition that are returned at a time. */
const maxRecords = 1_000;
const maxBytes = 1024 * 1024;
/** A larger batch is decompressed in the other thread. */
const maxInflatedBytes = 1024 * 1024;
/** Between two looks at the clock. */
const recordsPerLook = 64;

export interface DecodeMemory {
  /** Whose share of the worker thread is used. */
  readonly owner: string;
  /** For fetching a large batch, of which the leader has sent only the size. */
  readonly cluster: Cluster;
  /** Throws if nobody waits for the records any more. */
  readonly expectWanted: () => void;
  /** Called for the memory that the result keeps alive. Throws if there is none. */
  readonly reserve: (bytes: number) => void;
  /** No further batch is decoded once the records take this much. */
  readonly targetBytes?: number;
}

/** The memory that a decoded record takes. */
export function retainedBytesOf({ key, value, headers }: ConsumedRecord): number {
  const own = objectBytes + (key?.length ?? 0) + (value?.length ?? 0);
  return headers.reduce((sum, header) => sum + objectBytes + header.key.length + (header.value?.length ?? 0), own);
}

/** Throws error 413 for a record that would stop every HTTP consumer of its partition. */
export function expectReadableSize({ key, value, headers }: Pick<ConsumedRecord, 'key' | 'value' | 'headers'>): void {
  const [keyBytes, valueBytes] = [key?.length ?? 0, value?.length ?? 0];
  const headerBytes = headers.reduce((sum, header) => sum + Buffer.byteLength(header.key) + (header.value?.length ?? 0), 0);
  if (Math.max(keyBytes, valueBytes) <= maxDataBytes && keyBytes + valueBytes + headerBytes <= maxRecordBytes) return;
  const sizes = `a record has ${keyBytes} bytes of key, ${valueBytes} of value and ${headerBytes} of headers`;
  const limits = `HTTP clients can read ${maxDataBytes} of a key or a value and ${maxRecordBytes} in total`;
  throw new RestError(restCodes.tooLarge, `${sizes}, and ${limits}; use a Kafka client`);
}

export class RecordDecoder {
  readonly #host: GatewayHost;

  constructor(host: GatewayHost) {
    this.#host = host;
  }

  /** Rejects with CorruptRecordError, a codec's error, or the error of `memory`. */
  decode(fetched: FetchedBytes, memory: DecodeMemory): Promise<FetchedRecords> {
    if (!isBatchPrefix(fetched.bytes)) return this.#decodeWhole(fetched, memory);
    return this.#host.largeBatches.read(fetched, memory, ({ bytes, aborted }) =>
      this.#decodeWhole({ ...fetched, bytes, aborted }, memory),
    );
  }

  async #decodeWhole(fetched: FetchedBytes, memory: DecodeMemory): Promise<FetchedRecords> {
    if (!isLarge(fetched)) memory.reserve(fetched.bytes.length);
    const found: Found = { records: [], nextOffset: fetched.fromOffset, bytes: 0 };
    const slices = new Slices('records for HTTP', this.#host, { owner: memory.owner });
    for (const { header, isHidden } of eachFetchedBatch(fetched)) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (isFull(found) || found.bytes >= (memory.targetBytes ?? maxBytes)) break;
      const end = header.lastOffset + 1;
      if (!isHidden && end > found.nextOffset) {
        const batch = fetched.bytes.subarray(header.position, header.position + header.sizeInBytes);
        const isWhole = await this.#readBatch({ fetched, header, batch, slices, memory }, found);
        if (!isWhole) break;
      }
      found.nextOffset = Math.max(found.nextOffset, end);
    }
    return found;
  }

  /** False when there is no room for all of it. */
  async #readBatch(source: Source, found: Found): Promise<boolean> {
    const { fetched, batch, header, slices, memory } = source;
    const maxDecompressedBytes = Math.max(maxInflatedBytes, Math.min(batch.length, maxDirectBatchBytes));
    let bytes: Uint8Array;
    try {
      bytes = uncompressedRecords(batch, this.#host.codecs, { maxDecompressedBytes });
    } catch (error) {
      if (!(error instanceof DecompressedTooLargeError)) throw error;
      return this.#readLarge(source, found);
    }
    if (header.codec !== 0) memory.reserve(bytes.length);
    const cursor = new RecordCursor(bytes);
    for (let i = 0; i < header.recordsCount; i++) {
      if (i % recordsPerLook === 0 && slices.isOver) await new Promise<void>(slices.next);
      cursor.advance();
      const offset = header.baseOffset + cursor.offsetDelta;
      if (offset < found.nextOffset) continue;
      if (isFull(found)) return false;
      const record = recordAt(cursor, source);
      const isCopied = isLarge(fetched) && header.codec === 0;
      memory.reserve(isCopied ? retainedBytesOf(record) : objectBytes * (1 + record.headers.length));
      found.records.push(isCopied ? copyOf(record) : record);
      found.bytes += cursor.recordEnd - cursor.recordStart + objectBytes * record.headers.length;
      found.nextOffset = offset + 1;
    }
    return true;
  }

  async #readLarge({ fetched, header, batch, memory }: Source, found: Found): Promise<boolean> {
    const { topic, partition } = fetched;
    const to = header.lastOffset + 1;
    const limits = { maxRecords: Math.max(1, maxRecords - found.records.length), maxText: maxBytes, maxRecordText };
    const place = { topic, partition, from: found.nextOffset, to };
    const { records, next } = await this.#host.decodeLarge({ ...place, ...limits, bytes: batch, owner: memory.owner });
    for (const { json, ...at } of records) {
      const { timestampType, leaderEpoch } = header;
      const record = json === '' ? { topic, partition, ...at, timestampType, leaderEpoch, ...noData } : recordOf(json);
      const retainedBytes = retainedBytesOf(record);
      memory.reserve(retainedBytes);
      found.records.push(record);
      found.bytes += retainedBytes;
    }
    found.nextOffset = next;
    return next >= to;
  }
}

interface Found extends FetchedRecords {
  nextOffset: number;
  bytes: number;
}

interface Source {
  readonly fetched: FetchedBytes;
  readonly header: FetchedBatch['header'];
  readonly batch: Uint8Array;
  readonly slices: Slices;
  readonly memory: DecodeMemory;
}

/** The records of a large batch are copied, so that the few that are returned do not keep all of it in memory. */
function isLarge({ bytes }: FetchedBytes): boolean {
  return bytes.length > maxDirectBatchBytes;
}

function copyOf(record: ConsumedRecord): ConsumedRecord {
  const copy = (bytes: Uint8Array | null): Uint8Array | null =>
    bytes === null || bytes === tooLargeData ? bytes : Buffer.from(bytes);
  const headers = record.headers.map(({ key, value }) => ({ key, value: copy(value) }));
  return { ...record, key: copy(record.key), value: copy(record.value), headers };
}

function isFull({ records, bytes }: Found): boolean {
  return records.length >= maxRecords || bytes >= maxBytes;
}

function recordAt(cursor: RecordCursor, { fetched, header }: Source): ConsumedRecord {
  const { topic, partition } = fetched;
  const { baseOffset, baseTimestamp, maxTimestamp, timestampType, leaderEpoch } = header;
  return {
    ...{ topic, partition, timestampType, leaderEpoch },
    offset: baseOffset + cursor.offsetDelta,
    timestamp: timestampType === 'LogAppendTime' ? maxTimestamp : baseTimestamp + cursor.timestampDelta,
    ...dataAt(cursor),
  };
}

function dataAt(cursor: RecordCursor): Pick<ConsumedRecord, 'key' | 'value' | 'headers'> {
  if (cursor.recordEnd - cursor.recordStart > maxRecordBytes + maxFramingBytes) return noData;
  const [key, value] = [cursor.key(), cursor.value()];
  if (cursor.headersCount > maxRecordHeaders || Math.max(key?.length ?? 0, value?.length ?? 0) > maxDataBytes) return noData;
  return { key, value, headers: readHeaders(cursor) };
}

const noData = { key: tooLargeData, value: tooLargeData, headers: [] };

type PrintedBytes = string | { readonly base64: string } | null;

type PrintedRecord = Omit<ConsumedRecord, 'key' | 'value' | 'headers'> & {
  readonly key: PrintedBytes;
  readonly value: PrintedBytes;
  readonly headers: readonly { readonly key: string; readonly value: PrintedBytes }[];
};

/** The way back from `recordData`. */
function recordOf(json: string): ConsumedRecord {
  const { key, value, headers, ...rest } = JSON.parse(json) as PrintedRecord;
  return {
    ...{ ...rest, key: bytesOf(key), value: bytesOf(value) },
    headers: headers.map((header) => ({ key: header.key, value: bytesOf(header.value) })),
  };
}

function bytesOf(printed: PrintedBytes): Uint8Array | null {
  if (printed === null) return null;
  return typeof printed === 'string' ? Buffer.from(printed) : bytesOfBase64(printed.base64);
}
