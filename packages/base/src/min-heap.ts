/** A binary heap. An item's order must not change while it is in the heap. */

export class MinHeap<Item extends object> {
  #items: Item[];
  readonly #compare: (a: Item, b: Item) => number;

  constructor(items: readonly Item[], compare: (a: Item, b: Item) => number) {
    // A sorted array is a valid heap.
    this.#items = items.toSorted(compare);
    this.#compare = compare;
  }

  get size(): number {
    return this.#items.length;
  }

  /** Removes the items that fail the test. */
  retain(test: (item: Item) => boolean): void {
    this.#items = this.#items.filter(test).sort(this.#compare);
  }

  peek(): Item | undefined {
    return this.#items[0];
  }

  push(item: Item): void {
    const items = this.#items;
    let index = items.length;
    while (index > 0) {
      const parentIndex = (index - 1) >> 1;
      const parent = items[parentIndex];
      if (parent === undefined || this.#compare(parent, item) <= 0) break;
      items[index] = parent;
      index = parentIndex;
    }
    items[index] = item;
  }

  pop(): Item | undefined {
    const items = this.#items;
    const first = items[0];
    const last = items.pop();
    if (last === undefined || items.length === 0) return first;
    let index = 0;
    for (;;) {
      const [left, right] = [items[2 * index + 1], items[2 * index + 2]];
      const child = left !== undefined && right !== undefined && this.#compare(right, left) < 0 ? right : left;
      if (child === undefined || this.#compare(last, child) <= 0) break;
      items[index] = child;
      index = 2 * index + (child === left ? 1 : 2);
    }
    items[index] = last;
    return first;
  }
}
