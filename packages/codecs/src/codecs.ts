/**
 * The Node implementation of `Codecs`, shared by the broker, the log, the CLI and the console.
 *
 * gzip and zstd use Node's zlib. Snappy and LZ4 are implemented here, and decoded in WebAssembly. Nothing is loaded or allocated
 * until a batch needs it. The codecs are used to validate compressed batches, to recompress for `compression.type`, in
 * compaction, and to display records.
 */
import {
  codecGzip,
  codecLz4,
  codecNone,
  codecSnappy,
  codecZstd,
  DecompressedTooLargeError,
  type CodecId,
  type Codecs,
  type DecompressionCost,
} from '@jackdaw/protocol';

import { compressionEffort } from './compression-effort.ts';
import { compressGzip, decompressGzip } from './gzip.ts';
import { compressLz4, decompressLz4, hasDependentBlocks } from './lz4-frame.ts';
import { tooLargeIfOutOfMemory } from './out-of-memory.ts';
import { compressSnappy, decompressSnappy } from './snappy.ts';
import { compressZstd, decompressZstd, maxJavaZstdWindowBytes, scanZstd } from './zstd.ts';

/** Synchronous, stateless codecs. The compression level is lowered for large inputs, and ignored for Snappy and LZ4. */
export const nodeCodecs: Codecs = { compress, decompress, isReadableByAll };

function compress(codec: CodecId, bytes: Uint8Array, level?: number): Uint8Array {
  try {
    return compressWith(codec, bytes, level);
  } catch (error) {
    throw tooLargeIfOutOfMemory(error, codec, bytes.length);
  }
}

function decompress(codec: CodecId, bytes: Uint8Array, maxBytes: number, cost?: DecompressionCost): Uint8Array {
  try {
    return decompressWith(codec, bytes, maxBytes, cost);
  } catch (error) {
    throw tooLargeIfOutOfMemory(error, codec, maxBytes);
  }
}

function compressWith(codec: CodecId, bytes: Uint8Array, level?: number): Uint8Array {
  switch (codec) {
    case codecNone:
      return bytes;
    case codecGzip:
      return compressGzip(bytes, compressionEffort(codec, bytes.length, level).level);
    case codecSnappy:
      return compressSnappy(bytes);
    case codecLz4:
      return compressLz4(bytes);
    case codecZstd:
      return compressZstd(bytes, compressionEffort(codec, bytes.length, level).level);
  }
}

function decompressWith(codec: CodecId, bytes: Uint8Array, maxBytes: number, cost?: DecompressionCost): Uint8Array {
  switch (codec) {
    case codecNone:
      if (bytes.length > maxBytes) throw new DecompressedTooLargeError(codec, maxBytes);
      return bytes;
    case codecGzip:
      return decompressGzip(bytes, maxBytes, cost);
    case codecSnappy:
      return decompressSnappy(bytes, maxBytes, cost);
    case codecLz4:
      return decompressLz4(bytes, maxBytes, cost);
    case codecZstd:
      return decompressZstd(bytes, maxBytes, cost);
  }
}

/** Java clients reject LZ4 frames with dependent blocks, which some libraries write by default, and very large zstd windows. */
function isReadableByAll(codec: CodecId, bytes: Uint8Array): boolean {
  if (codec === codecZstd) return scanZstd(bytes, Infinity).windowBytes <= maxJavaZstdWindowBytes;
  return codec !== codecLz4 || !hasDependentBlocks(bytes);
}
