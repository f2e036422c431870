/**
 * A decompressor's output buffer, which grows by doubling up to a limit.
 *
 * The limit defuses decompression bombs. Decoders reserve space before they write, so no more than the limit is ever allocated,
 * and decompression fails at the first byte beyond it.
 */
import { DecompressedTooLargeError, type CodecId } from '@jackdaw/protocol';

const minCapacityBytes = 4096;
/** Outgrown buffers of at least this size are freed at once, because together they can be larger than the output. */
const minFreedBytes = 1024 * 1024;

let reused: Buffer | null = null;

/**
 * Makes all decompressions on this thread share one buffer, which saves allocations and garbage collections. A result is then
 * valid only until the next decompression.
 */
export function reuseOutputBuffer(): void {
  reused ??= Buffer.alloc(0);
}

/** Copies output that the next decompression will overwrite, unless this thread has called `reuseOutputBuffer`. */
export function toResult(output: Buffer): Buffer {
  if (reused !== null) return output;
  const copy = Buffer.allocUnsafe(output.length);
  copy.set(output);
  return copy;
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

  constructor(codec: CodecId, maxBytes: number, expectedBytes: number) {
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

  result(): Buffer {
    return this.bytes.subarray(0, this.length);
  }

  #grow(capacity: number): void {
    if (capacity <= this.bytes.length) return;
    const larger = allocate(Math.min(this.#maxBytes, Math.max(capacity, this.bytes.length * 2)));
    this.bytes.copy(larger, 0, 0, this.length);
    if (reused === null && this.bytes.length >= minFreedBytes) (this.bytes.buffer as ArrayBuffer).transfer(0);
    this.bytes = larger;
  }
}
