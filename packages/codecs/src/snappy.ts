/**
 * Snappy, in the two formats that Kafka clients send.
 *
 * The Java client uses xerial framing: a 16-byte header, then length-prefixed blocks of at most 32 KiB. librdkafka and others
 * send one raw block. Both formats are read, and the Java one is written. A block starts with its decompressed size, so a
 * bomb is rejected before anything is decompressed. The format is specified in the Snappy project's format_description.txt.
 */
import { codecSnappy, CorruptCompressedError, DecompressedTooLargeError, type DecompressionCost } from '@jackdaw/protocol';

import { BlockBudget } from './block-budget.ts';
import { BlockOutput } from './block-output.ts';
import { copyRun } from './copy-run.ts';
import { findMatches, type Match, type MatchSink } from './match-finder.ts';

/** 0x82 "SNAPPY" 0x00, then version 1 and the oldest compatible version 1, big-endian. */
const xerialHeader = Buffer.from('82534e4150505900' + '00000001' + '00000001', 'hex');
const xerialMagicBytes = 8;
const writtenBlockBytes = 32_768;
/** A 2-byte tag yields at most 64 bytes, so a block that claims a higher ratio is corrupt. */
const maxRatio = 32;

/** Compresses `bytes` with xerial framing. */
export function compressSnappy(bytes: Uint8Array): Buffer {
  const blocks = Math.ceil(bytes.length / writtenBlockBytes);
  const target = Buffer.allocUnsafe(xerialHeader.length + bytes.length + Math.ceil(bytes.length / 6) + blocks * 48);
  target.set(xerialHeader);
  let position = xerialHeader.length;
  for (let start = 0; start < bytes.length; start += writtenBlockBytes) {
    const end = Math.min(start + writtenBlockBytes, bytes.length);
    const blockEnd = deflateBlock(bytes, { start, end }, { bytes: target, position: position + 4 });
    target.writeInt32BE(blockEnd - position - 4, position);
    position = blockEnd;
  }
  return target.subarray(0, position);
}

/** Decompresses xerial-framed or raw Snappy. */
export function decompressSnappy(bytes: Uint8Array, maxBytes: number, cost?: DecompressionCost): Buffer {
  const budget = new BlockBudget(codecSnappy, bytes.length, maxBytes, cost);
  let totalBytes = 0;
  for (const block of blocksOf(bytes, budget)) {
    const { length } = readLength(block);
    totalBytes += length;
    if (totalBytes > maxBytes) throw new DecompressedTooLargeError(codecSnappy, maxBytes, totalBytes);
    if (length > block.length * maxRatio) corrupt(`a block of ${block.length} bytes declares a decompressed size of ${length}`);
  }
  const output = new BlockOutput(codecSnappy, maxBytes, totalBytes);
  for (const block of blocksOf(bytes)) inflateBlock(block, output);
  return output.result();
}

/** Yields each block's output, which may have up to `maxBytes` and is valid until the next decompression on this thread. */
export function* snappyChunks(bytes: Uint8Array, maxBytes: number): Generator<Uint8Array> {
  for (const block of blocksOf(bytes)) {
    const output = new BlockOutput(codecSnappy, Math.max(maxBytes, writtenBlockBytes));
    inflateBlock(block, output);
    yield output.view();
  }
}

function* blocksOf(bytes: Uint8Array, budget?: BlockBudget): Generator<Uint8Array, void, void> {
  if (!hasXerialMagic(bytes, 0)) return yield bytes;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let position = 0;
  while (position < bytes.length) {
    budget?.addBlock();
    // Concatenated streams each have a header. The magic reads as a negative number, so it cannot be mistaken for a length.
    if (hasXerialMagic(bytes, position)) {
      position += xerialHeader.length;
      if (position > bytes.length) corrupt('truncated header');
      continue;
    }
    if (bytes.length - position < 4) corrupt('truncated block length');
    const sizeInBytes = view.getInt32(position);
    position += 4;
    if (sizeInBytes < 0 || sizeInBytes > bytes.length - position) corrupt('truncated block');
    yield bytes.subarray(position, position + sizeInBytes);
    position += sizeInBytes;
  }
}

/** True when `bytes` has the first 8 bytes of the xerial header at `position`. */
function hasXerialMagic(bytes: Uint8Array, position: number): boolean {
  if (bytes.length - position < xerialMagicBytes) return false;
  for (let index = 0; index < xerialMagicBytes; index++) if (bytes[position + index] !== xerialHeader[index]) return false;
  return true;
}

/** Decompresses one raw block and appends it to `output`. */
function inflateBlock(block: Uint8Array, output: BlockOutput): void {
  const { length, position } = readLength(block);
  output.appendSnappy(block.subarray(position), length);
}

/** Reads the varint at the start of a block, which is its decompressed size. */
function readLength(block: Uint8Array): { length: number; position: number } {
  let length = 0;
  for (let position = 0; position < 5; position++) {
    const byte = block[position] ?? corrupt('unexpected end of data');
    length += (byte & 0x7f) * 2 ** (7 * position);
    if (byte < 0x80) {
      if (length > 0xffff_ffff) break;
      return { length, position: position + 1 };
    }
  }
  return corrupt('the length is out of range');
}

/** Compresses `source[start, end)`, at most 64 KiB, as a raw block. Returns the position after the output. */
function deflateBlock(
  source: Uint8Array,
  range: { start: number; end: number },
  target: { bytes: Uint8Array; position: number },
): number {
  const sink = new SnappySink(source, target.bytes, target.position);
  sink.writeLength(range.end - range.start);
  findMatches(source, range, sink);
  return sink.position;
}

class SnappySink implements MatchSink {
  position: number;
  readonly #source: Uint8Array;
  readonly #bytes: Uint8Array;

  constructor(source: Uint8Array, bytes: Uint8Array, position: number) {
    this.#source = source;
    this.#bytes = bytes;
    this.position = position;
  }

  writeLength(length: number): void {
    for (; length > 0x7f; length >>>= 7) this.#bytes[this.position++] = (length & 0x7f) | 0x80;
    this.#bytes[this.position++] = length;
  }

  onSequence(literalStart: number, literalEnd: number, match: Match): void {
    const count = literalEnd - literalStart;
    if (count > 0) this.#writeLiterals(literalStart, count);
    let rest = match.length;
    // A copy holds at most 64 bytes, and at least 4 must be left for the last one.
    for (; rest >= 68; rest -= 64) this.#writeCopy(match.offset, 64);
    if (rest > 64) {
      this.#writeCopy(match.offset, 60);
      rest -= 60;
    }
    if (rest > 0) this.#writeCopy(match.offset, rest);
  }

  #writeLiterals(start: number, count: number): void {
    const last = count - 1;
    if (last < 60) {
      this.#bytes[this.position++] = last << 2;
    } else if (last < 256) {
      this.#bytes[this.position++] = 60 << 2;
      this.#bytes[this.position++] = last;
    } else {
      this.#bytes[this.position++] = 61 << 2;
      this.#bytes[this.position++] = last;
      this.#bytes[this.position++] = last >>> 8;
    }
    copyRun(this.#source, start, this.#bytes, this.position, count);
    this.position += count;
  }

  #writeCopy(offset: number, length: number): void {
    if (length < 12 && offset < 2048) {
      this.#bytes[this.position++] = ((offset >>> 8) << 5) | ((length - 4) << 2) | 1;
      this.#bytes[this.position++] = offset;
      return;
    }
    this.#bytes[this.position++] = ((length - 1) << 2) | 2;
    this.#bytes[this.position++] = offset;
    this.#bytes[this.position++] = offset >>> 8;
  }
}

function corrupt(detail: string): never {
  throw new CorruptCompressedError(codecSnappy, detail);
}
