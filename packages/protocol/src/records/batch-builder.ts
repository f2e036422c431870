/**
 * Builds batches one record at a time, so that a caller need not keep its records as objects. The records are written straight
 * into the batch's buffer.
 */
import { writeInt16, writeInt32, writeInt64 } from './big-endian.ts';
import type { Codecs } from './codecs.ts';
import type { RecordCursor } from './cursor.ts';
import {
  encodeHeaderKeys,
  finishBatch,
  sizeOfContents,
  sizeOfPrefix,
  writeContents,
  type BatchToWrite,
  type RecordToWrite,
} from './encode.ts';
import { batchCodec, patchCrc } from './header.ts';
import * as layout from './layout.ts';
import { readVarint, readVarlong, sizeOfVarint, writeVarint, writeVarlong } from './varint.ts';

type BuildOptions = Pick<BatchToWrite, 'codec' | 'producerId' | 'producerEpoch' | 'baseSequence' | 'isTransactional'>;

const noBytes = new Uint8Array(0);

export class BatchBuilder {
  /** Room for the batch's header, followed by the records. */
  #bytes = noBytes;
  #end: number = layout.batchHeaderBytes;
  #expectedBytes: number;
  #count = 0;
  #baseTimestamp = layout.noTimestamp;
  #maxTimestamp = layout.noTimestamp;

  /** `expectedBytes` is a guess at the size of the records, which saves growing the buffer in many steps. */
  constructor(expectedBytes = 0) {
    this.#expectedBytes = expectedBytes;
  }

  get count(): number {
    return this.#count;
  }

  /** The uncompressed size of the records. */
  get sizeBytes(): number {
    return this.#end - layout.batchHeaderBytes;
  }

  /** Appends a copy of the record. */
  add(record: RecordToWrite, timestamp: number): void {
    const headerKeys = encodeHeaderKeys(record);
    const position = this.#startRecord(0, timestamp, sizeOfContents(record, headerKeys));
    writeContents(this.#bytes, position, record, headerKeys);
  }

  /** Appends the cursor's current record without decoding it, so its key, value and headers keep their exact bytes. */
  append(record: RecordCursor, timestamp: number): void {
    // Skip the length, the attributes and the two deltas.
    const reader = { bytes: record.bytes, position: record.recordStart, end: record.recordEnd };
    readVarint(reader);
    reader.position++;
    readVarlong(reader);
    readVarint(reader);
    const contents = record.bytes.subarray(reader.position, record.recordEnd);
    const position = this.#startRecord(record.attributes, timestamp, contents.length);
    this.#bytes.set(contents, position);
  }

  /** Returns the batch, and empties the builder. */
  build(options: BuildOptions, codecs: Codecs | undefined): Uint8Array {
    const bytes = this.#bytes.subarray(0, this.#end);
    const count = this.#count;
    this.#expectedBytes = this.sizeBytes;
    [this.#bytes, this.#end, this.#count] = [noBytes, layout.batchHeaderBytes, 0];
    const summary = {
      count,
      baseOffset: 0,
      lastOffset: count - 1,
      baseTimestamp: this.#baseTimestamp,
      maxTimestamp: this.#maxTimestamp,
    };
    return finishBatch(bytes, options, summary, codecs);
  }

  /** Writes a record's length, attributes and deltas, and returns the position of its contents. */
  #startRecord(attributes: number, timestamp: number, contentsBytes: number): number {
    if (this.#count === 0) [this.#baseTimestamp, this.#maxTimestamp] = [timestamp, layout.noTimestamp];
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp;
    const timestampDelta = timestamp - this.#baseTimestamp;
    const length = sizeOfPrefix(timestampDelta, this.#count) + contentsBytes;
    const end = this.#end + sizeOfVarint(length) + length;
    if (end > this.#bytes.length) this.#grow(end);
    const bytes = this.#bytes;
    let position = writeVarint(bytes, this.#end, length);
    bytes[position++] = attributes;
    position = writeVarlong(bytes, position, timestampDelta);
    this.#end = end;
    return writeVarint(bytes, position, this.#count++);
  }

  /** The first record gets only the room that it needs, because it is often the only one. */
  #grow(minBytes: number): void {
    const guessBytes = Math.max(Math.ceil(1.125 * this.#expectedBytes), 2 * this.#bytes.length);
    const grown = new Uint8Array(this.#count === 0 ? minBytes : Math.max(minBytes, guessBytes));
    grown.set(this.#bytes);
    this.#bytes = grown;
  }
}

export interface BatchProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
}

/**
 * Rewrites a batch's header in place, so that an idempotent producer can send the batch. The batch must use CreateTime, and have
 * no delete horizon and no gaps in its offsets.
 */
export function patchProducer(batch: Uint8Array, { producerId, producerEpoch, baseSequence }: BatchProducer): void {
  writeInt64(batch, layout.baseOffsetPosition, 0);
  writeInt32(batch, layout.leaderEpochPosition, layout.noLeaderEpoch);
  writeInt16(batch, layout.attributesPosition, batchCodec(batch, 0));
  writeInt64(batch, layout.producerIdPosition, producerId);
  writeInt16(batch, layout.producerEpochPosition, producerEpoch);
  writeInt32(batch, layout.baseSequencePosition, baseSequence);
  patchCrc(batch, 0);
}
