/**
 * The Zstandard codec (RFC 8878). It uses Node's zlib from 22.15 on, and WebAssembly otherwise.
 *
 * The frame headers are scanned before decompression. A declared content size above the limit is rejected there, and the
 * blocks' maximum size bounds the output buffer.
 */
import * as zlib from 'node:zlib';

import { errorMessageOf, isErrorObject } from '@jackdaw/base';
import { codecZstd, CorruptCompressedError, DecompressedTooLargeError, type DecompressionCost } from '@jackdaw/protocol';

import { BlockBudget } from './block-budget.ts';
import { isOutOfMemory } from './out-of-memory.ts';
import { compressZstdByWasm, decompressZstdByWasm } from './zstd-wasm.ts';

/** Kafka's default of `compression.zstd.level`. */
const defaultLevel = 3;
const frameMagic = 0xfd2fb528;
const skippableMagic = 0x184d2a50;
const maxBlockBytes = 131_072;
/** Well above the usual compression ratio of JSON. */
const expectedRatio = 8;
const minChunkBytes = 16 * 1024;
const maxChunkBytes = 1024 * 1024;
/** Key of the compression level in libzstd's parameters (ZSTD_c_compressionLevel). */
const levelParameter = 100;

/** The part of node:zlib that Node 20 does not have. */
interface NativeZstd {
  zstdCompressSync(bytes: Uint8Array, options: { params: Record<number, number> }): Buffer;
  zstdDecompressSync(bytes: Uint8Array, options: { maxOutputLength: number; chunkSize: number }): Buffer;
}

const native = nativeZstd();

export function compressZstd(bytes: Uint8Array, level = defaultLevel): Uint8Array {
  if (native === undefined) return compressZstdByWasm(bytes, level);
  return native.zstdCompressSync(bytes, { params: { [levelParameter]: level } });
}

export function decompressZstd(bytes: Uint8Array, maxBytes: number, cost?: DecompressionCost): Uint8Array {
  const { bound, isOneFrame } = scanZstd(bytes, maxBytes, cost);
  // Node's decoder stops after the first frame, but Kafka's Java client reads all of them.
  if (native === undefined || !isOneFrame) return decompressZstdByWasm(bytes, { maxBytes, bound });
  try {
    // Try to fit the output into one chunk, because Node makes an extra copy to join several.
    const chunkSize = Math.max(minChunkBytes, Math.min(bound + 1, maxBytes, expectedRatio * bytes.length, maxChunkBytes));
    return native.zstdDecompressSync(bytes, { maxOutputLength: Math.max(maxBytes, 1), chunkSize });
  } catch (error) {
    if (isOutOfMemory(error)) throw error;
    const isTooLarge = isErrorObject(error) && 'code' in error && error.code === 'ERR_BUFFER_TOO_LARGE';
    if (isTooLarge) throw new DecompressedTooLargeError(codecZstd, maxBytes);
    throw new CorruptCompressedError(codecZstd, errorMessageOf(error), { cause: error });
  }
}

/** The result of scanning the frame headers. */
interface ZstdScan {
  /** An upper bound on the decompressed size. */
  bound: number;
  /** False if there are several frames, including skippable ones. */
  isOneFrame: boolean;
  /** The largest window that a frame declares. */
  windowBytes: number;
}

/**
 * Reads only the frame and block headers. Throws `DecompressedTooLargeError` if a declared size exceeds `maxBytes` or there
 * are too many blocks, and `CorruptCompressedError` if the frames are truncated or malformed.
 */
export function scanZstd(bytes: Uint8Array, maxBytes: number, cost?: DecompressionCost): ZstdScan {
  const budget = new BlockBudget(codecZstd, bytes.length, maxBytes, cost);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let bound = 0;
  let position = 0;
  let frames = 0;
  let windowBytes = 0;
  try {
    for (; position < bytes.length; frames++) {
      budget.addBlock();
      const magic = view.getUint32(position, true);
      if ((magic & 0xffff_fff0) >>> 0 === skippableMagic) {
        position += 8 + view.getUint32(position + 4, true);
        continue;
      }
      if (magic !== frameMagic) corrupt('invalid frame magic number');
      const frame = measureFrame(view, position + 4, budget);
      windowBytes = Math.max(windowBytes, windowBytesOf(view, position + 4));
      bound += frame.bound;
      position = frame.end;
      if (frame.isDeclared && bound > maxBytes) throw new DecompressedTooLargeError(codecZstd, maxBytes, bound);
    }
  } catch (error) {
    if (error instanceof RangeError) corrupt('unexpected end of data');
    throw error;
  }
  if (frames === 0) corrupt('no frame found');
  if (position > bytes.length) corrupt('the last frame is truncated');
  return { bound, isOneFrame: frames === 1, windowBytes };
}

/**
 * Returns the end and maximum decompressed size of the frame whose header is at `start`. Throws RangeError if it is truncated.
 */
function measureFrame(view: DataView, start: number, budget: BlockBudget): { end: number; bound: number; isDeclared: boolean } {
  const descriptor = view.getUint8(start);
  if ((descriptor & 0x08) !== 0) corrupt('a reserved bit of the frame header is set');
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const dictionaryBytes = [0, 1, 2, 4][descriptor & 3] as number;
  const sizeCode = descriptor >>> 6;
  const sizeBytes = sizeCode === 0 && !isSingleSegment ? 0 : 1 << sizeCode;
  let position = start + 1 + (isSingleSegment ? 0 : 1) + dictionaryBytes;
  const declared = sizeBytes === 0 ? null : readContentSize(view, position, sizeBytes);
  position += sizeBytes;
  let blocksBound = 0;
  for (let isLast = false; !isLast;) {
    budget.addBlock();
    const block = view.getUint16(position, true) | (view.getUint8(position + 2) << 16);
    isLast = (block & 1) !== 0;
    const kind = (block >>> 1) & 3;
    const size = block >>> 3;
    if (kind === 3) corrupt('a block has a reserved type');
    // Raw and run-length blocks state their output size. A compressed block yields at most 128 KiB.
    blocksBound += kind === 2 ? maxBlockBytes : size;
    position += 3 + (kind === 1 ? 1 : size);
  }
  if ((descriptor & 0x04) !== 0) position += 4;
  return { end: position, bound: declared ?? blocksBound, isDeclared: declared !== null };
}

/** Returns the window size that a frame declares, or 0 for a single-segment frame, which uses its whole content as the window. */
function windowBytesOf(view: DataView, start: number): number {
  if ((view.getUint8(start) & 0x20) !== 0) return 0;
  const descriptor = view.getUint8(start + 1);
  return 2 ** (10 + (descriptor >>> 3)) * (1 + (descriptor & 7) / 8);
}

function readContentSize(view: DataView, position: number, sizeBytes: number): number {
  if (sizeBytes === 1) return view.getUint8(position);
  if (sizeBytes === 2) return view.getUint16(position, true) + 256;
  if (sizeBytes === 4) return view.getUint32(position, true);
  return view.getUint32(position, true) + view.getUint32(position + 4, true) * 0x1_0000_0000;
}

function nativeZstd(): NativeZstd | undefined {
  const candidate: Partial<NativeZstd> = zlib;
  if (candidate.zstdCompressSync === undefined || candidate.zstdDecompressSync === undefined) return undefined;
  return candidate as NativeZstd;
}

function corrupt(detail: string): never {
  throw new CorruptCompressedError(codecZstd, detail);
}
