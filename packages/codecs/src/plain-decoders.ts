/**
 * The block decoders in JavaScript, written to be obviously right and not to be fast.
 *
 * They serve processes that cannot run the WebAssembly decoders, and Snappy blocks that are too large for the window. The tests
 * compare the WebAssembly decoders with them.
 */
import { BlockFailure, windowBytes, type BlockDecoders } from './block-decoders.ts';
import { copyRun } from './copy-run.ts';
import { xxHash32 } from './xxhash32.ts';

/** The output starts at `position` and may extend to `limit`. A match may reach back to `historyStart`. */
interface Target {
  readonly bytes: Uint8Array;
  readonly position: number;
  readonly limit: number;
  readonly historyStart: number;
}

export function createPlainDecoders(): BlockDecoders {
  const bytes = Buffer.allocUnsafeSlow(windowBytes);
  return {
    window: bytes,
    lz4: (block, position, limit, historyStart) => decodeLz4(block, { bytes, position, limit, historyStart }),
    snappy: (block, position, limit, historyStart) => decodeSnappy(block, { bytes, position, limit, historyStart }),
    checksum: (end) => xxHash32(bytes, 0, end),
  };
}

function decodeLz4(block: Uint8Array, { bytes, position, limit, historyStart }: Target): number {
  const end = block.length;
  for (let from = 0; from < end;) {
    const token = block[from++] as number;
    let literals = token >>> 4;
    for (let hasMore = literals === 15; hasMore; hasMore = block[from++] === 255) {
      if (from === end) return BlockFailure.truncatedLength;
      literals += block[from] as number;
    }
    if (literals > end - from) return BlockFailure.truncatedLiterals;
    if (literals > limit - position) return BlockFailure.outputFull;
    copyRun(block, from, bytes, position, literals);
    from += literals;
    position += literals;
    if (from === end) return position;
    if (end - from < 2) return BlockFailure.truncatedOffset;
    const offset = readLittleEndian(block, from, 2);
    from += 2;
    if (offset === 0 || offset > position - historyStart) return BlockFailure.invalidOffset;
    let length = (token & 15) + 4;
    for (let hasMore = length === 19; hasMore; hasMore = block[from++] === 255) {
      if (from === end) return BlockFailure.truncatedLength;
      length += block[from] as number;
    }
    if (length > limit - position) return BlockFailure.outputFull;
    copyMatch(bytes, position, offset, length);
    position += length;
  }
  return BlockFailure.noFinalLiterals;
}

/** Like `BlockDecoders.snappy`, for a block and a target of any size. */
export function decodeSnappy(block: Uint8Array, { bytes, position, limit, historyStart }: Target): number {
  const end = block.length;
  for (let from = 0; from < end;) {
    const tag = block[from++] as number;
    const kind = tag & 3;
    let length = (tag >>> 2) + 1;
    if (kind === 0) {
      if (length > 60) {
        const lengthBytes = length - 60;
        if (lengthBytes > end - from) return BlockFailure.truncatedLength;
        length = readLittleEndian(block, from, lengthBytes) + 1;
        from += lengthBytes;
      }
      if (length > end - from) return BlockFailure.truncatedLiterals;
      if (length > limit - position) return BlockFailure.outputFull;
      copyRun(block, from, bytes, position, length);
      from += length;
    } else {
      const offsetBytes = kind === 3 ? 4 : kind;
      if (offsetBytes > end - from) return BlockFailure.truncatedOffset;
      const offset = readLittleEndian(block, from, offsetBytes) + (kind === 1 ? (tag >>> 5) << 8 : 0);
      from += offsetBytes;
      if (kind === 1) length = ((tag >>> 2) & 7) + 4;
      if (offset === 0 || offset > position - historyStart) return BlockFailure.invalidOffset;
      if (length > limit - position) return BlockFailure.outputFull;
      copyMatch(bytes, position, offset, length);
    }
    position += length;
  }
  return position;
}

/** Reads an unsigned integer of 1 to 4 bytes. */
function readLittleEndian(bytes: Uint8Array, position: number, count: number): number {
  let value = 0;
  for (let index = 0; index < count; index++) value |= (bytes[position + index] as number) << (8 * index);
  return value >>> 0;
}

/** Copies `length` bytes from `offset` bytes back. The source may overlap the destination. */
function copyMatch(bytes: Uint8Array, position: number, offset: number, length: number): void {
  const start = position - offset;
  // The bytes since `start` repeat with period `offset`, so each round can copy twice as much as the last.
  for (const end = position + length; position < end;) {
    const count = Math.min(position - start, end - position);
    copyRun(bytes, start, bytes, position, count);
    position += count;
  }
}
