/**
 * Encodes `<offset>.snapshot`, the state of all producers as of an offset (Kafka's ProducerSnapshot, version 1).
 *
 * Kafka stores only the last batch of each producer. Jackdaw appends the four earlier batches and the start sequence after
 * Kafka's content, under the same CRC. Kafka's reader ignores this extension. It lets Jackdaw detect a retry of any of the five
 * batches, or of an older one, after a restart (C1, C2).
 *
 * A snapshot can be almost as large as its table, so it is written and read in chunks.
 */

import { crc32c } from '@jackdaw/protocol';
import { batchesPerProducer, emptyProducerEntry, firstSequenceOf, type ProducerBatch } from './producer-entry.ts';
import { emptyBatch, noRow, type ProducerTable } from './producer-table.ts';

const version = 1;
/** Version int16, CRC uint32, number of entries int32. The CRC covers what follows it. */
const crcPosition = 2;
const bodyStart = 6;
const headerBytes = 10;
const kafkaEntryBytes = 46;
/** The magic number "JDW2", which starts Jackdaw's extension. */
const extensionMagic = 0x4a445732;
/** Producer id, start sequence and count. */
const olderHeaderBytes = 13;
const olderBatchBytes = 24;
const twoTo32 = 0x1_0000_0000;
const chunkBytes = 256 * 1024;

/** Stores bytes at a position of the snapshot. The buffer is reused after the call. */
export type SnapshotSink = (bytes: Uint8Array, position: number) => void;

export interface SnapshotSource {
  readonly sizeBytes: number;
  read(position: number, sizeBytes: number): Uint8Array;
}

export function snapshotSizeOf(table: ProducerTable, withOlderBatches: boolean): number {
  let extensionBytes = 0;
  for (let row = 0; withOlderBatches && row < table.size; row++) {
    const older = table.batchCountOf(row) - 1;
    if (older > 0) extensionBytes += olderHeaderBytes + older * olderBatchBytes;
  }
  return headerBytes + table.size * kafkaEntryBytes + (extensionBytes > 0 ? 4 + extensionBytes : 0);
}

export function encodeProducerSnapshot(table: ProducerTable, withOlderBatches = true): Uint8Array {
  const snapshot = new Uint8Array(snapshotSizeOf(table, withOlderBatches));
  writeProducerSnapshot(table, (bytes, position) => snapshot.set(bytes, position), withOlderBatches);
  return snapshot;
}

export function writeProducerSnapshot(table: ProducerTable, sink: SnapshotSink, withOlderBatches = true): void {
  const maxBytes = headerBytes + 4 + table.size * (kafkaEntryBytes + olderHeaderBytes + batchesPerProducer * olderBatchBytes);
  const writer = new ChunkWriter(Math.min(maxBytes, chunkBytes), sink);
  const { view } = writer;
  view.setInt16(writer.reserve(bodyStart), version);
  view.setInt32(writer.reserve(4), table.size);
  const batch = emptyBatch();
  const noBatch = emptyBatch();
  let hasOlderBatches = false;
  for (let row = 0; row < table.size; row++) {
    const count = table.batchCountOf(row);
    const last = count === 0 ? noBatch : table.readBatch(row, count - 1, batch);
    hasOlderBatches ||= count > 1;
    const at = writer.reserve(kafkaEntryBytes);
    setInt64(view, at, table.producerIdOf(row));
    view.setInt16(at + 8, table.producerEpochOf(row));
    setBatch(view, at + 10, last, table.lastTimestampOf(row));
    view.setInt32(at + 34, table.coordinatorEpochOf(row));
    setInt64(view, at + 38, table.txnFirstOffsetOf(row));
  }
  if (withOlderBatches && hasOlderBatches) writeExtension(table, writer);
  writer.finish();
}

function writeExtension(table: ProducerTable, writer: ChunkWriter): void {
  const { view } = writer;
  const batch = emptyBatch();
  view.setInt32(writer.reserve(4), extensionMagic);
  for (let row = 0; row < table.size; row++) {
    const older = table.batchCountOf(row) - 1;
    if (older <= 0) continue;
    const at = writer.reserve(olderHeaderBytes + older * olderBatchBytes);
    setInt64(view, at, table.producerIdOf(row));
    view.setInt32(at + 8, table.startSequenceOf(row));
    view.setInt8(at + 12, older);
    for (let index = 0; index < older; index++) {
      table.readBatch(row, index, batch);
      setBatch(view, at + olderHeaderBytes + index * olderBatchBytes, batch, batch.timestamp);
    }
  }
}

export function sourceOf(bytes: Uint8Array): SnapshotSource {
  return { sizeBytes: bytes.length, read: (position, sizeBytes) => bytes.subarray(position, position + sizeBytes) };
}

/** Loads a snapshot into an empty table. If it is corrupt or `source` throws, the table stays empty. Returns false if corrupt. */
export function readProducerSnapshot(source: SnapshotSource, table: ProducerTable): boolean {
  let isValid = false;
  try {
    isValid = readChunks(new ChunkReader(source), table);
  } catch (error) {
    if (!(error instanceof TruncatedSnapshotError)) throw error;
  } finally {
    if (!isValid) table.clear();
  }
  return isValid;
}

function readChunks(reader: ChunkReader, table: ProducerTable): boolean {
  const header = reader.take(headerBytes);
  const crc = reader.view.getUint32(header + crcPosition);
  const count = reader.view.getInt32(header + bodyStart);
  if (reader.view.getInt16(header) !== version || count < 0 || count * kafkaEntryBytes > reader.remaining) return false;
  table.reserve(count);
  const entry = emptyProducerEntry(-1);
  const last = emptyBatch();
  const oneBatch = [last];
  for (let i = 0; i < count; i++) {
    const at = reader.take(kafkaEntryBytes);
    const { view } = reader;
    entry.producerId = getInt64(view, at);
    entry.producerEpoch = view.getInt16(at + 8);
    getBatch(view, at + 10, last);
    entry.lastTimestamp = last.timestamp;
    entry.coordinatorEpoch = view.getInt32(at + 34);
    entry.currentTxnFirstOffset = getInt64(view, at + 38);
    entry.batches = last.lastOffset < 0 ? [] : oneBatch;
    // Until Jackdaw's snapshot extension supplies the older batches, only the producer's last batch is known to be in the log.
    entry.startSequence = last.lastOffset < 0 ? -1 : firstSequenceOf(last);
    table.set(entry);
  }
  return readExtension(reader, table) && reader.finish() === crc;
}

/** Reads the optional extension with the older batches. Returns false if it is inconsistent with the entries. */
function readExtension(reader: ChunkReader, table: ProducerTable): boolean {
  if (reader.remaining < 4) return true;
  const magic = reader.take(4);
  if (reader.view.getInt32(magic) !== extensionMagic) return true;
  const entry = emptyProducerEntry(-1);
  const { batches } = entry;
  const older = Array.from({ length: batchesPerProducer - 1 }, emptyBatch);
  for (let row = noRow; reader.remaining >= olderHeaderBytes;) {
    const header = reader.take(olderHeaderBytes);
    const producerId = getInt64(reader.view, header);
    const count = reader.view.getInt8(header + 12);
    // The extension is in the order of the entries, so the next row is usually the right one.
    row = row + 1 < table.size && table.producerIdOf(row + 1) === producerId ? row + 1 : table.find(producerId);
    if (row === noRow || table.batchCountOf(row) !== 1 || count < 1 || count >= batchesPerProducer) return false;
    table.read(row, entry);
    entry.startSequence = reader.view.getInt32(header + 8);
    const last = batches.pop() as ProducerBatch;
    const at = reader.take(count * olderBatchBytes);
    for (let i = 0; i < count; i++) batches.push(getBatch(reader.view, at + i * olderBatchBytes, older[i] as ProducerBatch));
    batches.push(last);
    table.write(row, entry);
    // The next `table.read` reuses the object in `batches[0]`. It must not be one of the `older` objects, which are reused too.
    batches[0] = last;
  }
  return true;
}

function setBatch(view: DataView, at: number, batch: ProducerBatch, timestamp: number): void {
  view.setInt32(at, batch.lastSequence);
  setInt64(view, at + 4, batch.lastOffset);
  view.setInt32(at + 12, batch.offsetDelta);
  setInt64(view, at + 16, timestamp);
}

function getBatch(view: DataView, at: number, batch: ProducerBatch): ProducerBatch {
  batch.lastSequence = view.getInt32(at);
  batch.lastOffset = getInt64(view, at + 4);
  batch.offsetDelta = view.getInt32(at + 12);
  batch.timestamp = getInt64(view, at + 16);
  return batch;
}

/**
 * Writes a number as an int64, clamped to Long.MAX_VALUE. That value rounds up to 2^63 as a JavaScript number, and would
 * overflow.
 */
function setInt64(view: DataView, at: number, value: number): void {
  const high = Math.min(Math.floor(value / twoTo32), 0x7fff_ffff);
  view.setInt32(at, high);
  view.setUint32(at + 4, Math.min(value - high * twoTo32, 0xffff_ffff));
}

function getInt64(view: DataView, at: number): number {
  return view.getInt32(at) * twoTo32 + view.getUint32(at + 4);
}

class ChunkWriter {
  readonly view: DataView;
  readonly #bytes: Uint8Array;
  readonly #sink: SnapshotSink;
  #length = 0;
  #writtenBytes = 0;
  #crc = 0;

  constructor(sizeBytes: number, sink: SnapshotSink) {
    this.#bytes = new Uint8Array(sizeBytes);
    this.view = new DataView(this.#bytes.buffer);
    this.#sink = sink;
  }

  /** Returns the position in `view` for the next `sizeBytes`. */
  reserve(sizeBytes: number): number {
    if (this.#length + sizeBytes > this.#bytes.length) {
      this.#updateCrc();
      this.#flush();
    }
    this.#length += sizeBytes;
    return this.#length - sizeBytes;
  }

  finish(): void {
    this.#updateCrc();
    if (this.#writtenBytes === 0) {
      this.view.setUint32(crcPosition, this.#crc);
      return this.#flush();
    }
    this.#flush();
    this.view.setUint32(0, this.#crc);
    this.#sink(this.#bytes.subarray(0, 4), crcPosition);
  }

  #updateCrc(): void {
    this.#crc = crc32c(this.#bytes, this.#writtenBytes === 0 ? bodyStart : 0, this.#length, this.#crc);
  }

  #flush(): void {
    this.#sink(this.#bytes.subarray(0, this.#length), this.#writtenBytes);
    this.#writtenBytes += this.#length;
    this.#length = 0;
  }
}

class TruncatedSnapshotError extends Error {}

class ChunkReader {
  /** The current chunk. `take` may replace it. */
  view: DataView = new DataView(new ArrayBuffer(0));
  readonly #source: SnapshotSource;
  #chunkStart = 0;
  #position = 0;
  /** The CRC of the body up to `#crcEnd`. */
  #crc = 0;
  #crcEnd = bodyStart;

  constructor(source: SnapshotSource) {
    this.#source = source;
  }

  get remaining(): number {
    return this.#source.sizeBytes - this.#position;
  }

  /** Returns the position in `view` of the next `sizeBytes`. */
  take(sizeBytes: number): number {
    if (this.#position + sizeBytes > this.#chunkStart + this.view.byteLength) this.#readChunk(sizeBytes);
    this.#position += sizeBytes;
    return this.#position - sizeBytes - this.#chunkStart;
  }

  /** Skips the rest, and returns the CRC of the body. */
  finish(): number {
    while (this.remaining > 0) this.take(Math.min(this.remaining, chunkBytes));
    return this.#crc;
  }

  #readChunk(minBytes: number): void {
    const bytes = this.#source.read(this.#position, Math.min(this.remaining, chunkBytes));
    if (bytes.length < minBytes) throw new TruncatedSnapshotError();
    this.#crc = crc32c(bytes, this.#crcEnd - this.#position, bytes.length, this.#crc);
    this.#crcEnd = this.#position + bytes.length;
    this.#chunkStart = this.#position;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }
}
