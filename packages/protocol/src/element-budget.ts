/** Bounds what several embedded messages decode to together, such as the assignments of all members of a group. */
import { Reader } from './reader.ts';
import { MessageLimitError } from './request-limits.ts';

export class ElementBudget {
  readonly maxElements: number;
  #usedElements = 0;
  #largeNumbers: Set<number> | null = null;

  constructor(maxElements: number) {
    this.maxElements = maxElements;
  }

  /** Runs `read` on the bytes. Throws {@link MessageLimitError} before it allocates more elements than are left. */
  decode<Value>(bytes: Uint8Array, read: (reader: Reader) => Value): Value {
    const reader = new Reader(bytes, 0, this.maxElements);
    reader.addElements(this.#usedElements);
    reader.largeNumbers = this.#largeNumbers;
    try {
      return read(reader);
    } finally {
      this.#usedElements = reader.elements;
      this.#largeNumbers = reader.largeNumbers;
    }
  }

  /** Counts elements that the caller derives from a decoded message. Throws {@link MessageLimitError} beyond the limit. */
  add(count: number): void {
    this.#usedElements += count;
    if (this.isExceeded) throw new MessageLimitError(`at least ${this.#usedElements} elements; the limit is ${this.maxElements}`);
  }

  get usedElements(): number {
    return this.#usedElements;
  }

  get isExceeded(): boolean {
    return this.#usedElements > this.maxElements;
  }
}
