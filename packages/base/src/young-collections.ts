/**
 * A Set and a Map for long-lived owners whose entries come and go with each request.
 *
 * V8 replaces a collection's hash table whenever deletions have filled or emptied it, and allocates the new table in the old
 * generation if the former one was there. Each dead table still refers to its entries, and keeps them and their requests alive
 * until the next full collection. These classes move their entries to a new, young collection from time to time instead.
 *
 * They never do so during an iteration, so an iteration sees exactly what it would see in a Set or a Map. An iterator should be
 * finished or closed, as `for…of`, spreading and destructuring do. One that is abandoned after `next()` ends the renewals.
 */

const minDeletions = 16;
/** The cost of a renewal is spread over this many deletions per entry. */
const deletionsPerEntry = 4;
/** A larger collection is not copied. It lives too long between renewals to stay young. */
const maxRenewedSize = 1024;

export class YoungSet<T> implements Iterable<T> {
  readonly #churn: Churn = { deletions: 0, iterations: 0 };
  #set = new Set<T>();

  get size(): number {
    return this.#set.size;
  }

  has(value: T): boolean {
    return this.#set.has(value);
  }

  add(value: T): this {
    const { size } = this.#set;
    if (tryBeginRenewal(this.#churn, size)) this.#set = size === 0 ? new Set() : new Set(this.#set);
    this.#set.add(value);
    return this;
  }

  delete(value: T): boolean {
    if (!this.#set.delete(value)) return false;
    this.#churn.deletions++;
    return true;
  }

  clear(): void {
    if (this.#set.size === 0) return;
    this.#churn.deletions += this.#set.size;
    this.#set.clear();
  }

  [Symbol.iterator](): IterableIterator<T> {
    return new CountedIterator(this.#set.values(), this.#churn);
  }
}

export class YoungMap<Key, Value> implements Iterable<[Key, Value]> {
  readonly #churn: Churn = { deletions: 0, iterations: 0 };
  #map = new Map<Key, Value>();

  get size(): number {
    return this.#map.size;
  }

  has(key: Key): boolean {
    return this.#map.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  set(key: Key, value: Value): this {
    const { size } = this.#map;
    if (tryBeginRenewal(this.#churn, size)) this.#map = size === 0 ? new Map<Key, Value>() : new Map(this.#map);
    this.#map.set(key, value);
    return this;
  }

  delete(key: Key): boolean {
    if (!this.#map.delete(key)) return false;
    this.#churn.deletions++;
    return true;
  }

  clear(): void {
    if (this.#map.size === 0) return;
    this.#churn.deletions += this.#map.size;
    this.#map.clear();
  }

  keys(): IterableIterator<Key> {
    return new CountedIterator(this.#map.keys(), this.#churn);
  }

  values(): IterableIterator<Value> {
    return new CountedIterator(this.#map.values(), this.#churn);
  }

  [Symbol.iterator](): IterableIterator<[Key, Value]> {
    return new CountedIterator(this.#map.entries(), this.#churn);
  }
}

interface Churn {
  /** The deletions since the last renewal. */
  deletions: number;
  /** The iterations in progress. */
  iterations: number;
}

/** Returns true, and restarts the count of deletions, if a collection of this size is to be renewed now. */
function tryBeginRenewal(churn: Churn, size: number): boolean {
  const dueDeletions = size === 0 ? 1 : minDeletions + deletionsPerEntry * size;
  if (churn.deletions < dueDeletions || churn.iterations > 0 || size > maxRenewedSize) return false;
  churn.deletions = 0;
  return true;
}

/** Counts as an iteration in progress until it is finished or closed. */
class CountedIterator<T> implements IterableIterator<T> {
  readonly #inner: Iterator<T>;
  #churn: Churn | null;

  constructor(inner: Iterator<T>, churn: Churn) {
    this.#inner = inner;
    this.#churn = churn;
    churn.iterations++;
  }

  next(): IteratorResult<T> {
    const result = this.#inner.next();
    if (result.done === true) this.#close();
    return result;
  }

  return(): IteratorResult<T> {
    this.#close();
    return { done: true, value: undefined };
  }

  [Symbol.iterator](): this {
    return this;
  }

  #close(): void {
    if (this.#churn !== null) this.#churn.iterations--;
    this.#churn = null;
  }
}
