/** Decompresses Zstandard synchronously in chunks, through the native handle of a `ZstdDecompress` stream. */
import { constants, createZstdDecompress, type ZstdOptions } from 'node:zlib';

import { codecZstd, CorruptCompressedError } from '@jackdaw/protocol';

import { isOutOfMemory } from './out-of-memory.ts';
import type { ZlibInternals } from './zlib-internals.ts';

/** The input of one step. It bounds the time of a step whose blocks yield no output. */
const inputBytes = 16 * 1024;
const outputBytes = 256 * 1024;

/**
 * Decodes frames that `scanZstd` has accepted; the decoder does not report truncated input. Each chunk is valid until the next
 * one is requested. Throws `CorruptCompressedError` for malformed blocks.
 */
export function* decodeZstdFrames(bytes: Uint8Array, params?: ZstdOptions['params']): Generator<Uint8Array> {
  const chunk = Buffer.allocUnsafe(outputBytes);
  // Use the smallest chunk size, because the output never goes to the stream's own buffer.
  const stream = createZstdDecompress({ chunkSize: constants.Z_MIN_CHUNK, params }) as unknown as ZlibInternals;
  const { _handle: handle, _writeState: state } = stream;
  let error = null as Error | null;
  handle.onerror = (message, _errno, code) => {
    error = Object.assign(new Error(message), { code });
  };
  try {
    for (let position = 0, written = 0; position < bytes.length || written === outputBytes;) {
      const offered = Math.min(inputBytes, bytes.length - position);
      handle.writeSync(constants.ZSTD_e_continue, bytes, position, offered, chunk, 0, outputBytes);
      if (error !== null) throw isOutOfMemory(error) ? error : new CorruptCompressedError(codecZstd, error.message);
      const read = offered - (state[1] as number);
      written = outputBytes - (state[0] as number);
      if (offered > 0 && read + written === 0) throw new CorruptCompressedError(codecZstd, 'unexpected data after a frame');
      position += read;
      yield chunk.subarray(0, written);
    }
  } finally {
    handle.close();
  }
}
