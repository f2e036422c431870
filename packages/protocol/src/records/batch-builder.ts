/**
 * Builds a batch from the records of other batches, without decoding them. Only each record's offset and timestamp are encoded
 * again, so its key, value and headers keep their exact bytes.
 */
import { writeInt16, writeInt32, writeInt64 } from './big-endian.ts';
import { codecNone, type CodecId, type Codecs } from './codecs.ts';
import type { RecordCursor } from './cursor.ts';
import { encodeBatch } from './encode.ts';
import { batchCodec, patchCrc } from './header.ts';
import * as layout from './layout.ts';
import { replaceRecords } from './recompress.ts';
import { readVarint, readVarlong, sizeOfVarint, sizeOfVarlong, writeVarint, writeVarlong } from './varint.ts';

const maxLengthFieldBytes = 5;

export class BatchBuilder {
  #bytes = new Uint8Array(0);
  #sizeBytes = 0;
  #count = 0;
  #baseTimestamp = layout.noTimestamp;
  #maxTimestamp = layout.noTimestamp;

  get count(): number {
    return this.#count;
  }

  /** The uncompressed size of the records. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Appends the cursor's current record. */
  append(record: RecordCursor, timestamp: number): void {
    if (this.#count === 0) this.#baseTimestamp = this.#maxTimestamp = timestamp;
    this.#maxTimestamp = Math.max(this.#maxTimestamp, timestamp);
    // Skip the length, the attributes and the two deltas.
    const reader = { bytes: record.bytes, position: record.recordStart, end: record.recordEnd };
    readVarint(reader);
    reader.position++;
    readVarlong(reader);
    readVarint(reader);
    const contents = record.bytes.subarray(reader.position, record.recordEnd);
    const timestampDelta = timestamp - this.#baseTimestamp;
    const length = 1 + sizeOfVarlong(timestampDelta) + sizeOfVarint(this.#count) + contents.length;
    const bytes = this.#reserve(maxLengthFieldBytes + length);
    let position = writeVarint(bytes, this.#sizeBytes, length);
    bytes[position++] = record.attributes;
    position = writeVarlong(bytes, position, timestampDelta);
    position = writeVarint(bytes, position, this.#count++);
    bytes.set(contents, position);
    this.#sizeBytes = position + contents.length;
  }

  /** Returns the batch, and empties the builder. */
  build(codec: CodecId, codecs: Codecs): Uint8Array {
    const header = encodeBatch({
      records: [],
      lastOffset: this.#count - 1,
      baseTimestamp: this.#baseTimestamp,
      maxTimestamp: this.#maxTimestamp,
    });
    writeInt32(header, layout.recordsCountPosition, this.#count);
    const records = this.#bytes.subarray(0, this.#sizeBytes);
    this.#count = this.#sizeBytes = 0;
    return replaceRecords(header, { records: codec === codecNone ? records : codecs.compress(codec, records), codec });
  }

  #reserve(extraBytes: number): Uint8Array {
    if (this.#sizeBytes + extraBytes > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(this.#sizeBytes + extraBytes, 2 * this.#bytes.length));
      grown.set(this.#bytes.subarray(0, this.#sizeBytes));
      this.#bytes = grown;
    }
    return this.#bytes;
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
