/**
 * Holds references to a small amount of recently appended, unsynced data, so that the journal need not read it back from the
 * file.
 */
import { assert, type BytePosition } from '@jackdaw/base';

export class RecentAppends {
  readonly #maxBytes: number;
  /** The appended buffers, which are contiguous in the active segment. */
  readonly #pieces: Uint8Array[] = [];
  #startPosition: BytePosition = 0;
  #endPosition: BytePosition = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  add(bytes: Uint8Array, position: BytePosition): void {
    if (position !== this.#endPosition || position + bytes.length - this.#startPosition > this.#maxBytes) this.#beginAt(position);
    if (bytes.length > this.#maxBytes) {
      this.#beginAt(position + bytes.length);
      return;
    }
    this.#pieces.push(bytes);
    this.#endPosition = position + bytes.length;
  }

  /** Fills `target` with the bytes starting at `position`. Returns false if any of them are not held here. */
  copyTo(target: Uint8Array, position: BytePosition): boolean {
    const endPosition = position + target.length;
    if (position < this.#startPosition || endPosition > this.#endPosition) return false;
    let start = this.#startPosition;
    for (const piece of this.#pieces) {
      const end = start + piece.length;
      if (end > position && start < endPosition) {
        const isWhole = start >= position && end <= endPosition;
        const part = isWhole ? piece : piece.subarray(Math.max(position - start, 0), Math.min(end, endPosition) - start);
        target.set(part, Math.max(start - position, 0));
      }
      start = end;
    }
    assert(start === this.#endPosition, 'the recent appends have no gap', start);
    return true;
  }

  /** Releases the buffers that end at or before `position`, which are now durable. */
  forgetBelow(position: BytePosition): void {
    if (position >= this.#endPosition) {
      this.clear();
      return;
    }
    let count = 0;
    for (const { length } of this.#pieces) {
      if (this.#startPosition + length > position) break;
      this.#startPosition += length;
      count++;
    }
    if (count > 0) this.#pieces.splice(0, count);
  }

  clear(): void {
    this.#beginAt(this.#endPosition);
  }

  #beginAt(position: BytePosition): void {
    // Empty the array instead of replacing it. A dead array in the old generation would keep its buffers until a full collection.
    if (this.#pieces.length > 0) this.#pieces.length = 0;
    this.#startPosition = position;
    this.#endPosition = position;
  }
}
