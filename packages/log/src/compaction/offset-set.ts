/** A set of offsets from a fixed range, at one bit each. */
import type { Offset } from '@jackdaw/base';

export class OffsetSet {
  readonly #from: Offset;
  readonly #end: Offset;
  readonly #bits: Uint8Array;

  /** The range is `[from, end)`, and has fewer than 2^32 offsets. */
  constructor(from: Offset, end: Offset) {
    this.#from = from;
    this.#end = end;
    this.#bits = new Uint8Array(Math.ceil((end - from) / 8));
  }

  covers(offset: Offset): boolean {
    return offset >= this.#from && offset < this.#end;
  }

  /** Ignores an offset outside the range. */
  add(offset: Offset): void {
    if (!this.covers(offset)) return;
    const index = offset - this.#from;
    this.#bits[index >>> 3] = (this.#bits[index >>> 3] as number) | (1 << (index & 7));
  }

  has(offset: Offset): boolean {
    const index = offset - this.#from;
    return this.covers(offset) && ((this.#bits[index >>> 3] as number) & (1 << (index & 7))) !== 0;
  }

  hasAll(firstOffset: Offset, lastOffset: Offset): boolean {
    for (let offset = firstOffset; offset <= lastOffset; offset++) if (!this.has(offset)) return false;
    return true;
  }
}
