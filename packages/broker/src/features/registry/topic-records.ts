/**
 * Decodes the batches of `_schemas` into registry records. Startup reads the whole topic, so strings are created lazily, one
 * record at a time. A megabyte of them at once would survive a garbage collection and be promoted to the old generation.
 */
import {
  batchBaseOffset,
  batchLastOffset,
  batchRecordsCount,
  batchSizeInBytes,
  eachBatch,
  isControlBatch,
  RecordCursor,
  uncompressedRecords,
  type Codecs,
} from '@jackdaw/protocol';
import type { RecordGap } from '@jackdaw/registry';
import type { RegistryRecord } from '@jackdaw/schemas';

interface Batch {
  /** The decompressed records. */
  readonly records: Buffer;
  readonly baseOffset: number;
  readonly lastOffset: number;
}

/** The decompressed size limit for one batch. Other clients can write to the topic too. */
const maxDecompressedBytes = 256 * 1024 * 1024;
/** The most bytes to decompress from one read of `_schemas`, which can hold hundreds of batches of many megabytes each. */
const maxBytesPerRead = 16 * 1024 * 1024;

interface RecordsRead {
  readonly records: Iterable<RegistryRecord | RecordGap>;
  /** The offset of the first batch that was left for the next read, or null if all were decompressed. */
  readonly stoppedAt: number | null;
}

/**
 * Returns the keyed records and the gaps from an offset on. It validates all batches first, so that a corrupt one
 * cannot cause a partial replay.
 */
export function recordsIn(chunks: readonly Uint8Array[], from: number, codecs: Codecs): RecordsRead {
  const batches: Batch[] = [];
  let sizeBytes = 0;
  for (const chunk of chunks) {
    for (const position of eachBatch(chunk)) {
      if (isControlBatch(chunk, position)) continue;
      const baseOffset = batchBaseOffset(chunk, position);
      if (sizeBytes > maxBytesPerRead && baseOffset > from) return { records: eachRecord(batches, from), stoppedAt: baseOffset };
      const batch = checkedBatch(chunk.subarray(position, position + batchSizeInBytes(chunk, position)), codecs);
      batches.push(batch);
      sizeBytes += batch.records.length;
    }
  }
  return { records: eachRecord(batches, from), stoppedAt: null };
}

function checkedBatch(batch: Uint8Array, codecs: Codecs): Batch {
  const { buffer, byteOffset, byteLength } = uncompressedRecords(batch, codecs, { maxDecompressedBytes });
  const records = Buffer.from(buffer, byteOffset, byteLength);
  const baseOffset = batchBaseOffset(batch, 0);
  let count = 0;
  for (const cursor = new RecordCursor(records); !cursor.isAtEnd(); cursor.advance()) count++;
  if (count === batchRecordsCount(batch, 0)) return { records, baseOffset, lastOffset: batchLastOffset(batch, 0) };
  throw new Error(`the batch at offset ${baseOffset} claims ${batchRecordsCount(batch, 0)} records, and has ${count}`);
}

function* eachRecord(batches: readonly Batch[], from: number): Generator<RegistryRecord | RecordGap> {
  for (const { records, baseOffset, lastOffset } of batches) {
    // Report an empty batch as a gap of missing records. A salvage covers lost offsets with such a batch, and so does compaction.
    if (records.length === 0 && lastOffset >= from) yield { missingRecords: lastOffset + 1 - Math.max(from, baseOffset) };
    const cursor = new RecordCursor(records);
    while (!cursor.isAtEnd()) {
      cursor.advance();
      const { offsetDelta, keyPosition, keyLength, valuePosition, valueLength } = cursor;
      if (baseOffset + offsetDelta < from || keyLength < 0) continue;
      yield {
        key: records.toString(undefined, keyPosition, keyPosition + keyLength),
        value: valueLength < 0 ? null : records.toString(undefined, valuePosition, valuePosition + valueLength),
      };
    }
  }
}
