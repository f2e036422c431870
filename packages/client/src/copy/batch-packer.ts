/** Packs the selected records of one source partition into batches for the target, which keep the source's compression. */
import { BatchBuilder, codecNone, hasDeleteHorizon, type BatchHeader, type CodecId, type Codecs } from '@jackdaw/protocol';
import { BatchReader } from '../batch-reader.ts';

export interface PackedBatch {
  readonly bytes: Uint8Array;
  readonly count: number;
  /** The source offsets of the first record, and after the last one. */
  readonly firstOffset: number;
  readonly endOffset: number;
  /** Infinity if no record has a timestamp. */
  readonly minTimestamp: number;
}

export interface SourceBatch {
  readonly header: BatchHeader;
  readonly bytes: Uint8Array;
  /** The uncompressed records. */
  readonly records: Uint8Array;
  /** For each record, whether to copy it. */
  readonly selected: readonly boolean[];
  /** Whether `records` have been modified, so that `bytes` are out of date. */
  readonly isModified: boolean;
}

/** Smaller batches are merged, because each batch takes a round trip. */
const minReusedBytes = 128 * 1024;
const maxPackedBytes = 900 * 1024;

export class BatchPacker {
  readonly #codecs: Codecs;
  readonly #maxBatchBytes: number;
  readonly #builder = new BatchBuilder();
  #batches: PackedBatch[] = [];
  #codec: CodecId = codecNone;
  #firstOffset = 0;
  #endOffset = 0;
  #minTimestamp = Infinity;

  /** `maxBatchBytes` is the target's `max.message.bytes`. Only a batch with a single record can exceed it. */
  constructor(codecs: Codecs, maxBatchBytes: number) {
    this.#codecs = codecs;
    this.#maxBatchBytes = maxBatchBytes;
  }

  add(batch: SourceBatch): void {
    const { header, records, selected } = batch;
    const isReused = this.#canReuse(batch);
    if (isReused || header.codec !== this.#codec) this.#flush();
    this.#codec = header.codec as CodecId;
    // Leave room for the batch header, longer deltas, and data that compression expands.
    const limitBytes = Math.min(maxPackedBytes, this.#maxBatchBytes * 0.9 - 256);
    const reader = new BatchReader(header, records);
    for (let index = 0; reader.next(); index++) {
      if (selected[index] !== true) continue;
      const { offset, timestamp } = reader;
      if (!isReused) {
        if (this.#builder.sizeBytes + reader.sizeBytes > limitBytes) this.#flush();
        if (this.#builder.count === 0) this.#firstOffset = offset;
        this.#builder.append(reader.cursor, timestamp);
      }
      this.#endOffset = offset + 1;
      if (timestamp >= 0) this.#minTimestamp = Math.min(this.#minTimestamp, timestamp);
    }
    if (isReused) this.#push(batch.bytes, header.recordsCount, header.baseOffset);
  }

  /** Returns the batches, and empties the packer. */
  take(): PackedBatch[] {
    this.#flush();
    const batches = this.#batches;
    this.#batches = [];
    return batches;
  }

  #canReuse({ header, bytes, selected, isModified }: SourceBatch): boolean {
    if (isModified || bytes.length < minReusedBytes || bytes.length > this.#maxBatchBytes) return false;
    const isAsProduced =
      header.timestampType === 'CreateTime' && header.recordsCount === header.lastOffsetDelta + 1 && !hasDeleteHorizon(bytes, 0);
    return isAsProduced && !selected.includes(false);
  }

  #flush(): void {
    const { count } = this.#builder;
    if (count > 0) this.#push(this.#builder.build({ codec: this.#codec }, this.#codecs), count, this.#firstOffset);
  }

  #push(bytes: Uint8Array, count: number, firstOffset: number): void {
    this.#batches.push({ bytes, count, firstOffset, endOffset: this.#endOffset, minTimestamp: this.#minTimestamp });
    this.#minTimestamp = Infinity;
  }
}
