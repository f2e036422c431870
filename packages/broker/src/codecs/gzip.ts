/**
 * The gzip codec. It uses Node's zlib, which enforces the output limit itself.
 */
import { promisify } from 'node:util';
import { gunzip, gunzipSync, gzipSync } from 'node:zlib';

import { errorMessageOf } from '@jackdaw/base';
import { codecGzip, CorruptCompressedError, DecompressedTooLargeError } from '@jackdaw/protocol';

const minChunkBytes = 1024;
const maxChunkBytes = 262_144;

/** `level` is zlib's compression level from 1 to 9, or −1 for its default. */
export function compressGzip(bytes: Uint8Array, level = -1): Buffer {
  return gzipSync(bytes, { level });
}

export function decompressGzip(bytes: Uint8Array, maxBytes: number): Buffer {
  // zlib collects output in fixed-size chunks. Four times the input size fits most batches into one chunk.
  const chunkSize = Math.min(maxChunkBytes, Math.max(minChunkBytes, bytes.length * 4));
  try {
    return gunzipSync(bytes, { maxOutputLength: Math.max(maxBytes, 1), chunkSize });
  } catch (error) {
    throw gzipError(error, bytes, maxBytes);
  }
}

/** Like {@link decompressGzip}, but runs on Node's thread pool. Used for large batches. */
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

/** Maps a zlib error to a "too large" or a "corrupt" error. */
export function inflateError(cause: unknown, codec: 1 | 4, maxBytes: number): Error {
  if (isTooLarge(cause)) return new DecompressedTooLargeError(codec, maxBytes);
  return new CorruptCompressedError(codec, errorMessageOf(cause), { cause });
}

function isTooLarge(cause: unknown): boolean {
  return cause instanceof Error && 'code' in cause && cause.code === 'ERR_BUFFER_TOO_LARGE';
}
