/**
 * A pool of reusable buffers for disk reads.
 *
 * A new 1 MiB buffer is a memory mapping that the kernel zeroes page by page and the garbage collector later frees. For a
 * consumer that reads a log from the beginning, that costs more than the read itself. Callers may therefore return a buffer
 * after sending its data. A buffer that is never returned is simply garbage collected.
 */

/** Matches the consumer's default `max.partition.fetch.bytes`. */
const bufferBytes = 1 << 20;

export class ReadBuffers {
  readonly #maxFree: number;
  readonly #free: ArrayBuffer[] = [];
  /** The buffers currently on loan. Only these can be returned, and only once. */
  readonly #lent = new WeakSet<ArrayBufferLike>();

  /** `maxFree` is the number of idle buffers that the pool keeps. */
  constructor(maxFree = 8) {
    this.#maxFree = maxFree;
  }

  /** Returns a buffer with uninitialized content. */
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
