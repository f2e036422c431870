/**
 * A pool of reusable buffers for disk reads.
 *
 * A new 1 MiB buffer is a memory mapping that the kernel zeroes page by page and the garbage collector later frees. For a
 * consumer that reads a log from the beginning, that costs more than the read itself. Callers may therefore return a buffer
 * after sending its data. A buffer that is never returned is simply garbage collected.
 */

/** Matches the consumer's default `max.partition.fetch.bytes`. */
const bufferBytes = 1 << 20;

export interface BufferSource {
  /** Returns a buffer with uninitialized content. */
  take(sizeBytes: number): Buffer;
}

export class ReadBuffers implements BufferSource {
  readonly #maxFree: number;
  readonly #free: ArrayBuffer[] = [];
  /** The buffers currently on loan. Only these can be returned, and only once. */
  readonly #lent = new WeakSet<ArrayBufferLike>();

  /** `maxFree` is the number of idle buffers that the pool keeps. */
  constructor(maxFree = 8) {
    this.#maxFree = maxFree;
  }

  take(sizeBytes: number): Buffer {
    if (isSmallPart(sizeBytes, bufferBytes) || sizeBytes > bufferBytes) return Buffer.allocUnsafeSlow(sizeBytes);
    const memory = this.#free.pop() ?? Buffer.allocUnsafeSlow(bufferBytes).buffer;
    this.#lent.add(memory);
    return Buffer.from(memory, 0, sizeBytes);
  }

  /** Returns a buffer to the pool once its data is no longer needed. Buffers that did not come from the pool are ignored. */
  giveBack({ buffer }: Uint8Array): void {
    if (this.#lent.delete(buffer) && this.#free.length < this.#maxFree) this.#free.push(buffer as ArrayBuffer);
  }

  /** Releases the idle buffers. */
  clear(): void {
    this.#free.length = 0;
  }
}

/** One buffer for a reader that has finished with each read before it begins the next. */
export class ReusedBuffer implements BufferSource {
  readonly #maxBytes: number;
  #buffer = Buffer.alloc(0);

  /** A read above `maxBytes` gets its own buffer. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  take(sizeBytes: number): Buffer {
    if (sizeBytes > this.#maxBytes) return Buffer.allocUnsafeSlow(sizeBytes);
    if (sizeBytes > this.#buffer.length) this.#buffer = Buffer.allocUnsafeSlow(sizeBytes);
    return this.#buffer.subarray(0, sizeBytes);
  }
}

/** Whether a view of this size would keep much more memory alive than its length suggests. */
export function isSmallPart(sizeBytes: number, bufferSizeBytes: number): boolean {
  return sizeBytes < bufferSizeBytes * 0.75;
}

/** Returns `view`, or a copy if it is only a small part of its buffer. After a copy, the buffer returns to the pool. */
export function trimmed(view: Uint8Array, pool: ReadBuffers | undefined): Uint8Array {
  if (!isSmallPart(view.length, view.buffer.byteLength)) return view;
  const copy = Buffer.allocUnsafeSlow(view.length);
  copy.set(view);
  pool?.giveBack(view);
  return copy;
}
