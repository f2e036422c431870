/**
 * The LZ4 frame format, which is Kafka's `lz4` codec: a descriptor, blocks and an end mark.
 *
 * Frames are written like the Java producer's: independent 64 KiB blocks, with only the descriptor checksum. The reader also
 * accepts larger blocks, dependent blocks, and block and content checksums. As in Kafka, it rejects the incorrect descriptor
 * checksum of old clients, which was allowed only for message formats 0 and 1.
 */
import { codecLz4, CorruptCompressedError, type DecompressionCost } from '@jackdaw/protocol';

import { BlockBudget } from './block-budget.ts';
import { BlockOutput } from './block-output.ts';
import { deflateLz4Block, lz4BlockBound } from './lz4-block.ts';
import { xxHash32 } from './xxhash32.ts';

const frameMagic = 0x184d2204;
const storedBlockFlag = 0x8000_0000;
const writtenBlockBytes = 65_536;
const independentBlocksFlag = 0x20;
/** The descriptor that is written: version 1, with independent blocks of at most 64 KiB. */
const writtenFlags = 0x60;
const writtenBlockDescriptor = 0x40;
/** A typical compression ratio for JSON. */
const expectedRatio = 4;

interface FrameDescriptor {
  hasContentChecksum: boolean;
  hasBlockChecksum: boolean;
  isIndependent: boolean;
  maxBlockBytes: number;
  /** Position of the first block. */
  end: number;
}

interface FrameCursor {
  readonly bytes: Uint8Array;
  readonly descriptor: FrameDescriptor;
  /** The start of the next block, or of the end mark. */
  position: number;
}

/** Compresses `bytes` into a single frame. */
export function compressLz4(bytes: Uint8Array): Buffer {
  const blocks = Math.ceil(bytes.length / writtenBlockBytes);
  const target = Buffer.allocUnsafe(7 + blocks * 4 + 4 + lz4BlockBound(bytes.length) + blocks * 16);
  target.writeUInt32LE(frameMagic, 0);
  target[4] = writtenFlags;
  target[5] = writtenBlockDescriptor;
  target[6] = xxHash32(target, 4, 6) >>> 8;
  let position = 7;
  for (let start = 0; start < bytes.length; start += writtenBlockBytes) {
    const end = Math.min(start + writtenBlockBytes, bytes.length);
    const blockEnd = deflateLz4Block(bytes, { start, end }, { bytes: target, position: position + 4 });
    const packedBytes = blockEnd - position - 4;
    if (packedBytes < end - start) {
      target.writeUInt32LE(packedBytes, position);
      position = blockEnd;
    } else {
      target.writeUInt32LE((storedBlockFlag | (end - start)) >>> 0, position);
      target.set(bytes.subarray(start, end), position + 4);
      position += 4 + end - start;
    }
  }
  target.writeUInt32LE(0, position);
  return target.subarray(0, position + 4);
}

/** Whether the frame's blocks may refer to earlier blocks. The frame must be valid. */
export function hasDependentBlocks(bytes: Uint8Array): boolean {
  return (byteAt(bytes, 4) & independentBlocksFlag) === 0;
}

/** Decompresses the frame at the start of `bytes`. As in Kafka, anything after its end mark is ignored. */
export function decompressLz4(bytes: Uint8Array, maxBytes: number, cost?: DecompressionCost): Buffer {
  const descriptor = readDescriptor(bytes);
  const budget = new BlockBudget(codecLz4, bytes.length, maxBytes, cost);
  const output = new BlockOutput(codecLz4, maxBytes, expectedRatio * bytes.length);
  const frame: FrameCursor = { bytes, descriptor, position: descriptor.end };
  while (hasBlock(frame)) {
    budget.addBlock();
    readBlock(frame, output);
  }
  if (descriptor.hasContentChecksum && wordAt(bytes, frame.position + 4) !== output.checksum()) {
    corrupt('content checksum mismatch');
  }
  return output.result();
}

/**
 * Yields each block's output, which is valid until the next decompression on this thread. A frame whose blocks are dependent, or
 * that has a checksum of its content, is yielded whole if it decompresses to at most `maxBytes`. Kafka's clients write neither.
 */
export function* lz4Chunks(bytes: Uint8Array, maxBytes: number): Generator<Uint8Array, void, void> {
  const descriptor = readDescriptor(bytes);
  if (!descriptor.isIndependent || descriptor.hasContentChecksum) return yield decompressLz4(bytes, maxBytes);
  for (const frame = { bytes, descriptor, position: descriptor.end }; hasBlock(frame);) {
    // The frame's maximum block size is the only limit.
    const output = new BlockOutput(codecLz4, Infinity);
    readBlock(frame, output);
    yield output.view();
  }
}

/** False at the frame's end mark. */
function hasBlock({ bytes, position }: FrameCursor): boolean {
  return wordAt(bytes, position) !== 0;
}

/** Appends the next block to `output`, and moves the cursor past it. */
function readBlock(frame: FrameCursor, output: BlockOutput): void {
  const { bytes, descriptor } = frame;
  const header = wordAt(bytes, frame.position);
  const start = frame.position + 4;
  const sizeInBytes = header & 0x7fff_ffff;
  if (sizeInBytes > descriptor.maxBlockBytes) corrupt(`a block of ${sizeInBytes} bytes exceeds the frame's maximum block size`);
  if (sizeInBytes > bytes.length - start) corrupt('truncated block');
  const block = bytes.subarray(start, start + sizeInBytes);
  frame.position = start + sizeInBytes;
  if (descriptor.hasBlockChecksum) {
    if (wordAt(bytes, frame.position) !== xxHash32(block, 0, block.length)) corrupt('block checksum mismatch');
    frame.position += 4;
  }
  if ((header & storedBlockFlag) === 0) output.appendLz4(block, descriptor);
  else output.appendStored(block);
}

function readDescriptor(bytes: Uint8Array): FrameDescriptor {
  if (wordAt(bytes, 0) !== frameMagic) corrupt('invalid frame magic number');
  const flags = byteAt(bytes, 4);
  const blockDescriptor = byteAt(bytes, 5);
  if (flags >>> 6 !== 1) corrupt(`unsupported frame version ${flags >>> 6}`);
  if ((flags & 0x02) !== 0 || (blockDescriptor & 0x8f) !== 0) corrupt('reserved bits of the descriptor are set');
  if ((flags & 0x01) !== 0) corrupt('dictionaries are not supported');
  const sizeCode = blockDescriptor >>> 4;
  if (sizeCode < 4) corrupt(`invalid block size code ${sizeCode}`);
  // Skip the content size if there is one. It is only a hint; the blocks determine the real size.
  const checksumPosition = (flags & 0x08) === 0 ? 6 : 14;
  const checksum = byteAt(bytes, checksumPosition);
  if (checksum !== ((xxHash32(bytes, 4, checksumPosition) >>> 8) & 0xff)) corrupt('descriptor checksum mismatch');
  return {
    hasContentChecksum: (flags & 0x04) !== 0,
    hasBlockChecksum: (flags & 0x10) !== 0,
    isIndependent: (flags & independentBlocksFlag) !== 0,
    maxBlockBytes: 1 << (8 + 2 * sizeCode),
    end: checksumPosition + 1,
  };
}

function byteAt(bytes: Uint8Array, position: number): number {
  return bytes[position] ?? corrupt('unexpected end of data');
}

/** A little-endian unsigned 32-bit word. */
function wordAt(bytes: Uint8Array, position: number): number {
  if (position + 4 > bytes.length) corrupt('unexpected end of data');
  return (
    ((bytes[position] as number) |
      ((bytes[position + 1] as number) << 8) |
      ((bytes[position + 2] as number) << 16) |
      ((bytes[position + 3] as number) << 24)) >>>
    0
  );
}

function corrupt(detail: string): never {
  throw new CorruptCompressedError(codecLz4, detail);
}
