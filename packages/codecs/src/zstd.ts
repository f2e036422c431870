/**
 * The Zstandard codec (RFC 8878). It uses the libzstd in `node:zlib`.
 *
 * The frame headers are scanned before decompression. A declared content size above the limit is rejected there, and the
 * blocks' maximum size bounds the output buffer.
 */
import { constants, zstdCompressSync } from 'node:zlib';

import { codecZstd, CorruptCompressedError, DecompressedTooLargeError, type DecompressionCost } from '@jackdaw/protocol';

import { BlockBudget } from './block-budget.ts';
import { BoundedOutput } from './bounded-output.ts';
import { ZstdDecoder } from './zstd-decoder.ts';

/** Kafka's default of `compression.zstd.level`. */
const defaultLevel = 3;
const frameMagic = 0xfd2fb528;
const skippableMagic = 0x184d2a50;
const maxBlockBytes = 131_072;
/** Well above the usual compression ratio of JSON. */
const expectedRatio = 8;
/** libzstd's default limit, which Java clients use. */
export const maxJavaZstdWindowBytes = 128 * 1024 * 1024;
/** The window of level 19. A decoder that has needed a larger one is closed, to free its memory. */
const maxReusedWindowBytes = 8 * 1024 * 1024;
const maxFirstOutputBytes = 1024 * 1024;
const chunkBytes = 256 * 1024;
/** The input for one chunk. It bounds the time of a step whose blocks yield no output. */
const chunkInputBytes = 16 * 1024;
/** Lifts the limit on the window. The output limit bounds the part of a window that is ever written. */
const anyWindow = { [constants.ZSTD_d_windowLogMax]: 31 };

export function compressZstd(bytes: Uint8Array, level = defaultLevel): Uint8Array {
  return zstdCompressSync(bytes, { params: { [constants.ZSTD_c_compressionLevel]: level } });
}

/** Creating a decoder takes as long as decoding a small batch, so each thread keeps one. */
let idleDecoder: ZstdDecoder | null = null;

export function decompressZstd(bytes: Uint8Array, maxBytes: number, cost?: DecompressionCost): Uint8Array {
  const { bound, windowBytes } = scanZstd(bytes, maxBytes, cost);
  const output = new BoundedOutput(codecZstd, maxBytes, Math.min(bound, expectedRatio * bytes.length, maxFirstOutputBytes));
  // A frame that declares no window uses its whole content as one.
  const isReusable = Math.max(windowBytes, bound) <= maxReusedWindowBytes;
  const decoder = isReusable ? (idleDecoder ?? new ZstdDecoder()) : new ZstdDecoder(anyWindow);
  if (isReusable) idleDecoder = null;
  try {
    decodeAll(decoder, bytes, output);
    if (isReusable) {
      decoder.reset();
      idleDecoder = decoder;
    }
  } finally {
    if (decoder !== idleDecoder) decoder.close();
  }
  return output.result();
}

function decodeAll(decoder: ZstdDecoder, bytes: Uint8Array, output: BoundedOutput): void {
  for (let position = 0, isFull = false; position < bytes.length || isFull; position += decoder.readBytes) {
    const hasRoom = output.length < output.bytes.length;
    // The output may end exactly at the limit, so the buffer grows only once another byte has arrived.
    const room = hasRoom ? output.bytes.subarray(output.length) : Buffer.allocUnsafe(1);
    decoder.step(bytes.subarray(position), room);
    if (!hasRoom) {
      output.reserve(decoder.writtenBytes);
      output.bytes.set(room.subarray(0, decoder.writtenBytes), output.length);
    }
    output.length += decoder.writtenBytes;
    isFull = decoder.writtenBytes === room.length;
  }
}

/** Each chunk is valid until the next one is requested. `maxBytes` bounds only the declared size and the number of blocks. */
export function* zstdChunks(bytes: Uint8Array, maxBytes: number): Generator<Uint8Array> {
  scanZstd(bytes, maxBytes);
  const chunk = Buffer.allocUnsafe(chunkBytes);
  const decoder = new ZstdDecoder();
  try {
    for (let position = 0; position < bytes.length || decoder.writtenBytes === chunkBytes; position += decoder.readBytes) {
      decoder.step(bytes.subarray(position, position + chunkInputBytes), chunk);
      yield chunk.subarray(0, decoder.writtenBytes);
    }
  } finally {
    decoder.close();
  }
}

/** The result of scanning the frame headers. */
interface ZstdScan {
  /** An upper bound on the decompressed size. */
  bound: number;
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
  return { bound, windowBytes };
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

function corrupt(detail: string): never {
  throw new CorruptCompressedError(codecZstd, detail);
}
