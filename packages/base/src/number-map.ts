/**
 * A map and a set for numbers that a client chooses, such as producer ids and schema ids.
 *
 * V8 hashes numbers without a seed, so a client can pick 100,000 that share a bucket and make each lookup scan them all. It
 * hashes text with a random seed, so large numbers are stored under a text key. Iteration follows insertion order, as in a Map,
 * and is therefore deterministic.
 */

/** Below this bound, at most about 1,500 numbers can share a bucket, because the table grows with its entries. */
export const smallNumberBound = 2 ** 20;

type HashKey = number | string;

function hashKeyOf(key: number): HashKey {
  // The prefix matters: V8 hashes a string of digits by its numeric value.
  return (key & (smallNumberBound - 1)) === key ? key : `#${key}`;
}

function numberOf(key: HashKey): number {
  return typeof key === 'number' ? key : Number(key.slice(1));
}

export class NumberMap<Value> implements Iterable<[number, Value]> {
  readonly #entries = new Map<HashKey, Value>();

  constructor(entries: Iterable<readonly [number, Value]> = []) {
    for (const [key, value] of entries) this.set(key, value);
  }

  get size(): number {
    return this.#entries.size;
  }

  get(key: number): Value | undefined {
    return this.#entries.get(hashKeyOf(key));
  }

  has(key: number): boolean {
    return this.#entries.has(hashKeyOf(key));
  }

  set(key: number, value: Value): void {
    this.#entries.set(hashKeyOf(key), value);
  }

  delete(key: number): boolean {
    return this.#entries.delete(hashKeyOf(key));
  }

  clear(): void {
    this.#entries.clear();
  }

  values(): IterableIterator<Value> {
    return this.#entries.values();
  }

  *keys(): Generator<number> {
    for (const key of this.#entries.keys()) yield numberOf(key);
  }

  *[Symbol.iterator](): Generator<[number, Value]> {
    for (const [key, value] of this.#entries) yield [numberOf(key), value];
  }
}

export class NumberSet implements Iterable<number> {
  readonly #keys = new Set<HashKey>();

  constructor(numbers: Iterable<number> = []) {
    for (const number of numbers) this.add(number);
  }

  get size(): number {
    return this.#keys.size;
  }

  has(number: number): boolean {
    return this.#keys.has(hashKeyOf(number));
  }

  add(number: number): void {
    this.#keys.add(hashKeyOf(number));
  }

  delete(number: number): boolean {
    return this.#keys.delete(hashKeyOf(number));
  }

  *[Symbol.iterator](): Generator<number> {
    for (const key of this.#keys) yield numberOf(key);
  }
}
