/** A queue that serves its keys in turn, however many items each has queued. The items of one key keep their order. */
import { YoungMap } from './young-collections.ts';

export class RoundRobinQueue<K, T> {
  /** In the order in which the keys are served. No array is empty. */
  readonly #byKey = new YoungMap<K, T[]>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** The item that `shift` returns next. */
  get first(): T | undefined {
    for (const items of this.#byKey.values()) return items[0];
    return undefined;
  }

  /** The newest item of the key that is served last. */
  get last(): T | undefined {
    return [...this.#byKey.values()].at(-1)?.at(-1);
  }

  /** The keys that have items, starting with the one that is served next. */
  keys(): K[] {
    return [...this.#byKey.keys()];
  }

  sizeOf(key: K): number {
    return this.#byKey.get(key)?.length ?? 0;
  }

  /** Returns the oldest item of `key`. */
  peek(key: K): T | undefined {
    return this.#byKey.get(key)?.[0];
  }

  push(key: K, item: T): void {
    const items = this.#byKey.get(key);
    if (items === undefined) this.#byKey.set(key, [item]);
    else items.push(item);
    this.#size++;
  }

  /** Inserts `item` before the first item of `key` for which `precedes` returns true, or at the end if there is none. */
  insert(key: K, item: T, precedes: (other: T) => boolean): void {
    const items = this.#byKey.get(key) ?? [];
    const index = items.findIndex(precedes);
    if (index < 0) return this.push(key, item);
    items.splice(index, 0, item);
    this.#size++;
  }

  shift(): T | undefined {
    for (const key of this.#byKey.keys()) return this.shiftKey(key);
    return undefined;
  }

  /** Takes the oldest item of `key`, and moves the key to the end of the order. */
  shiftKey(key: K): T | undefined {
    const items = this.#byKey.get(key);
    if (items === undefined) return undefined;
    this.#byKey.delete(key);
    if (items.length > 1) this.#byKey.set(key, items);
    this.#size--;
    return items.shift();
  }

  /** Takes the newest item of `key`. */
  pop(key: K): T | undefined {
    const item = this.#byKey.get(key)?.at(-1);
    if (item !== undefined) this.remove(key, item);
    return item;
  }

  remove(key: K, item: T): void {
    const items = this.#byKey.get(key) ?? [];
    const index = items.indexOf(item);
    if (index < 0) return;
    items.splice(index, 1);
    if (items.length === 0) this.#byKey.delete(key);
    this.#size--;
  }
}
