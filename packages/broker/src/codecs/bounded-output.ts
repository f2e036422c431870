/**
 * A decompressor's output buffer, which grows by doubling up to a limit.
 *
 * The limit defuses decompression bombs. Decoders reserve space before they write, so no more than the limit is ever allocated,
 * and decompression fails at the first byte beyond it.
 */
import { DecompressedTooLargeError, type CodecId } from '@jackdaw/protocol';

import type { Match } from './match-finder.ts';

/** The initial capacity as a multiple of the input size. It is a typical compression ratio for JSON. */
const expectedRatio = 4;
const minCapacityBytes = 4096;

let reused: Buffer | null = null;

/**
 * Makes all decompressions on this thread share one buffer, which saves allocations and garbage collections. A result is then
 * valid only until the next decompression.
 */
export function reuseOutputBuffer(): void {
  reused ??= Buffer.alloc(0);
}

function allocate(capacity: number): Buffer {
  if (reused === null) return Buffer.allocUnsafe(capacity);
  if (reused.length < capacity) reused = Buffer.allocUnsafeSlow(2 ** Math.ceil(Math.log2(capacity)));
  return reused.subarray(0, capacity);
}

export class BoundedOutput {
  /** The buffer, filled up to `length`. Growing replaces it, so read this field again after every `reserve`. */
  bytes: Buffer;
  length = 0;
  readonly codec: CodecId;
  readonly #maxBytes: number;

  constructor(codec: CodecId, maxBytes: number, inputBytes: number, expectedBytes = inputBytes * expectedRatio) {
    this.codec = codec;
    this.#maxBytes = maxBytes;
    this.bytes = allocate(Math.min(maxBytes, Math.max(expectedBytes, minCapacityBytes)));
  }

  /** Reserves exactly `count` more bytes, or throws `DecompressedTooLargeError`. */
  reserve(count: number): void {
    const end = this.length + count;
    if (end > this.#maxBytes) throw new DecompressedTooLargeError(this.codec, this.#maxBytes, end);
    this.#grow(end);
  }

  /** Reserves up to `count` more bytes, as far as the limit allows. Returns the position at which writing must stop. */
  reserveUpTo(count: number): number {
    const end = Math.min(this.length + count, this.#maxBytes);
    this.#grow(end);
    return end;
  }

  /** Whether `end`, a result of `reserveUpTo`, is at the limit. */
  isLimit(end: number): boolean {
    return end === this.#maxBytes;
  }

  overflow(): never {
    throw new DecompressedTooLargeError(this.codec, this.#maxBytes);
  }

  result(): Buffer {
    return this.bytes.subarray(0, this.length);
  }

  #grow(capacity: number): void {
    if (capacity <= this.bytes.length) return;
    const larger = allocate(Math.min(this.#maxBytes, Math.max(capacity, this.bytes.length * 2)));
    this.bytes.copy(larger, 0, 0, this.length);
    this.bytes = larger;
  }
}

/** Runs up to this length are copied in a loop, which is cheaper than a native call. */
export const longRunBytes = 32;

/**
 * Copies an LZ77 match: `length` bytes from `offset` bytes back. The source may overlap the destination. The caller must have
 * checked the available space and the offset. Returns the position after the match.
 */
export function copyLongMatch(bytes: Uint8Array, position: number, match: Match): number {
  const start = position - match.offset;
  const end = position + match.length;
  // The bytes since the match's start repeat with period `offset`, so each round can copy twice as much as the last.
  while (position < end) {
    const count = Math.min(position - start, end - position);
    bytes.copyWithin(position, start, start + count);
    position += count;
  }
  return position;
}

/** Copies `source[start, start + count)` to `to` at `position`. */
export function copyLiterals(
  source: Uint8Array,
  start: number,
  target: { to: Uint8Array; position: number; count: number },
): void {
  const { to, position, count } = target;
  if (count > longRunBytes) {
    to.set(source.subarray(start, start + count), position);
    return;
  }
  for (let index = 0; index < count; index++) to[position + index] = source[start + index] as number;
}
