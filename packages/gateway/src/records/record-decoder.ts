/**
 * Decodes fetched batches in time slices and a limited number of records at a time, so that the event loop is not blocked. The
 * remaining records are fetched again. A batch that decompresses to more than 1 MiB is decoded on a worker thread.
 */
import { limitTable, Slices } from '@jackdaw/base';
import {
  BatchReader,
  eachFetchedBatch,
  type Cluster,
  type ConsumedRecord,
  type FetchedBatch,
  type FetchedBytes,
  type FetchedRecords,
  type RecordContents,
} from '@jackdaw/client';
import { DecompressedTooLargeError, isBatchPrefix, maxDirectBatchBytes, uncompressedRecords } from '@jackdaw/protocol';
import type { GatewayHost } from '../host.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import { bytesOfBase64 } from '../json/json-text.ts';

/** The size limit for a key or value that is read over HTTP. Converting a larger one would block the event loop. */
export const maxDataBytes = limitTable.httpDataBytes.value;
/** The limit for a record's key, value and headers together. */
export const maxRecordBytes = 2 * maxDataBytes;
/** An upper bound on the bytes that a record's length fields take, assuming the maximum number of headers. */
const maxFramingBytes = 128 * 1024;
/** The JSON length limit for a record from a large compressed batch. One byte may need a six-character escape. */
const maxRecordText = 6 * maxDataBytes;
/** Records with more headers count as too large, because even a two-byte header becomes an object. */
export const maxRecordHeaders = limitTable.httpRecordHeaders.value;
/** The approximate memory of the objects for one record or header. */
const objectBytes = 200;
/** A sentinel that replaces the key and value of an oversized record. */
export const tooLargeData = new Uint8Array(0);

/** The maximum number of records returned per partition and call. */
const maxRecords = 1_000;
const maxBytes = 1024 * 1024;
/** A batch that decompresses to more than this goes to the worker thread. */
const maxInflatedBytes = 1024 * 1024;
/** The number of records decoded between checks of the time slice and reservations of memory. */
const recordsPerStep = 64;

export interface DecodeMemory {
  /** The user who is charged for the worker thread's time. */
  readonly owner: string;
  /** Used to fetch a large batch for which the leader sent only the size. */
  readonly cluster: Cluster;
  /** Throws if the request has been cancelled. */
  readonly expectWanted: () => void;
  /** Reserves the memory that the result retains. Throws if it is not available. */
  readonly reserve: (bytes: number) => void;
  /** Decoding stops once the records take this much memory. */
  readonly targetBytes?: number;
}

/** Returns the estimated memory of a decoded record. */
export function retainedBytesOf({ key, value, headers }: ConsumedRecord): number {
  const own = objectBytes + (key?.length ?? 0) + (value?.length ?? 0);
  return headers.reduce((sum, header) => sum + objectBytes + header.key.length + (header.value?.length ?? 0), own);
}

/**
 * Throws error 413 if the record is too large to be read over HTTP, since it would block every HTTP consumer of its partition.
 */
export function expectReadableSize({ key, value, headers }: RecordContents): void {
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

  /** Adds a batch's records to `found`. Returns false if they do not all fit. */
  async #readBatch(source: Source, found: Found): Promise<boolean> {
    const { fetched, batch, header, slices, memory } = source;
    const maxDecompressedBytes = Math.max(maxInflatedBytes, Math.min(batch.length, maxDirectBatchBytes));
    let bytes: Uint8Array;
    try {
      bytes = uncompressedRecords(batch, this.#host.codecs, { maxDecompressedBytes });
    } catch (error) {
      // If earlier batches yielded records, return those first. Reading this large or corrupt batch may fail the whole read.
      if (found.records.length > 0) return false;
      if (!(error instanceof DecompressedTooLargeError)) throw error;
      return this.#readLarge(source, found);
    }
    if (header.codec !== 0) memory.reserve(bytes.length);
    const reader = new BatchReader(header, bytes);
    const isCopied = isLarge(fetched) && header.codec === 0;
    let hasMore = reader.next();
    while (hasMore) {
      if (slices.isOver) await new Promise<void>(slices.next);
      let retainedBytes = 0;
      for (let i = 0; hasMore && i < recordsPerStep && !isFull(found); i++, hasMore = reader.next()) {
        const { offset } = reader;
        if (offset < found.nextOffset) continue;
        const record = reader.record(fetched, contentsOf(reader));
        retainedBytes += isCopied ? retainedBytesOf(record) : objectBytes * (1 + record.headers.length);
        found.records.push(isCopied ? copyOf(record) : record);
        found.bytes += reader.sizeBytes + objectBytes * record.headers.length;
        found.nextOffset = offset + 1;
      }
      memory.reserve(retainedBytes);
      if (isFull(found)) break;
    }
    return !hasMore;
  }

  async #readLarge({ fetched, header, batch, memory }: Source, found: Found): Promise<boolean> {
    const { topic, partition } = fetched;
    const to = header.lastOffset + 1;
    const limits = { maxRecords, maxText: maxBytes, maxRecordText };
    const range = { topic, partition, from: found.nextOffset, to };
    const { records, next } = await this.#host.decodeLarge({ ...range, ...limits, bytes: batch, owner: memory.owner });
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

/**
 * Whether the fetch holds a large batch. The records of such a batch are copied, so that a few returned records do not keep the
 * whole batch in memory.
 */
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

function contentsOf(reader: BatchReader): RecordContents {
  const { keyLength, valueLength, headersCount } = reader.cursor;
  const isTooLarge = reader.sizeBytes > maxRecordBytes + maxFramingBytes || Math.max(keyLength, valueLength) > maxDataBytes;
  return isTooLarge || headersCount > maxRecordHeaders ? noData : reader.contents();
}

const noData = { key: tooLargeData, value: tooLargeData, headers: [] };

type PrintedBytes = string | { readonly base64: string } | null;

type PrintedRecord = Omit<ConsumedRecord, 'key' | 'value' | 'headers'> & {
  readonly key: PrintedBytes;
  readonly value: PrintedBytes;
  readonly headers: readonly { readonly key: string; readonly value: PrintedBytes }[];
};

/** Parses a record that `recordData` serialized. */
function recordOf(json: string): ConsumedRecord {
  const { key, value, headers, ...rest } = JSON.parse(json) as PrintedRecord;
  return {
    ...rest,
    key: bytesOf(key),
    value: bytesOf(value),
    headers: headers.map((header) => ({ key: header.key, value: bytesOf(header.value) })),
  };
}

function bytesOf(printed: PrintedBytes): Uint8Array | null {
  if (printed === null) return null;
  return typeof printed === 'string' ? Buffer.from(printed) : bytesOfBase64(printed.base64);
}
