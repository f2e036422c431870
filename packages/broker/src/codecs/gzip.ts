/**
 * gzip by Node's zlib, which stops inflating at a limit by itself.
 */
import { promisify } from 'node:util';
import { gunzip, gunzipSync, gzipSync } from 'node:zlib';

import { codecGzip, CorruptCompressedError, DecompressedTooLargeError } from '@jackdaw/protocol';

const minChunkBytes = 1024;
const maxChunkBytes = 262_144;

/** `level` is zlib's, 1 to 9; −1 and the default are zlib's own choice. */
export function compressGzip(bytes: Uint8Array, level = -1): Buffer {
  return gzipSync(bytes, { level });
}

export function decompressGzip(bytes: Uint8Array, maxBytes: number): Buffer {
  // zlib collects its output in chunks of one size; four times the input is one chunk for most batches.
  const chunkSize = Math.min(maxChunkBytes, Math.max(minChunkBytes, bytes.length * 4));
  try {
    return gunzipSync(bytes, { maxOutputLength: Math.max(maxBytes, 1), chunkSize });
  } catch (error) {
    throw gzipError(error, bytes, maxBytes);
  }
}

/** As {@link decompressGzip}, on Node's thread pool. For large batches. */
export async function decompressGzipAsync(bytes: Uint8Array, maxBytes: number): Promise<Buffer> {
  // If the output fits one chunk, the event loop does not have to join chunks afterwards.
  const chunkSize = Math.max(maxChunkBytes, Math.min(claimedSize(bytes), maxBytes) + 1);
  try {
    return await promisify(gunzip)(bytes, { maxOutputLength: Math.max(maxBytes, 1), chunkSize });
  } catch (error) {
    throw gzipError(error, bytes, maxBytes);
  }
}

function gzipError(cause: unknown, bytes: Uint8Array, maxBytes: number): Error {
  if (!isTooLarge(cause)) return inflateError(cause, codecGzip, maxBytes);
  return new DecompressedTooLargeError(codecGzip, maxBytes, claimedSize(bytes));
}

/** The last four bytes state the decompressed size, modulo 2^32. */
function claimedSize(bytes: Uint8Array): number {
  return bytes.length < 4 ? 0 : new DataView(bytes.buffer, bytes.byteOffset + bytes.length - 4, 4).getUint32(0, true);
}

/** What an error of Node's zlib means: too large, or malformed. */
export function inflateError(cause: unknown, codec: 1 | 4, maxBytes: number): Error {
  if (isTooLarge(cause)) return new DecompressedTooLargeError(codec, maxBytes);
  return new CorruptCompressedError(codec, cause instanceof Error ? cause.message : String(cause), { cause });
}

function isTooLarge(cause: unknown): boolean {
  return cause instanceof Error && 'code' in cause && cause.code === 'ERR_BUFFER_TOO_LARGE';
}
