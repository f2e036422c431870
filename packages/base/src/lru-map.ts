/**
 * A map with a maximum number of entries, which evicts the least recently used one. Only `set` counts as a use, so a caller that
 * wants a hit to keep an entry sets it again.
 */

export class LruMap<Key, Value> {
  readonly #maxSize: number;
  /** The least recently set entry comes first. */
  readonly #entries = new Map<Key, Value>();

  constructor(maxSize: number) {
    this.#maxSize = maxSize;
  }

  get size(): number {
    return this.#entries.size;
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key);
  }

  set(key: Key, value: Value): void {
    this.#entries.delete(key);
    this.#entries.set(key, value);
    if (this.#entries.size > this.#maxSize) this.#entries.delete(this.#entries.keys().next().value as Key);
  }

  delete(key: Key): void {
    this.#entries.delete(key);
  }

  clear(): void {
    this.#entries.clear();
  }

  /** Entries may be deleted during the iteration. */
  [Symbol.iterator](): Iterator<[Key, Value]> {
    return this.#entries.entries();
  }
}
