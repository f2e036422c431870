/**
 * Reads the records of a compressed batch a few at a time, so that the memory depends on its largest record and not on its size.
 *
 * The Java producer fills a batch by its estimate of the compression ratio, so very compressible records make batches that
 * decompress to a gigabyte. Rejecting such a batch does not help, because the producer runs out of memory when it splits it.
 */
import {
  batchCodec,
  batchHeaderBytes,
  codecGzip,
  codecLz4,
  codecNone,
  codecSnappy,
  codecZstd,
  DecompressedTooLargeError,
  readVarint,
  type CodecId,
} from '@jackdaw/protocol';
import { gzipChunks } from './gzip.ts';
import { lz4Chunks } from './lz4-frame.ts';
import { tooLargeIfOutOfMemory } from './out-of-memory.ts';
import { snappyChunks } from './snappy.ts';
import { zstdChunks } from './zstd.ts';

/** The Java producer counts a batch's uncompressed size in 32 bits. */
const maxStreamedBytes = 2 ** 31 - 1;
const maxVarintBytes = 5;

/**
 * Returns the batch's uncompressed records in parts, each valid until the next one is requested. A part ends between two records,
 * unless the data is malformed, and may be empty, so that the caller can yield to the event loop. Iterating throws
 * `CorruptCompressedError`, `CorruptRecordError`, or `DecompressedTooLargeError` at a record above `maxRecordBytes`.
 */
export function streamRecords(batch: Uint8Array, maxRecordBytes: number): Iterable<Uint8Array> {
  const codec = batchCodec(batch, 0) as CodecId;
  const stored = batch.subarray(batchHeaderBytes);
  switch (codec) {
    case codecNone:
      return [stored];
    case codecGzip:
      return wholeRecords(codec, gzipChunks(stored), maxRecordBytes);
    case codecSnappy:
      return wholeRecords(codec, snappyChunks(stored, maxRecordBytes), maxRecordBytes);
    case codecLz4:
      return wholeRecords(codec, lz4Chunks(stored, maxRecordBytes), maxRecordBytes);
    case codecZstd:
      return wholeRecords(codec, zstdChunks(stored, maxStreamedBytes), maxRecordBytes);
  }
}

function* wholeRecords(codec: CodecId, chunks: Iterable<Uint8Array>, maxRecordBytes: number): Generator<Uint8Array> {
  let buffer = new Uint8Array(0);
  let length = 0;
  let totalBytes = 0;
  /** The size of the incomplete record at the start of the buffer, if it is known. */
  let pendingBytes = 0;
  try {
    for (const chunk of chunks) {
      totalBytes += chunk.length;
      if (totalBytes > maxStreamedBytes) throw new DecompressedTooLargeError(codec, maxStreamedBytes);
      if (length + chunk.length > buffer.length) {
        const larger = new Uint8Array(Math.max(length, pendingBytes) + 2 * chunk.length);
        larger.set(buffer.subarray(0, length));
        buffer = larger;
      }
      // Copy the chunk, because other batches are decompressed while this generator is suspended, and they may overwrite it.
      buffer.set(chunk, length);
      length += chunk.length;
      const cursor = { bytes: buffer, position: 0, end: length };
      let end = 0;
      for (pendingBytes = 0; length - end >= maxVarintBytes; pendingBytes = 0) {
        cursor.position = end;
        // Treat a negative record size as 0 here. The caller reports it as corrupt when it parses the records.
        const bodyBytes = Math.max(0, readVarint(cursor));
        if (bodyBytes > maxRecordBytes) throw new DecompressedTooLargeError(codec, maxRecordBytes, bodyBytes);
        pendingBytes = cursor.position - end + bodyBytes;
        if (end + pendingBytes > length) break;
        end += pendingBytes;
      }
      yield buffer.subarray(0, end);
      if (end > 0) buffer.copyWithin(0, end, length);
      length -= end;
    }
  } catch (error) {
    throw tooLargeIfOutOfMemory(error, codec, maxRecordBytes);
  }
  yield buffer.subarray(0, length);
}
